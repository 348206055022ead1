// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Exact sums of arrays, vectors, pairs and tuples, part by part. They have the interface of the
// sums in sums.hpp.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <tuple>
#include <utility>
#include <vector>

#include <mr/sums.hpp>

namespace mr::detail {

template <class T>
concept HasExactSum = requires { typename SumOf<T>::type; };

// A plugin's own `+=` for such a type keeps its meaning, which may be to append.
template <class V>
concept HasOwnAddition = requires(V& sum, const V& next) { sum += next; };

// A RealSum has 600 bytes, but most sums need only two doubles. This class adds one on demand.
template <Real T>
class CompactRealSum {
 public:
  [[gnu::always_inline]] void add(double v) {
    if (!AddToPair(plain_, lost_, v)) AddToRest(v);
  }
  T value() const { return Whole().value(); }
  void pass(auto put) const { Whole().pass(put); }

 private:
  [[gnu::noinline]] void AddToRest(double v) {
    rest_.resize(1);
    rest_.front().add(v);
  }
  RealSum<T> Whole() const {
    RealSum<T> sum;
    if (!rest_.empty()) sum = rest_.front();
    sum.add(plain_);
    sum.add(lost_);
    return sum;
  }

  double plain_ = 0, lost_ = 0;
  std::vector<RealSum<T>> rest_;  // at most one
};

template <class T>
struct PartSumOf : SumOf<T> {};
template <Real T>
struct PartSumOf<T> {
  using type = CompactRealSum<T>;
};
template <class T>
using PartSum = typename PartSumOf<T>::type;

[[noreturn, gnu::cold]] inline void LengthsDiffer(std::size_t first, std::size_t other) {
  throw Fatal(Joined({"mr::Sum cannot add vectors of the lengths ", IntegerText(first), " and ",
                      IntegerText(other), ": give all values of a key the same length"}));
}

// Sums has the shape of V, with a PartSum in place of each part.
template <class V, class Sums>
class PartSums {
 public:
  void add(const V& v) {
    if constexpr (List<V>) {
      if (!std::exchange(has_values_, true)) sums_.resize(v.size());
      if (v.size() != sums_.size()) LengthsDiffer(sums_.size(), v.size());
    }
    EachPart(v, [](auto& sum, const auto& part) { sum.add(part); });
  }
  V value() {
    V result = Zero();
    EachPart(result, [](auto& sum, auto& part) { part = sum.value(); });
    return result;
  }
  // Calls visit(sum) for the sum of each number.
  void each_number(auto visit) {
    V shape = Zero();
    EachPart(shape, [&](auto& sum, auto&) {
      if constexpr (requires { sum.Zero(); }) {
        sum.each_number(visit);
      } else {
        visit(sum);
      }
    });
  }
  // The n-th value has the n-th term of each part, or zero.
  void pass(auto put) {
    for (std::size_t n = 0, count = 1; n < count; ++n) {
      V terms = Zero();
      EachPart(terms, [&](auto& sum, auto& part) {
        std::size_t seen = 0;
        sum.pass([&](const auto& term) {
          if (seen++ == n) part = term;
        });
        count = std::max(count, seen);
      });
      put(terms);
    }
  }
  // A value with the lengths of those that were added.
  V Zero() {
    V zero{};
    if constexpr (List<V>) zero.resize(sums_.size());
    EachPart(zero, [](auto& sum, auto& part) {
      if constexpr (requires { sum.Zero(); }) part = sum.Zero();
    });
    return zero;
  }

 private:
  void EachPart(auto& value, auto visit) {
    if constexpr (requires { value.size(); }) {
      for (std::size_t i = 0; i < value.size(); ++i) visit(sums_[i], value[i]);
    } else {
      [&]<std::size_t... I>(std::index_sequence<I...>) {
        (visit(std::get<I>(sums_), std::get<I>(value)), ...);
      }(std::make_index_sequence<std::tuple_size_v<V>>());
    }
  }

  Sums sums_;
  bool has_values_ = false;
};

template <HasExactSum T, std::size_t N>
  requires(!HasOwnAddition<std::array<T, N>>)
struct SumOf<std::array<T, N>> {
  using type = PartSums<std::array<T, N>, std::array<PartSum<T>, N>>;
};
template <HasExactSum T>
  requires(!HasOwnAddition<std::vector<T>>)
struct SumOf<std::vector<T>> {
  using type = PartSums<std::vector<T>, std::vector<PartSum<T>>>;
};
template <HasExactSum A, HasExactSum B>
  requires(!HasOwnAddition<std::pair<A, B>>)
struct SumOf<std::pair<A, B>> {
  using type = PartSums<std::pair<A, B>, std::pair<PartSum<A>, PartSum<B>>>;
};
template <HasExactSum... T>
  requires(!HasOwnAddition<std::tuple<T...>>)
struct SumOf<std::tuple<T...>> {
  using type = PartSums<std::tuple<T...>, std::tuple<PartSum<T>...>>;
};

template <class V>
concept SummedByParts = requires(typename SumOf<V>::type sum) { sum.Zero(); };

}  // namespace mr::detail
