// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Named reduces: `using Reduce = mr::Sum;`. A named reduce also combines, if it can.
//
// A named reduce is a struct with one of these. You can write your own.
//   fold:     static void step(Accumulated&, const Value&);
//             Must be associative and commutative, because it is also the combiner.
//   general:  template <class J> static void reduce(group, values, out, task);
//             Optional: template <class J> static void combine(values, emit, task);
#pragma once

#include <algorithm>
#include <map>

#include <mr/detail/combiner_fit.hpp>
#include <mr/detail/part_sums.hpp>
#include <mr/detail/seen_values.hpp>
#include <mr/detail/value_counts.hpp>
#include <mr/order.hpp>
#include <mr/rows.hpp>
#include <mr/sums.hpp>

namespace mr {

namespace detail {
template <class J>
concept LeavesCombiningToReduce = requires {
  typename J::Reduce;
} && (!requires { typename J::Combine; }) && (!requires { &J::combine; });

// True for jobs that only count and have no combiner of their own. The value of such a record is
// the number of records that it stands for: 8 bytes, initially 1, which the engine adds up.
template <class J>
inline constexpr bool kCounts = false;
template <LeavesCombiningToReduce J>
inline constexpr bool kCounts<J> = std::is_same_v<typename J::Reduce, Count>;

// The same for jobs that only compute means.
template <class J>
inline constexpr bool kMeans = false;
template <LeavesCombiningToReduce J>
inline constexpr bool kMeans<J> = std::is_same_v<typename J::Reduce, Mean>;

// The same for mr::Aggregates, whose maps may send partial results instead of values, unless one of
// the aggregates has the base NeedsAllValues.
struct NeedsAllValues {};
template <class R>
inline constexpr bool kNeedsAllValues = std::is_base_of_v<NeedsAllValues, R>;
template <class R>
inline constexpr bool kNeedsAllValues<Aggregates<R>> = kNeedsAllValues<R>;
template <class R>
inline constexpr bool kHasPartials = false;
template <class... R>
inline constexpr bool kHasPartials<Aggregates<R...>> = !(kNeedsAllValues<R> || ...);
template <class J>
concept SendsPartials = LeavesCombiningToReduce<J> && kHasPartials<typename J::Reduce>;

template <SendsPartials J>
using PartialsOf = typename J::Reduce::template Partials<typename J::Value>;

// The type of the values that the maps of other jobs send.
template <class J>
using Sent = std::conditional_t<kCounts<J>, std::uint64_t, typename J::Value>;

// Whether the job has values, and a reduce that may read them.
template <class J>
inline constexpr bool kNeedsDistinctValues = !std::is_same_v<typename J::Value, None> && !requires {
  requires std::is_base_of_v<Unique, typename J::Reduce>;
};

// The type in which mr::Mean adds values of the type V.
template <class V>
struct MeanTermOf {
  using type =
      std::conditional_t<!Integer<V>, double,
                         std::conditional_t<std::is_signed_v<V>, std::int64_t, std::uint64_t>>;
};
template <int P, int S>
struct MeanTermOf<Decimal<P, S>> {
  using type = Decimal<kDecimalDigitsMax, S>;
};

template <class T>
concept NumberLike = !requires(const T& t) { View(t); };

template <class J, class K, class V>
void CheckFillsRow() {
  if constexpr (kWritesRows<J>) {
    static_assert(FillsRow<OutputStruct<J>, K, V>(),
                  "mr::Rows<T>: a named reduce fills the columns of the Output with its key, then "
                  "its value, but their number or their types differ from the members of T");
  }
}

template <class J, class K, class V>
void Write(Out& out, const K& key, const V& value) {
  CheckFillsRow<J, K, V>();
  if constexpr (kRawOutput<J>) {
    out.text(key, value);
  } else if constexpr (kWritesRows<J>) {
    out.FillRow(key, value);
  } else {
    out.kv(key, value);
  }
}

// Calls keep(first) for each record; `first` is true for the first record of each key.
template <class Values, class Keep>
void EachKey(Values& values, Keep keep) {
  std::string last;
  bool fresh = true;
  for (; !values.done(); values.advance()) {
    if (!fresh && values.encoded_key() != last) fresh = true;
    const bool first = fresh;
    if (first) last.assign(values.encoded_key());
    fresh = false;
    keep(first);
  }
}

// Calls fold(key, next) for each key of the group, at its first record. next() moves to the key's
// next record; fold() calls it until it returns false. `key` stays valid until fold() returns.
template <class J, class Fold>
void FoldEachKey(typename J::Values& values, Fold fold) {
  KeyBytes key;
  while (!values.done()) {
    key.assign(values.encoded_key());
    fold(key.view(), [&] {
      values.advance();
      return !values.done() &&
             (std::is_same_v<typename J::GroupBy, FullKey> || values.encoded_key() == key.view());
    });
  }
}

// Combines each key in a Total: add(total) takes the current record, and pass(key, total) emits the
// result. But it emits the records unchanged if that is shorter: if the key has up to kFew of them,
// or only some more and a wide sum.
template <class J, class Total, std::size_t kFew = 1>
void CombineInTotal(typename J::Values& values, auto& emit, auto add, auto pass) {
  constexpr bool kMayBeWide = requires(Total total) { total.is_wide(); };
  KeyBytes first[kMayBeWide ? std::max<std::size_t>(kFew, 16) : kFew];
  FoldEachKey<J>(values, [&](View key, auto next) {
    Total total;
    std::size_t count = 0;
    do {
      if (count < std::size(first)) first[count].assign(values.encoded_value());
      ++count;
      add(total);
    } while (next());
    if (count > (IsWide(total) ? std::size(first) : kFew)) return pass(key, total);
    for (std::size_t i = 0; i < count; ++i) emit.encoded(key, first[i].view());
  });
}
}  // namespace detail

// ---- folds: two V become one V ------------------------------------------------------------------

// The exact sum, whatever the splits, the order and the combiner. Integers and decimals: if the
// Value type cannot hold the sum, the group fails as a bad record. Real numbers: rounded once, at
// the end; NaN if there is a NaN, or infinities of both signs. Arrays, vectors, pairs and tuples of
// numbers: part by part; vectors of unequal lengths fail the job. Other types: added with their
// `+=`. For sums that must wrap around, write your own fold.
struct Sum {
  static constexpr std::uint32_t kFold = MR_FOLD_SUM;
  template <class V>
  using Exact = typename detail::SumOf<V>::type;
  template <class A, class V>
    requires detail::NumberLike<V> && requires(A& a, const V& v) { a += v; }
  static void step(A& sum, const V& v) {
    sum += v;
  }
};
// Least and greatest value in key order: NaN is greater than all numbers, and null is less.
struct Min {
  static constexpr std::uint32_t kFold = MR_FOLD_MIN;
  template <class A, class V>
    requires(detail::HasCodec<V>())
  static void step(A& least, const V& v) {
    if constexpr (detail::Optional<V>) {
      if (v.has_value() != least.has_value() && detail::current_task != nullptr)
        detail::current_task->WarnOften(detail::codes::kMinOfNull);
    }
    if (detail::Before<V>(v, least)) least = v;
  }
};
struct Max {
  static constexpr std::uint32_t kFold = MR_FOLD_MAX;
  template <class A, class V>
    requires(detail::HasCodec<V>())
  static void step(A& most, const V& v) {
    if (detail::Before<V>(most, v)) most = v;
  }
};

// ---- other reduces ------------------------------------------------------------------------------

// The number of records in the group. Records carry counts instead of values, so Count is its own
// combiner. If the job has its own combine(), Count counts the records that are left after it.
struct Count {
  static std::uint64_t Number(View encoded) {
    const char* from = encoded.data();
    return detail::GetBits<std::uint64_t>(from, from + encoded.size());
  }
  template <class J>
  static void reduce(const auto& group, auto& values, Out& out, detail::TaskParams) {
    std::uint64_t n = 0;
    for (; !values.done(); values.advance())
      n += detail::kCounts<J> ? Number(values.encoded_value()) : 1;
    detail::Write<J>(out, group, n);
  }
  template <class J>
    requires detail::kCounts<J>
  static void combine(auto& values, auto& emit, detail::TaskParams) {
    detail::FoldEachKey<J>(values, [&](View key, auto next) {
      std::uint64_t n = 0;
      do {
        n += Number(values.encoded_value());
      } while (next());
      char bytes[8];
      detail::PutBits(bytes, n);
      emit.encoded(key, View(bytes, sizeof bytes));
    });
  }
};
// The exact sum, divided by the number of values. If the job has no other combiner, Mean replaces
// values by parts of their sum, each with the number of values that it stands for. A part is longer
// than a value, which tells them apart.
struct Mean {
  template <class V>
  static constexpr bool kTakes = std::is_arithmetic_v<V> || detail::kIsDecimal<V>;
  template <class V>
  using Part = std::pair<typename detail::MeanTermOf<V>::type, std::uint64_t>;

  template <class J>
  static void reduce(const auto& group, auto& values, Out& out, detail::TaskParams) {
    static_assert(kTakes<typename J::Value>,
                  "mr::Mean needs a number as the job's Value; for an optional, write "
                  "mr::Aggregates<mr::Mean>");
    Total<J> total;
    for (; !values.done(); values.advance()) total.add(values);
    detail::Write<J>(out, group,
                     detail::Quotient(total.sum.real(), static_cast<double>(total.count)));
  }
  template <class J>
    requires detail::kMeans<J> && kTakes<typename J::Value>
  static void combine(auto& values, auto& emit, detail::TaskParams) {
    const auto add = [&](Total<J>& total) { total.add(values); };
    detail::CombineInTotal<J, Total<J>>(values, emit, add, [&](View key, Total<J>& total) {
      total.sum.pass([&](auto part) {
        using P = Part<typename J::Value>;
        Emit<typename J::Key, P>(emit.sink())
            .with_encoded_key(key, P(part, std::exchange(total.count, 0)));
      });
    });
  }

 private:
  template <class J>
  struct Total {
    using Wide = typename Part<typename J::Value>::first_type;
    static constexpr std::size_t kPartBytes = sizeof(Wide) + sizeof(std::uint64_t);
    void add(typename J::Values& values) {
      const View bytes = values.encoded_value();
      if (!detail::kMeans<J> || bytes.size() != kPartBytes) {
        sum.add(static_cast<Wide>(values.value()));
        ++count;
        return;
      }
      Arena unused;
      sum.add(decode<Wide>(bytes, unused));
      count += Count::Number(bytes.substr(sizeof(Wide)));
    }
    bool is_wide() const { return detail::IsWide(sum); }
    typename detail::SumOf<Wide>::type sum;
    std::uint64_t count = 0;
  };
};
// The value of the group's first record in key order. Values with equal keys arrive in no fixed
// order, so put whatever decides the order into the key, after the parts of GroupBy = First<N>.
struct FirstValue {
  template <class J>
  static void reduce(const auto& group, auto& values, Out& out, detail::TaskParams) {
    detail::Write<J>(out, group, values.value());
  }
  template <class J>
  static void combine(auto& values, auto& emit, detail::TaskParams) {
    emit.encoded(values.encoded_key(), values.encoded_value());
  }
};
// The value of the group's last record.
struct LastValue {
  template <class J>
  static void reduce(const auto& group, auto& values, Out& out, detail::TaskParams) {
    auto last = detail::Own(values.value());
    for (values.advance(); !values.done(); values.advance()) last = detail::Own(values.value());
    detail::Write<J>(out, group, last);
  }
  template <class J>
  static void combine(auto& values, auto& emit, detail::TaskParams) {
    std::string key, value;
    for (; !values.done(); values.advance()) {
      key.assign(values.encoded_key());
      value.assign(values.encoded_value());
    }
    emit.encoded(key, value);
  }
};
// Shorter names: `using Reduce = mr::First<>;`. (First<N> with a number is a grouping.)
template <>
struct First<0> : FirstValue {};
using Last = LastValue;
// How often each value occurs in the group: one line per distinct value, least first, as group TAB
// value TAB count. Counts that exceed a share of --task-memory are sorted in the scratch directory.
struct Histogram {
  template <class J>
  static void reduce(const auto& group, auto& values, Out& out, detail::TaskParams) {
    using V = typename J::Value;
    detail::ValueCounts<V> counts;
    for (; !values.done(); values.advance())
      counts.Add(values.value(), values.encoded_value().size());
    counts.Each([&](const auto& value, std::uint64_t count) {
      detail::Write<J>(out, group, std::pair(value, count));
    });
  }
};
// All values on one line, separated by Separator.
template <char Separator = ','>
struct Concat {
  template <class J>
  static void reduce(const auto& group, auto& values, Out& out, detail::TaskParams) {
    detail::CheckFillsRow<J, typename J::Group, View>();
    if (!out.plain()) {
      std::string all;
      for (const auto& v : values) {
        detail::WriteText(v, [&all](View bytes) { all += bytes; });
        all += Separator;
      }
      if (!all.empty()) all.pop_back();
      return out.kv(group, all);
    }
    bool broken = out.field(group, false);
    constexpr bool kRaw = detail::kRawOutput<J>;
    if constexpr (!kRaw && !std::is_same_v<typename J::Group, None>) out.raw("\t");
    bool first = true;
    for (const auto& v : values) {
      if (!first) out.text(Separator);
      broken |= out.field(v, true);
      first = false;
    }
    if constexpr (!kRaw) out.end_row(broken);
  }
};
// Every record, in key order: sorts the input.
struct Identity {
  template <class J>
  static void reduce(const auto&, auto& values, Out& out, detail::TaskParams) {
    for (; !values.done(); values.advance()) detail::Write<J>(out, values.key(), values.value());
  }
};
// As a reduce, writes each distinct key once, without a value. As the combiner of another reduce
// (`using Combine = mr::Dedup`), drops records that repeat both key and value. Like any combiner,
// it may not see all records, so reduce still gets duplicates.
struct Unique {
  static constexpr std::uint32_t kFold = MR_FOLD_DEDUP;
  template <class J>
  static void reduce(const auto&, auto& values, Out& out, detail::TaskParams) {
    detail::EachKey(values, [&](bool first) {
      if (first) detail::Write<J>(out, values.key(), None{});
    });
  }
  template <class J>
  static void combine(auto& values, auto& emit, detail::TaskParams) {
    if constexpr (detail::kNeedsDistinctValues<J>) {
      detail::SeenValues<J> seen;
      detail::EachKey(values, [&](bool first) {
        if (first) seen.Clear();
        if (seen.Add(values.encoded_value()))
          emit.encoded(values.encoded_key(), values.encoded_value());
      });
    } else {
      detail::EachKey(values, [&](bool first) {
        if (first) emit.encoded(values.encoded_key(), values.encoded_value());
      });
    }
  }
};
using Dedup = Unique;
// The first k records of each group, in key order; k is the parameter "k" (10).
struct Head {
  static constexpr bool kNeedsK = true;
  static std::uint64_t Limit(detail::TaskParams task) {
    return detail::ParamValue(
        "k", [&task] { return to<std::uint64_t>(task.param("k").value_or("10")); });
  }
  template <class J>
  static void reduce(const auto&, auto& values, Out& out, detail::TaskParams task) {
    std::uint64_t left = Limit(task);
    for (; left > 0 && !values.done(); values.advance(), --left) {
      detail::Write<J>(out, values.key(), values.value());
    }
  }
  template <class J>
  static void combine(auto& values, auto& emit, detail::TaskParams task) {
    std::uint64_t left = Limit(task);
    for (; left > 0 && !values.done(); values.advance(), --left) {
      emit.encoded(values.encoded_key(), values.encoded_value());
    }
  }
};
// The N largest values of each group, largest first, one line each.
template <std::size_t N>
struct Top {
  static_assert(N > 0, "mr::Top<N>: N is how many values to keep, at least 1");
  template <class V>
  static bool More(const detail::Owned<V>& a, const detail::Owned<V>& b) {
    return detail::Before<V>(b, a);
  }
  template <class V>
  static void Offer(std::vector<detail::Owned<V>>& heap, const V& v) {
    constexpr auto more = More<V>;  // keeps the least value on top
    if (heap.size() < N) {
      heap.push_back(detail::Own(v));
    } else if (detail::Before<V>(heap.front(), v)) {
      std::pop_heap(heap.begin(), heap.end(), more);
      heap.back() = detail::Own(v);
    } else {
      return;
    }
    std::push_heap(heap.begin(), heap.end(), more);
  }
  template <class J>
  static void reduce(const auto& group, auto& values, Out& out, detail::TaskParams) {
    using V = typename J::Value;
    std::vector<detail::Owned<V>> heap;
    for (; !values.done(); values.advance()) Offer<V>(heap, values.value());
    std::sort(heap.begin(), heap.end(), More<V>);
    for (const auto& v : heap) detail::Write<J>(out, group, v);
  }
  template <class J>
  static void combine(auto& values, auto& emit, detail::TaskParams) {
    using V = typename J::Value;
    std::vector<detail::Owned<V>> heap;
    detail::FoldEachKey<J>(values, [&](View key, auto next) {
      do {
        Offer<V>(heap, values.value());
      } while (next());
      for (const auto& v : heap) emit.with_encoded_key(key, v);
      heap.clear();
    });
  }
};

namespace detail {

template <class R, class V>
concept Fold = requires(Owned<V>& a, const V& v) { R::step(a, v); } ||
               (std::is_same_v<R, Sum> && SummedByParts<V>);
// A fold with an intermediate result that may exceed the range of V.
template <class R, class V>
concept ExactFold = requires { typename R::template Exact<V>; };
template <class R, class J>
concept GeneralReduce = requires(const typename J::Group& g, typename J::Values& v, Out& o,
                                 Task& t) { R::template reduce<J>(g, v, o, t); };
template <class R, class J>
concept Combines = requires(typename J::Values& v, typename J::Emit& e, Task& t) {
  R::template combine<J>(v, e, t);
};

// Such a combiner is not run, which is always allowed. The job gets a warning.
template <class J>
concept HasWrongCombiner = GroupFacts::Conflict<typename J::Combine, typename J::Reduce,
                                                ExactFold<Sum, typename J::Value>>();

// The combiner of the job's records: its combine(), its Combine, its Reduce if that can combine, or
// None.
template <class T>
struct CombinerOf {
  using type = None;
};
template <class T>
  requires requires { typename T::Combine; }
struct CombinerOf<T> {
  using type = std::conditional_t<HasWrongCombiner<T>, None, typename T::Combine>;
};
template <class T>
  requires(
      !requires { typename T::Combine; } && requires { typename T::Reduce; })
struct CombinerOf<T> {
  static constexpr bool kCan =
      Fold<typename T::Reduce, typename T::Value> || Combines<typename T::Reduce, T>;
  using type = std::conditional_t<kCan, typename T::Reduce, None>;
};

// Whether the host itself computes the combiner C for values of the type V.
template <class C, class V>
inline constexpr bool kHasNativeFold =
    requires { requires(C::kFold == MR_FOLD_DEDUP ? std::is_same_v<V, None> : Integer<V>); };

template <class Group, class ExactSum>
[[noreturn, gnu::cold]] void SumDoesNotFit(const Group& group, const ExactSum& sum) {
  using V = decltype(sum.value());
  std::string key;
  if constexpr (HasText<Group>()) WriteText(group, [&key](View bytes) { AppendText(key, bytes); });
  if constexpr (kIsDecimal<V>) {
    NotADecimal("the sum of key " + Quote(key), V::kPrecision, V::kScale);
  } else {
    throw BadRecord(Joined(
        {"the sum of key ", Quote(key), " is ", sum.text(), ", which ", TypeName<V>(),
         " cannot hold (", IntegerText(std::numeric_limits<V>::min()), " to ",
         IntegerText(std::numeric_limits<V>::max()), "): use a wider Value type, or double"}));
  }
}

template <class Group, class ExactSum>
void CheckSumFits(const Group& group, ExactSum& sum) {
  using V = decltype(sum.value());
  if constexpr (Integer<V> || kIsDecimal<V>) {
    if (!sum.fits()) SumDoesNotFit(group, sum);
  } else if constexpr (SummedByParts<V>) {
    sum.each_number([&](auto& part) { CheckSumFits(group, part); });
  }
}

template <class J, class R>
void FoldReduce(const typename J::Group& group, typename J::Values& values, Out& out) {
  if constexpr (ExactFold<R, typename J::Value>) {
    typename R::template Exact<typename J::Value> sum;
    for (; !values.done(); values.advance()) sum.add(values.value());
    CheckSumFits(group, sum);
    Write<J>(out, group, sum.value());
  } else {
    auto sum = Own(values.value());
    for (values.advance(); !values.done(); values.advance()) R::step(sum, values.value());
    Write<J>(out, group, sum);
  }
}

// Emits one record per distinct key of the group, or several if one value cannot hold an exact sum.
template <class J, class R>
void FoldCombine(typename J::Values& values, typename J::Emit& emit) {
  using V = typename J::Value;
  if constexpr (ExactFold<R, V> && Real<V>) {
    const auto add = [&](auto& sum) { sum.add(values.value()); };
    CombineInTotal<J, typename R::template Exact<V>>(values, emit, add, [&](View key, auto& sum) {
      sum.pass([&](const V& part) { emit.with_encoded_key(key, part); });
    });
  } else {
    FoldEachKey<J>(values, [&](View key, auto next) {
      if constexpr (ExactFold<R, V>) {
        typename R::template Exact<V> sum;
        do {
          sum.add(values.value());
        } while (next());
        sum.pass([&](const V& part) { emit.with_encoded_key(key, part); });
      } else {
        auto sum = Own(values.value());
        while (next()) R::step(sum, values.value());
        emit.with_encoded_key(key, sum);
      }
    });
  }
}

}  // namespace detail
}  // namespace mr
