// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The partial results of mr::Aggregates, and the records that carry them to the reduce tasks.
#pragma once

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

#include <mr/detail/aggregators.hpp>

namespace mr::detail {

// The smallest form of a partial result that stands for at least one value.
template <class R, class T>
struct RunningPartial {
  using A = Aggregator<R, T>;
  static constexpr bool kNarrows = requires { requires A::kNarrows; };
  static constexpr bool kOmitsFlag = OneOf<R, Sum, Min, Max> && !Optional<T>;  // it is always set

  [[gnu::always_inline]] static auto Narrow(const typename A::Partial& one) {
    if constexpr (kNarrows) {
      return A::Narrow(one);
    } else {
      return one;
    }
  }
  using Narrowed = decltype(Narrow({}));  // what Step() takes

  [[gnu::always_inline]] static auto Store(const Narrowed& partial) {
    if constexpr (kOmitsFlag) {
      return partial.second;
    } else {
      return partial;
    }
  }
  using Stored = decltype(Store({}));

  [[gnu::always_inline]] static Narrowed Load(const Stored& stored) {
    if constexpr (kOmitsFlag) {
      return {true, stored};
    } else {
      return stored;
    }
  }
  static typename A::Partial Expand(const Stored& stored) {
    if constexpr (kNarrows) {
      return A::Widen(Load(stored));
    } else {
      return Load(stored);
    }
  }
};

// Takes the place of an aggregate that reads the values of another one.
struct BorrowedValues {
  void add(const auto&) {}
};
template <class A>
concept SharesValues = requires(A& holder) { A::ResultFrom(holder); };
template <class A>
concept HoldsValues = requires(A& holder) { holder.ShareMemoryAmong(1); };

// Of the layout below. The host does not mix the map outputs of different versions.
inline constexpr char kAggregatesVersion[] = "version 2";

// The value of a record in the shuffle: true and partial results, or false and one emitted value.
template <class T>
using Tagged = std::pair<bool, T>;
inline bool IsPartial(View encoded) { return encoded.starts_with('\1'); }

// Up to this many values of a key are cheaper to send than their partial results P.
inline constexpr std::size_t kRecordCostBytes = 32;  // the key, the frame, and the work per record
template <class P, class V>
inline constexpr std::size_t kValuesPerPartial =
    std::max<std::size_t>(1, (sizeof(P) + kRecordCostBytes) / (sizeof(V) + kRecordCostBytes));

// The partial results of all aggregates R of a job whose Value is V.
template <class V, class Indexes, class... R>
class Partials;
template <class V, std::size_t... I, class... R>
class Partials<V, std::index_sequence<I...>, R...> {
  // How many parts of a value the first kCount aggregates take.
  template <std::size_t kCount>
  static constexpr std::size_t kPartsTaken = (0 + ... + (I < kCount && !std::is_same_v<R, Count>));

  // The input of the aggregate at kIndex. `value` is a V, or the argument of emit() for a V.
  template <std::size_t kIndex>
  static decltype(auto) InputOf(const auto& value) {
    if constexpr (kPartsTaken<kIndex + 1> == kPartsTaken<kIndex>) {
      return None();
    } else if constexpr (std::is_void_v<Parts<V>>) {
      return value;
    } else {
      static_assert(std::tuple_size_v<Parts<V>> == kPartsTaken<sizeof...(R)>,
                    "mr::Aggregates: the job's Value must have one part for each aggregate other "
                    "than mr::Count, or be a single value for all of them");
      if constexpr (Fields<V>) {
        return std::get<kPartsTaken<kIndex>>(FieldsOf(value));
      } else {
        return std::get<kPartsTaken<kIndex>>(value);
      }
    }
  }
  template <std::size_t kIndex, class Kind>
  using At = Aggregator<Kind, std::remove_cvref_t<decltype(InputOf<kIndex>(std::declval<V>()))>>;

  template <class A, class T>
  [[gnu::always_inline]] static typename A::Partial PartialOf(const T& input) {
    if constexpr (Optional<T> && requires { A::kTakesNullAsZero; }) {
      // Nulls are hard to predict, so select by index instead of branching.
      static constexpr T kZero{std::in_place};
      const T* const choices[] = {&kZero, &input};
      // NOLINTNEXTLINE(bugprone-unchecked-optional-access): the chosen one has a value
      return {input.has_value(), A::Of(**choices[input.has_value()]).second};
    } else if constexpr (Optional<T>) {
      return input ? A::Of(*input) : typename A::Partial{};
    } else {
      return A::Of(input);
    }
  }

  template <std::size_t kIndex, class Kind>
  using RunningAt =
      RunningPartial<Kind, std::remove_cvref_t<decltype(InputOf<kIndex>(std::declval<V>()))>>;

  std::tuple<typename At<I, R>::Partial...> parts_;

 public:
  MR_KEY_FIELDS(std::get<I>(parts_)...)

  [[gnu::always_inline]] static Partials Of(const auto& value) {
    Partials one;
    ((std::get<I>(one.parts_) = PartialOf<At<I, R>>(InputOf<I>(value))), ...);
    return one;
  }

  // The partial results of one or more values, as a FoldTable holds them.
  class Compact {
   public:
    explicit Compact(const Partials& first)
        : all_(RunningAt<I, R>::Store(RunningAt<I, R>::Narrow(std::get<I>(first.parts_)))...) {}
    // Adds the result of Of(). If a sum would be inexact, it changes nothing and returns false.
    [[gnu::always_inline]] bool Step(const Partials& next) {
      return StepCopies(next, RunningAt<I, R>::Load(std::get<I>(all_))...);
    }
    Partials Expanded() const {
      Partials whole;
      ((std::get<I>(whole.parts_) = RunningAt<I, R>::Expand(std::get<I>(all_))), ...);
      return whole;
    }

   private:
    // Unlike a copy of the tuple, separate copies of its parts stay in registers.
    [[gnu::always_inline]] bool StepCopies(const Partials& next,
                                           typename RunningAt<I, R>::Narrowed... copy) {
      if (!(At<I, R>::Step(copy, RunningAt<I, R>::Narrow(std::get<I>(next.parts_))) && ...))
        return false;
      ((std::get<I>(all_) = RunningAt<I, R>::Store(copy)), ...);
      return true;
    }

    std::tuple<typename RunningAt<I, R>::Stored...> all_;
  };

  // The index of the aggregate that holds the state of the aggregate at `index`.
  static constexpr std::size_t HolderOf(std::size_t index) {
    // If V has parts, no two aggregates have the same input.
    constexpr bool kShares[] = {(std::is_void_v<Parts<V>> && SharesValues<At<I, R>>)...};
    std::size_t first = 0;
    while (first < index && !(kShares[first] && kShares[index])) ++first;
    return first;
  }

  class Total {
    template <std::size_t kIndex, class Kind>
    using State = std::conditional_t<HolderOf(kIndex) == kIndex, At<kIndex, Kind>, BorrowedValues>;

   public:
    Total() { (ShareMemory(std::get<I>(all_)), ...); }
    [[gnu::always_inline]] void add(const Partials& next) {
      (std::get<I>(all_).add(std::get<I>(next.parts_)), ...);
    }
    // Adds a Tagged value or Tagged partial results.
    void AddEncoded(View bytes) {
      Arena arena;
      const char* from = bytes.data();
      const char* const end = from + bytes.size();
      if (!GetMark(from, end)) return add(Of(Codec<V>::get(from, end, true, arena)));
      // Copying a whole decoded tuple would stall on its recent small stores.
      (std::get<I>(all_).add(
           Codec<typename At<I, R>::Partial>::get(from, end, I + 1 == sizeof...(I), arena)),
       ...);
    }
    // Calls put(Partials) once, or more often if one Partial cannot hold an exact sum.
    void pass(auto put) {
      Partials all;
      (PassPart<I>(all, put), ...);
      put(all);
    }
    bool is_wide() const { return (IsWide(std::get<I>(all_)) || ...); }
    auto results(const auto& group) { return std::make_tuple(ResultAt<I, At<I, R>>(group)...); }

   private:
    template <class A>
    static void ShareMemory([[maybe_unused]] A& state) {
      if constexpr (HoldsValues<A>) state.ShareMemoryAmong((0 + ... + HoldsValues<State<I, R>>));
    }
    template <std::size_t kIndex, class A>
    auto ResultAt([[maybe_unused]] const auto& group) {
      if constexpr (SharesValues<A>) {
        return A::ResultFrom(std::get<HolderOf(kIndex)>(all_));
      } else {
        return std::get<kIndex>(all_).result(group);
      }
    }
    template <std::size_t kIndex>
    void PassPart(Partials& all, auto& put) {
      std::get<kIndex>(all.parts_) = std::get<kIndex>(all_).pass([&put](const auto& partial) {
        Partials rest;
        std::get<kIndex>(rest.parts_) = partial;
        put(rest);
      });
    }
    std::tuple<State<I, R>...> all_;
  };
};

// A FoldTable cannot hold a value that refers to its record, such as text that is only counted.
// So the map converts it first, unless its partial results are large.
template <class P, class V>
concept ConvertsEachValue = !PlainValue<V> && PlainValue<P> && kValuesPerPartial<P, V> == 1;

// Receives the records of a map from its Emit<K, V>, and emits them as Tagged.
template <class K, class V, class P>
class TaggingSink : public mr_sink {
  using Item = Tagged<std::conditional_t<ConvertsEachValue<P, V>, P, V>>;

 public:
  explicit TaggingSink(mr_sink* sink) : mr_sink{}, emit_(sink) {
    size = sizeof(mr_sink);
    // This sink has no window, so every write that bypasses Take() calls `more`.
    more = [](mr_sink*, std::size_t) -> int {
      throw Fatal("a job with mr::Aggregates cannot emit encoded records: call emit(key, value)");
    };
  }
  Emit<K, Item>& emit() { return emit_; }
  static void Take(mr_sink* self, PassCopy<K> key, PassCopy<V> value) {
    Emit<K, Item>& emit = static_cast<TaggingSink*>(self)->emit_;
    if constexpr (ConvertsEachValue<P, V>) {
      emit(key, {true, P::Of(value)});
    } else {
      emit(key, {false, value});
    }
  }

 private:
  Emit<K, Item> emit_;
};

}  // namespace mr::detail
