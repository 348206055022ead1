// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The counts, sums, means and extremes of mr::Aggregates.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>

#include <mr/folds.hpp>

namespace mr {

// In mr::Aggregates: the number of values that are not null. mr::Count counts all records.
struct CountValues {};

namespace detail {

template <class T, class... Choice>
concept OneOf = (std::is_same_v<T, Choice> || ...);

// The result of an aggregate of T is optional only if T is.
template <class T, class Result>
auto OrNull(bool has_values, Result result) {
  if constexpr (Optional<T>) {
    return has_values ? std::optional(std::move(result)) : std::nullopt;
  } else {
    return result;
  }
}

// Computes the aggregate R of values of the type T, which may be optional. Its members:
//   Partial           a partial result, as maps send it. Partial{} stands for no values
//   Of(value)         the partial result of one value that is not null
//   Step(sum, next)   adds Of(value) or Partial{}, or returns false if that is inexact
//   add(partial)      adds a partial result to the total
//   pass(put)         returns the total as a Partial, and calls put(Partial) for any overflow
//   result(group)     the final result
// An aggregate that NeedsAllValues has neither Step() nor pass(). It may have:
//   ShareMemoryAmong(n)   says how many aggregates hold values, before the first add()
//   ResultFrom(holder)    replaces result(). Of such aggregates over one input, only the first,
//                         `holder`, is constructed
template <class R, class T>
class Aggregator {
  static_assert(sizeof(R) == 0,
                "mr::Aggregates takes mr::Count, CountValues, Sum, Mean, Min, Max, Variance, "
                "StdDev, Median, Quantile and CountDistinct");
};

template <OneOf<Count, CountValues> R, class T>
class Aggregator<R, T> {
 public:
  using Partial = std::uint64_t;
  static Partial Of(const auto&) { return 1; }
  static bool Step(Partial& count, Partial next) {
    count += next;
    return true;
  }
  void add(Partial count) { count_ += count; }
  Partial pass(auto) const { return count_; }
  std::uint64_t result(const auto&) const { return count_; }

 private:
  std::uint64_t count_ = 0;
};

template <OneOf<Min, Max> R, class T>
class Aggregator<R, T> {
  using E = WithoutNull<T>;
  static_assert(std::is_constructible_v<E, const Owned<E>&>,
                "mr::Aggregates: Min and Max need std::string instead of View inside a container");

 public:
  using Partial = std::pair<bool, E>;  // unlike an optional, it has a fixed size if E has
  static Partial Of(const auto& value) { return {true, E(value)}; }
  [[gnu::always_inline]] static bool Step(auto& best, const Partial& next) {
    if (next.first && best.first) {
      R::step(best.second, next.second);
    } else if (next.first) {
      best = {true, Own(next.second)};
    }
    return true;
  }
  void add(const Partial& next) { Step(best_, next); }
  Partial pass(auto) const { return {best_.first, E(best_.second)}; }
  auto result(const auto&) { return OrNull<T>(best_.first, std::move(best_.second)); }

 private:
  Owned<Partial> best_;
};

// Only the return type matters: it is the type in which numbers of the type E are summed.
template <class E>
auto WidestLike() {
  if constexpr (kIsDecimal<E>) {
    return Decimal<kDecimalDigitsMax, E::kScale>();
  } else if constexpr (std::is_integral_v<E>) {
    return std::conditional_t<std::is_signed_v<E>, std::int64_t, std::uint64_t>();
  } else {
    static_assert(Real<E>, "mr::Aggregates: Sum and Mean need a number, which may be optional");
    return double{};
  }
}

// A running sum of numbers of the type T. Two doubles hold most real sums exactly.
template <class T>
using SumTerms = std::array<T, Real<T> ? 2 : 1>;

// Returns false and leaves `terms` unchanged if they cannot hold the exact sum.
template <class T>
[[gnu::always_inline]] inline bool AddExactly(SumTerms<T>& terms, T value) {
  if constexpr (Real<T>) {
    return AddToPair(terms[0], terms[1], value);
  } else if constexpr (Integer<T>) {
    if (__builtin_add_overflow(terms[0], value, &value)) return false;
    terms[0] = value;
    return true;
  } else {
    return terms[0].TryAdd(value);
  }
}

// Moves an exact sum into `terms`. When `terms` is full, flush() must emit and clear it.
template <class T, std::size_t N>
void PassTerms(auto& sum, std::array<T, N>& terms, auto flush) {
  std::size_t used = 0;
  sum.pass([&](T term) {
    if (used == N) {
      flush();
      used = 0;
    }
    terms[used++] = term;
  });
}

template <OneOf<Sum, Mean> R, class T>
class Aggregator<R, T> {
  using Wide = decltype(WidestLike<WithoutNull<T>>());
  // A sum needs to know only whether there are any values.
  using Weight = std::conditional_t<std::is_same_v<R, Mean>, std::uint64_t, bool>;
  using Terms = SumTerms<Wide>;

 public:
  using Partial = std::pair<Weight, Terms>;
  static constexpr bool kTakesNullAsZero = true;
  Aggregator() {}  // not defaulted, so that the digits of a RealSum are not filled with zeros
  static Partial Of(const auto& value) { return {1, Terms{static_cast<Wide>(value)}}; }
  // A running sum of short decimals has 64 bits. Narrow() takes the partial result of one value.
  static constexpr bool kNarrows = kIsDecimal<Wide> && sizeof(WithoutNull<T>) == 8;
  static std::pair<Weight, SumTerms<std::int64_t>> Narrow(const Partial& one) {
    return {one.first, {static_cast<std::int64_t>(one.second[0].unscaled())}};
  }
  static Partial Widen(const auto& sum) {
    return {sum.first, {Wide::from_unscaled(sum.second[0])}};
  }
  [[gnu::always_inline]] static bool Step(auto& sum, const auto& next) {
    sum.first += next.first;
    return AddExactly(sum.second, next.second[0]);
  }
  bool is_wide() const { return IsWide(sum_); }
  [[gnu::always_inline]] void add(const Partial& next) {
    weight_ += next.first;
    sum_.add(next.second[0]);
    if constexpr (Real<Wide>) {
      if (next.second[1] != 0) sum_.add(next.second[1]);
    }
  }
  Partial pass(auto put) {
    Partial partial{weight_, {}};
    PassTerms(sum_, partial.second, [&] { put(std::exchange(partial, {})); });
    return partial;
  }
  auto result([[maybe_unused]] const auto& group) {
    if constexpr (std::is_same_v<R, Mean>) {
      return OrNull<T>(weight_ > 0,
                       weight_ > 0 ? Quotient(sum_.real(), static_cast<double>(weight_)) : 0);
    } else {
      if constexpr (!Real<Wide>) {
        if (!sum_.fits()) SumDoesNotFit(group, sum_);
      }
      return OrNull<T>(weight_, sum_.value());
    }
  }

 private:
  Weight weight_ = 0;
  typename SumOf<Wide>::type sum_;
};

}  // namespace detail
}  // namespace mr
