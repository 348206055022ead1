// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Exact sums: nothing rounds or overflows before the end, so the result does not depend on splits,
// on the order of values, or on combiners. If a sum does not fit one value, a combiner emits it as
// several values.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>
#include <utility>

#include <mr/codec.hpp>

namespace mr::detail {

__extension__ typedef __int128 Int128;
__extension__ typedef unsigned __int128 Uint128;

template <Integer T>
class IntegerSum {
 public:
  void add(T v) { sum_ += v; }
  bool fits() const { return sum_ >= kMin && sum_ <= kMax; }
  T value() const { return static_cast<T>(sum_); }
  double real() const { return static_cast<double>(sum_); }
  // Calls put(T), at least once, with values that add up to this sum.
  template <class Put>
  void pass(Put put) const {
    Int128 rest = sum_;
    do {
      const Int128 part = rest > kMax ? kMax : rest < kMin ? kMin : rest;
      put(static_cast<T>(part));
      rest -= part;
    } while (rest != 0);
  }
  std::string text() const { return IntegerText(sum_); }

 private:
  static constexpr Int128 kMin = std::numeric_limits<T>::min();
  static constexpr Int128 kMax = std::numeric_limits<T>::max();
  Int128 sum_ = 0;  // enough for 2^63 values
};

// The exact sum of a and b, less a + b (Knuth, TAOCP vol. 2, 4.2.2).
[[gnu::always_inline]] inline double LostInSum(double a, double b) {
  const double sum = Opaque(a + b);
  const double used = Opaque(sum - a);
  return Opaque(Opaque(a - Opaque(sum - used)) + Opaque(b - used));
}

// Adds v to the number plain + lost. If two doubles cannot hold the exact sum, it changes nothing
// and returns false. That includes an overflow, infinity and NaN, for which the loss is NaN.
[[gnu::always_inline]] inline bool AddToPair(double& plain, double& lost, double v) {
  v = Opaque(v);  // a product must not be fused with the additions
  const double lost_now = LostInSum(plain, v);
  if (MagnitudeBits(LostInSum(lost, lost_now)) != 0) return false;
  plain = Opaque(plain + v);
  lost = Opaque(lost + lost_now);
  return true;
}

// The exact sum, rounded once. Two doubles hold it, the second one what the first has lost by
// rounding, until the second would round too. From then on, a fixed-point number that covers the
// whole range of double holds it.
template <Real T>
class RealSum {
 public:
  [[gnu::always_inline]] void add(double v) {
    if (rounds_ || !AddToPair(plain_, lost_, v)) AddBeyondPair(v);
  }
  // Adds count * 2^(32 * index - 1074), for an index below 70 and a count within 2^62.
  void add_digit(std::size_t index, std::int64_t count) {
    if (!rounds_) MoveToDigits();
    digits_[2 + index] += count;
    lowest_ = 2;
    highest_ = kDigits - 1;
    Carry();
  }
  // Infinity if the sum exceeds the largest number.
  T value() {
    // The sign of a computed NaN depends on the processor, and would show in binary outputs.
    if (IsNan(special_)) return std::numeric_limits<T>::quiet_NaN();
    if (!IsFinite(special_)) return static_cast<T>(special_);
    // A float would be rounded twice.
    if (!rounds_ && !std::is_same_v<T, double> && lost_ != 0) MoveToDigits();
    return rounds_ ? Round() : static_cast<T>(Opaque(plain_ + lost_));
  }
  double real() { return value(); }
  // The rounded sum and, if that is finite, the rounded rest.
  std::pair<double, double> Leading() {
    const double first = value();
    if (!rounds_ || !IsFinite(first)) return {first, LostInSum(plain_, lost_)};
    add(-first);
    const double second = value();
    add(first);
    return {first, second};
  }
  // Whether two doubles have not been enough, so that pass() may need many values.
  bool is_wide() const { return rounds_; }
  // The same as for integers, but it consumes a finite sum.
  template <class Put>
  void pass(Put put) {
    if (!IsFinite(special_)) return (void)put(value());
    if (std::is_same_v<T, double> && !rounds_ && IsFinite(plain_ + lost_)) {
      put(value());
      if (const double rest = LostInSum(plain_, lost_); rest != 0) put(static_cast<T>(rest));
      plain_ = lost_ = 0;
      return;
    }
    for (bool any = false;; any = true) {
      T piece = value();
      if (MagnitudeBits(piece) == 0 && any) return;
      if (!IsFinite(piece)) piece = std::copysign(std::numeric_limits<T>::max(), piece);
      put(piece);
      add(-static_cast<double>(piece));
    }
  }

 private:
  // Digits of 32 bits in 64-bit integers, least significant first, which leaves room for 2^31
  // additions without a carry. Digit 2 begins at 2^-1074, the smallest double. Digits 0 and 1 are
  // always 0, so that Round() can always take three. The last digits hold the carries of 2^64
  // values.
  static constexpr std::size_t kDigits = 72;
  static constexpr int kMinExponent = -1074 - 64;
  static constexpr std::uint32_t kAddsBetweenCarries = 1u << 30;

  [[gnu::noinline]] void AddBeyondPair(double v) {
    if (!IsFinite(v)) {  // the digits no longer matter
      special_ += v;
      return;
    }
    if (!rounds_) MoveToDigits();
    AddDigits(v);
  }
  void MoveToDigits() {
    rounds_ = true;
    digits_.fill(0);
    AddDigits(plain_);
    AddDigits(lost_);
  }
  [[gnu::always_inline]] void AddDigits(double v) {
    const auto bits = std::bit_cast<std::uint64_t>(v);
    if (bits << 1 == 0) return;
    const auto exponent = static_cast<std::uint32_t>(bits >> 52 & 0x7ff);
    const std::uint64_t fraction =
        (bits & ((std::uint64_t{1} << 52) - 1)) | std::uint64_t{exponent != 0} << 52;
    const std::uint32_t shift = exponent == 0 ? 0 : exponent - 1;
    const Uint128 wide = static_cast<Uint128>(fraction) << (shift % 32);
    const std::uint32_t first = 2 + shift / 32;
    lowest_ = std::min(lowest_, first);
    highest_ = std::max(highest_, first + 3);
    std::int64_t* const digit = &digits_[first];
    const std::int64_t sign = static_cast<std::int64_t>(bits) >> 63 | 1;
    digit[0] += sign * static_cast<std::int64_t>(static_cast<std::uint32_t>(wide));
    digit[1] += sign * static_cast<std::int64_t>(static_cast<std::uint32_t>(wide >> 32));
    digit[2] += sign * static_cast<std::int64_t>(wide >> 64);
    if (++adds_ == kAddsBetweenCarries) Carry();
  }
  // Makes all digits but the highest non-negative and less than 2^32. The highest has the sign.
  void Carry() {
    for (std::size_t i = lowest_; i < highest_; ++i) {
      digits_[i + 1] += digits_[i] >> 32;
      digits_[i] &= 0xffffffff;
    }
    adds_ = 0;
  }
  void Negate() {
    for (std::size_t i = lowest_; i <= highest_; ++i) digits_[i] = -digits_[i];
  }
  T Round() {
    Carry();
    if (digits_[highest_] >= 0) return RoundMagnitude();
    Negate();
    Carry();
    const T magnitude = RoundMagnitude();
    Negate();
    return -magnitude;
  }
  T RoundMagnitude() const {
    std::size_t top = highest_;
    while (top > lowest_ && digits_[top] == 0) --top;
    // Takes the top 64 bits, and sets the lowest of them if any lower bit is set. That is enough to
    // round to nearest.
    Uint128 wide = 0;
    for (std::size_t i = 0; i < 3; ++i)
      wide = wide << 32 | static_cast<std::uint64_t>(digits_[top - i]);
    if (wide == 0) return 0;
    const int dropped = static_cast<int>(std::bit_width(static_cast<std::uint64_t>(wide >> 64)));
    bool more = wide >> dropped << dropped != wide;
    for (std::size_t i = lowest_; i + 2 < top; ++i) more |= digits_[i] != 0;
    const auto word = static_cast<std::uint64_t>(wide >> dropped) | std::uint64_t{more};
    const int exponent = kMinExponent + 32 * static_cast<int>(top - 2) + dropped;
    return std::ldexp(static_cast<T>(word), exponent);
  }

  double plain_ = 0;
  double lost_ = 0;
  double special_ = 0;   // the sum of all infinities and NaNs; their order does not matter
  bool rounds_ = false;  // the sum is in digits_ instead of plain_ and lost_
  std::uint32_t adds_ = 0;
  std::uint32_t lowest_ = kDigits, highest_ = 2;  // the digits outside this range are 0
  std::array<std::int64_t, kDigits> digits_;
};

bool IsWide([[maybe_unused]] const auto& sum) {
  if constexpr (requires { sum.is_wide(); }) return sum.is_wide();
  return false;
}

template <class T>
struct SumOf;
template <Integer T>
struct SumOf<T> {
  using type = IntegerSum<T>;
};
template <Real T>
struct SumOf<T> {
  using type = RealSum<T>;
};

}  // namespace mr::detail
