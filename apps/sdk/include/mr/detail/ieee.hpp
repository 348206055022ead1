// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Floating-point operations that keep their IEEE 754 meaning if a plugin is compiled with
// -ffast-math or -Ofast. These options let the compiler reorder sums, replace a division by a
// multiplication, and assume that no value is infinite or NaN.
#pragma once

#include <bit>
#include <cmath>
#include <cstdint>
#include <type_traits>

namespace mr::detail {

// Returns `value`, but the compiler can no longer relate it to the expression that it came from.
// It is volatile so that two divisions by one number cannot share a reciprocal.
template <class T>
[[gnu::always_inline]] inline T Opaque(T value) {
#if defined(__SSE2__)
  asm volatile("" : "+x"(value));
#elif defined(__aarch64__)
  asm volatile("" : "+w"(value));
#else
  asm volatile("" : "+m"(value));
#endif
  return value;
}

// The correctly rounded quotient.
template <class T>
[[gnu::always_inline]] constexpr T Quotient(T dividend, T divisor) {
  if (std::is_constant_evaluated()) return dividend / divisor;
  return Opaque(dividend / Opaque(divisor));
}

// a * b + c, rounded once. Clang would turn std::fma into two operations.
inline double Fma(double a, double b, double c) {
#if defined(__clang__) && !defined(__FP_FAST_FMA)
  double (*volatile const fma)(double, double, double) = std::fma;
  return fma(a, b, c);
#else
  return Opaque(std::fma(Opaque(a), Opaque(b), Opaque(c)));
#endif
}

// The bits without the sign. They sort like the magnitudes, with NaN last.
[[gnu::always_inline]] inline std::uint64_t MagnitudeBits(double value) {
  return std::bit_cast<std::uint64_t>(Opaque(value)) << 1;
}
inline constexpr std::uint64_t kInfinityBits = std::uint64_t{0x7ff} << 53;

template <class T>
[[gnu::always_inline]] inline bool IsFinite(T value) {
  if constexpr (sizeof(T) > sizeof(double)) {
    return value - value == 0;
  } else {
    return MagnitudeBits(value) < kInfinityBits;
  }
}

[[gnu::always_inline]] inline bool IsNan(auto value) {
#if __FINITE_MATH_ONLY__
  return MagnitudeBits(value) > kInfinityBits;
#else
  return value != value;  // faster, and Min and Max call this for each value
#endif
}

}  // namespace mr::detail
