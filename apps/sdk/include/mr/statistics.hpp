// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Statistics for mr::Aggregates. Each is also a named reduce, and skips nulls.
// <mr/mr.hpp> leaves this header out, because plugins with `using namespace mr` may have their own
// Median or Variance.
//
//   using Reduce = mr::Aggregates<mr::Mean, mr::StdDev, mr::Median, mr::Quantile<99, 100>>;
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <tuple>
#include <utility>
#include <vector>

#include <mr/aggregates.hpp>
#include <mr/detail/sorted_values.hpp>

namespace mr {
namespace detail {

template <bool kTakesRoot, bool kIsOfSample>
struct Dispersion {};
template <std::uint32_t kNumerator, std::uint32_t kDenominator>
struct QuantileAt : NeedsAllValues {};
struct DistinctValues : NeedsAllValues {};

}  // namespace detail

// Sample statistics, as in SQL: they divide by the number of values minus 1.
using Variance = Aggregates<detail::Dispersion<false, true>>;
using StdDev = Aggregates<detail::Dispersion<true, true>>;
// Population statistics: they divide by the number of values.
using PopulationVariance = Aggregates<detail::Dispersion<false, false>>;
using PopulationStdDev = Aggregates<detail::Dispersion<true, false>>;
// The quantile at a fraction from 0 to 1, interpolated linearly between the two nearest values.
template <std::uint32_t kNumerator, std::uint32_t kDenominator>
using Quantile = Aggregates<detail::QuantileAt<kNumerator, kDenominator>>;
using Median = Quantile<1, 2>;
using CountDistinct = Aggregates<detail::DistinctValues>;

namespace detail {

// Makes the names above usable inside of mr::Aggregates.
template <class R, class T>
  requires(!std::is_same_v<R, Count>)
class Aggregator<Aggregates<R>, T> : public Aggregator<R, T> {
 public:
  Aggregator() {}  // not defaulted, so that the base is not filled with zeros
};

// The rounded product and its rounding error.
inline std::pair<double, double> ExactProduct(double a, double b) {
  const double product = Opaque(Opaque(a) * Opaque(b));
  return {product, Fma(a, b, -product)};
}

// With exact sums, n * sum(x * x) - sum(x) * sum(x) suffers no cancellation.
template <bool kTakesRoot, bool kIsOfSample, class T>
class Aggregator<Dispersion<kTakesRoot, kIsOfSample>, T> {
  static_assert(std::is_arithmetic_v<WithoutNull<T>> || kIsDecimal<WithoutNull<T>>,
                "mr::Variance and StdDev need a number, which may be optional");
  // The sums of the values, of their rounded squares, and of the squares' rounding errors.
  using Sums = std::array<SumTerms<double>, 3>;

 public:
  using Partial = std::pair<std::uint64_t, Sums>;
  Aggregator() {}  // not defaulted, so that the digits of a RealSum are not filled with zeros
  static Partial Of(const auto& value) {
    const auto real = static_cast<double>(static_cast<WithoutNull<T>>(value));
    const auto [square, lost] = ExactProduct(real, real);
    return {1, Sums{{{real, 0}, {square, 0}, {lost, 0}}}};
  }
  static bool Step(Partial& sums, const Partial& next) {
    sums.first += next.first;
    const auto step = [&](std::size_t i) { return AddExactly(sums.second[i], next.second[i][0]); };
    return step(0) && step(1) && step(2);
  }
  bool is_wide() const { return sums_[0].is_wide() || sums_[1].is_wide() || sums_[2].is_wide(); }
  [[gnu::always_inline]] void add(const Partial& next) {
    count_ += next.first;
#pragma GCC unroll 3
    for (std::size_t i = 0; i < 3; ++i) {
      sums_[i].add(next.second[i][0]);
      if (next.second[i][1] != 0) sums_[i].add(next.second[i][1]);
    }
  }
  Partial pass(auto put) {
    Partial partial{count_, {}};
    for (std::size_t i = 0; i < partial.second.size(); ++i)
      PassTerms(sums_[i], partial.second[i], [&] { put(std::exchange(partial, {})); });
    return partial;
  }
  auto result(const auto&) {
    const auto count = static_cast<double>(count_);
    const double divisor = count * Opaque(count - (kIsOfSample ? 1 : 0));
    const double scaled = divisor > 0 ? ScaledSquares() : kNan;
    if (!IsFinite(scaled)) return OrNull<T>(divisor > 0, kNan);
    // The variance is negative only if squares have underflowed.
    const double variance = std::max(Quotient(scaled, divisor), 0.0);
    return OrNull<T>(true, kTakesRoot ? std::sqrt(variance) : variance);
  }

 private:
  static constexpr double kNan = std::numeric_limits<double>::quiet_NaN();

  // The number of values, times the sum of their squared deviations. Two doubles of each sum
  // determine its rounding, unless most digits cancel or the result is almost a tie.
  double ScaledSquares() {
    const auto [squares, squares_rest] = sums_[1].Leading();
    if (!IsFinite(squares) || squares < 1e-250 || squares > 1e250) return ExactScaledSquares();
    const auto [sum, sum_rest] = sums_[0].Leading();
    const auto count = static_cast<double>(count_);
    const auto [scaled, scaled_lost] = ExactProduct(squares, count);
    const auto [square, square_lost] = ExactProduct(sum, sum);
    const double head = Opaque(scaled - square);
    const double tail = Opaque(LostInSum(scaled, -square) + scaled_lost - square_lost +
                               count * (squares_rest + sums_[2].value()) - 2 * sum * sum_rest);
    // The terms of `tail` total at most 7 * 2^-53 of `scaled`, and it has seven roundings.
    const double error = scaled * 0x1p-99;
    const double least = Opaque(head + Opaque(tail - error));
    return least == Opaque(head + Opaque(tail + error)) ? least : ExactScaledSquares();
  }
  [[gnu::noinline]] double ExactScaledSquares() {
    RealSum<double> total;
    const auto add_product = [&total](double a, double b) {
      const auto [product, lost] = ExactProduct(a, b);
      total.add(product);
      total.add(lost);
    };
    for (RealSum<double>* squares : {&sums_[1], &sums_[2]})
      squares->pass([&](double term) { add_product(term, static_cast<double>(count_)); });
    if (!IsFinite(total.value())) return kNan;
    // The squares are finite, so the sum has fewer than 2,100 bits, and each term takes 53 of them.
    double terms[40];
    std::size_t count = 0;
    sums_[0].pass([&](double term) {
      for (std::size_t i = 0; i < count; ++i) add_product(-2 * term, terms[i]);
      add_product(-term, term);
      terms[count++] = term;
    });
    return total.value();
  }

  std::uint64_t count_ = 0;
  RealSum<double> sums_[3];
};

// The values of a group, for any number of quantiles.
class QuantileInput {
 public:
  using Partial = std::pair<bool, double>;
  static Partial Of(const auto& value) { return {true, static_cast<double>(value)}; }
  void ShareMemoryAmong(std::size_t holders) { numbers_.ShareMemoryAmong(holders); }
  void add(const Partial& next) {
    if (!next.first) return;
    ++count_;
    if (IsNan(next.second)) {
      ++nans_;
    } else {
      numbers_.Add(next.second);
    }
  }
  bool empty() const { return count_ == 0; }

  template <std::uint32_t kNumerator, std::uint32_t kDenominator>
  double Select() {
    const Uint128 position = Uint128{count_ - 1} * kNumerator;
    const auto rank = static_cast<std::size_t>(position / kDenominator);
    const double share =
        Quotient<double>(static_cast<double>(position % kDenominator), kDenominator);
    constexpr double kNan = std::numeric_limits<double>::quiet_NaN();  // NaN sorts last
    const std::size_t next_rank = rank + (share > 0 ? 1 : 0);
    if (next_rank >= count_ - nans_) return kNan;
    const auto [low, high] = numbers_.At(rank, next_rank);
    if (low == high) return low;
    if (!IsFinite(low) && !IsFinite(high)) return kNan;
    // Unlike high - low, this cannot overflow. The explicit fma rounds alike on all processors.
    return std::clamp(Fma(high, share, low * Opaque(1 - share)), low, high);
  }

 private:
  SortedValues<double, std::less<>, /*kDropsRepeats=*/false> numbers_;
  std::uint64_t count_ = 0;  // with the NaNs
  std::uint64_t nans_ = 0;
};

template <std::uint32_t kNumerator, std::uint32_t kDenominator, class T>
class Aggregator<QuantileAt<kNumerator, kDenominator>, T> : public QuantileInput {
  static_assert(kDenominator > 0 && kNumerator <= kDenominator,
                "mr::Quantile<N, D>: N / D must be from 0 to 1, as in mr::Quantile<99, 100>");
  static_assert(std::is_arithmetic_v<WithoutNull<T>> || kIsDecimal<WithoutNull<T>>,
                "mr::Median and Quantile need a number, which may be optional");

 public:
  Aggregator() {}  // not defaulted, so that the buffer is not filled with zeros
  static auto ResultFrom(QuantileInput& input) {
    return OrNull<T>(!input.empty(), input.empty() ? 0 : input.Select<kNumerator, kDenominator>());
  }
};

template <class T>
class Aggregator<DistinctValues, T> {
  using E = WithoutNull<T>;
  // Values other than numbers are stored encoded, so that they do not point into a record.
  static constexpr bool kIsNumber = Integer<E> || Real<E> || ParsedValue<E>;
  using Held = std::conditional_t<kIsNumber, E, std::string>;

 public:
  using Partial = std::pair<bool, Held>;
  Aggregator() {}  // not defaulted, so that the buffer is not filled with zeros
  static Partial Of(const E& value) {
    if constexpr (kIsNumber) {
      return {true, value};
    } else {
      return {true, encode(value)};
    }
  }
  void ShareMemoryAmong(std::size_t holders) { values_.ShareMemoryAmong(holders); }
  void add(const Partial& next) {
    if (next.first) values_.Add(next.second);
  }
  std::uint64_t result(const auto&) { return values_.CountDistinct(); }

 private:
  SortedValues<Held, InOrder<Held>, /*kDropsRepeats=*/true> values_;
};

}  // namespace detail
}  // namespace mr
