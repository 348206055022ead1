// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The per-key states of a FoldTable, one class for each named combiner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <type_traits>
#include <utility>

#include <mr/aggregates.hpp>
#include <mr/detail/fold_table.hpp>

namespace mr::detail {

// The base class of states for jobs that emit their values unconverted.
template <class V>
struct StateOfValues {
  using Value = V;
  static constexpr bool kRunsUserCode = false;
  static std::size_t SentBytes(const V& value) { return Codec<V>::size(value, true); }
};

// For a fold R with a step().
template <class R, class V>
class StepState : public StateOfValues<V> {
 public:
  static constexpr bool kRunsUserCode = !OneOf<R, Min, Max>;
  explicit StepState(const V& value) : value_(value) {}
  // An exception here would blame the current record, so the combiner is left to throw it again.
  [[gnu::always_inline]] bool Add(const V& value) {
    try {
      V next = value_;
      R::step(next, value);
      value_ = next;
      return true;
    } catch (...) {
      return false;
    }
  }
  void Write(auto put) const { put(value_); }

 private:
  V value_;
};

// For mr::Count, and for mr::Unique of keys alone.
template <class V, class Sent>
class CountState {
 public:
  using Value = V;
  static constexpr bool kRunsUserCode = false;
  static std::size_t SentBytes(const V&) { return Codec<Sent>::size({}, true); }
  explicit CountState(const V& value) { Add(value); }
  bool Add(const V&) {
    if constexpr (!std::is_same_v<Sent, None>) ++count_;
    return true;
  }
  void Write(auto put) const { put(count_); }

 private:
  Sent count_{};
};

// For mr::Sum of numbers.
template <class V>
class SumState : public StateOfValues<V> {
 public:
  explicit SumState(V value) : terms_{value} {}
  bool Add(V value) { return AddExactly(terms_, Term{value}); }
  void Write(auto put) const {
    typename SumOf<V>::type sum;
    for (const Term term : terms_) sum.add(term);
    sum.pass(put);
  }

 private:
  using Term = std::conditional_t<Real<V>, double, V>;
  SumTerms<Term> terms_;
};

// For mr::Sum of an array, pair or tuple of doubles and integers.
template <class V>
class PartSumsState : public StateOfValues<V> {
 public:
  explicit PartSumsState(const V& value) : sums_(value) {}
  [[gnu::always_inline]] bool Add(const V& value) {
    return AddParts(value, std::make_index_sequence<std::tuple_size_v<V>>());
  }
  void Write(auto put) const {
    put(sums_);
    if (lost_ != V{}) put(lost_);
  }

 private:
  template <class T>
  [[gnu::always_inline]] static bool AddPart(T& sum, [[maybe_unused]] T& lost, T value) {
    if constexpr (Real<T>) {
      return AddToPair(sum, lost, value);
    } else {
      return !__builtin_add_overflow(sum, value, &sum);
    }
  }
  template <std::size_t... I>
  [[gnu::always_inline]] bool AddParts(const V& value, std::index_sequence<I...>) {
    V sums = sums_, lost = lost_;
    if (!(AddPart(std::get<I>(sums), std::get<I>(lost), std::get<I>(value)) && ...)) return false;
    sums_ = sums;
    lost_ = lost;
    return true;
  }

  V sums_, lost_{};  // lost_: the rounding errors of the doubles
};
template <class... T>
consteval bool AreDoublesOrIntegers(const std::tuple<T...>*) {
  return ((std::is_same_v<T, double> || Integer<T>)&&...);
}

// For mr::Mean.
template <class V>
class MeanState : public StateOfValues<V> {
 public:
  explicit MeanState(V value) : terms_{static_cast<Term>(value)} {}
  bool Add(V value) {
    const bool is_exact = AddExactly(terms_, static_cast<Term>(value));
    count_ += is_exact;
    return is_exact;
  }
  void Write(auto put) const {
    if (count_ == 1) return put(static_cast<V>(terms_[0]));
    put(Mean::Part<V>(terms_[0], count_));
    if (terms_.size() > 1 && terms_.back() != 0) put(Mean::Part<V>(terms_.back(), 0));
  }

 private:
  using Term = typename Mean::Part<V>::first_type;
  SumTerms<Term> terms_;
  std::uint64_t count_ = 1;
};

// For mr::Top<N>.
template <std::size_t N, class V>
class TopState : public StateOfValues<V> {
 public:
  explicit TopState(const V& value) : values_() { values_[0] = value; }
  [[gnu::always_inline]] bool Add(const V& value) {
    if (count_ == N && !Before<V>(values_[N - 1], value)) return true;
    std::size_t at = count_ < N ? count_++ : N - 1;
    for (; at > 0 && Before<V>(values_[at - 1], value); --at) values_[at] = values_[at - 1];
    values_[at] = value;
    return true;
  }
  void Write(auto put) const {
    for (std::size_t i = 0; i < count_; ++i) put(values_[i]);
  }

 private:
  V values_[N];  // the largest first
  std::size_t count_ = 1;
};

// For mr::Aggregates with the partial results P. V is the job's Value, or Tagged<P>.
template <class P, class V>
class PartialsState {
 public:
  using Value = V;
  static constexpr bool kRunsUserCode = false;
  static std::size_t SentBytes(const V& value) { return Codec<V>::size(value, true) + !kIsTagged; }
  explicit PartialsState(const V& value) : partials_(Convert(value)) {}
  [[gnu::always_inline]] bool Add(const V& value) { return partials_.Step(Convert(value)); }
  void Write(auto put) const { put(Tagged<P>(true, partials_.Expanded())); }

 private:
  static constexpr bool kIsTagged = std::is_same_v<V, Tagged<P>>;
  [[gnu::always_inline]] static P Convert(const V& value) {
    if constexpr (kIsTagged) {
      return value.second;
    } else {
      return P::Of(value);
    }
  }
  typename P::Compact partials_;
};

// The same for large partial results: it holds the first values of a key unfolded.
template <class P, class V>
class DeferredPartialsState {
  using Folded = PartialsState<P, V>;

 public:
  using Value = V;
  static constexpr bool kRunsUserCode = false;
  static constexpr bool kDefersFolding = true;
  static std::size_t SentBytes(const V& value) { return Folded::SentBytes(value); }
  explicit DeferredPartialsState(const V& value) { new (&held_[0]) V(value); }
  [[gnu::always_inline]] bool Add(const V& value) {
    if (held_count_ == 0) return folded_.Add(value);
    if (held_count_ == std::size(held_)) return FoldHeld(value);
    new (&held_[held_count_++]) V(value);
    return true;
  }
  void Write(auto put) const {
    if (held_count_ == 0) folded_.Write(put);
    for (std::size_t i = 0; i < held_count_; ++i) put(Tagged<V>(false, held_[i]));
  }

 private:
  [[gnu::noinline]] bool FoldHeld(const V& value) {
    Folded all(held_[0]);
    for (std::size_t i = 1; i <= std::size(held_); ++i) {
      if (!all.Add(i < std::size(held_) ? held_[i] : value)) return false;
    }
    new (&folded_) Folded(all);
    held_count_ = 0;
    return true;
  }

  union {
    V held_[kValuesPerPartial<P, V>];
    Folded folded_;
  };
  std::uint8_t held_count_ = 1;  // 0 once the values are folded
};

template <class R>
inline constexpr std::size_t kTopCount = 0;
template <std::size_t N>
inline constexpr std::size_t kTopCount<Top<N>> = N;

// Returns the std::type_identity of the state for job J, or nothing if the host combines for it.
template <class J, class C = typename CombinerOf<J>::type, class V = typename J::Value>
auto ChooseFoldState() {
  constexpr bool kIsNative = kCounts<J> || kHasNativeFold<C, V>;
  constexpr bool kHasCacheableKeys = kReadsRows<J> || kReadsTags<J> || IsPlain<typename J::Key>();
  if constexpr (SendsPartials<J>) {
    using P = PartialsOf<J>;
    if constexpr (ConvertsEachValue<P, V>) {
      return std::type_identity<PartialsState<P, Tagged<P>>>();
    } else if constexpr (PlainValue<P> && PlainValue<V>) {
      return std::type_identity<std::conditional_t<
          kValuesPerPartial<P, V> == 1, PartialsState<P, V>, DeferredPartialsState<P, V>>>();
    }
  } else if constexpr (!PlainValue<V> || (kIsNative && !kHasCacheableKeys)) {
    return;  // the host reads text keys in place, and the plugin compiles faster
  } else if constexpr (kCounts<J> || (std::is_same_v<C, Unique> && kIsNative)) {
    return std::type_identity<CountState<V, Sent<J>>>();
  } else if constexpr (ExactFold<C, V>) {
    if constexpr (std::is_same_v<C, Sum> && !SummedByParts<V>) {
      return std::type_identity<SumState<V>>();
    } else if constexpr (std::is_same_v<C, Sum>) {
      if constexpr (AreDoublesOrIntegers(static_cast<const Parts<V>*>(nullptr)))
        return std::type_identity<PartSumsState<V>>();
    }
  } else if constexpr (Fold<C, V>) {
    return std::type_identity<StepState<C, V>>();
  } else if constexpr (kMeans<J> && std::is_arithmetic_v<V>) {
    return std::type_identity<MeanState<V>>();
  } else if constexpr (kTopCount<C> > 0 && kTopCount<C> <= kPlainValueBytesMax / sizeof(V)) {
    return std::type_identity<TopState<kTopCount<C>, V>>();
  }
}
template <class J>
using FoldStateOf = typename decltype(ChooseFoldState<J>())::type;

// The FoldTable of job J, or an empty struct.
template <class J>
struct FoldTableOf {
  static void Drain(mr_sink*) {}
};
template <class J>
  requires(!kMapOnly<J>) && (!requires { &J::combine; }) && requires { typename FoldStateOf<J>; }
struct FoldTableOf<J> : FoldTable<typename J::Key, FoldStateOf<J>> {};

}  // namespace mr::detail
