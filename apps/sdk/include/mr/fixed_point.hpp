// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// mr::Decimal<P, S>: an exact number of at most P digits, of which S follow the decimal point.
//
// Decimals add, subtract, multiply and compare exactly. A result that does not fit its type throws
// BadRecord. In an expression with any other type of number, a decimal converts to double.
#pragma once

#include <algorithm>
#include <bit>
#include <cmath>
#include <compare>
#include <cstdint>
#include <string>

#include <mr/codec.hpp>
#include <mr/sums.hpp>
#include <mr/text.hpp>

namespace mr {

namespace detail {

using reading::kDecimalDigitsMax;

constexpr Int128 PowerOfTen(int exponent) {
  Int128 power = 1;
  for (int i = 0; i < exponent; ++i) power *= 10;
  return power;
}
constexpr Uint128 Magnitude(Int128 n) {
  return n < 0 ? -static_cast<Uint128>(n) : static_cast<Uint128>(n);
}

inline std::string DecimalText(Int128 unscaled, int scale) {
  char bytes[48];
  char* first = bytes + sizeof bytes;
  Uint128 left = Magnitude(unscaled);
  for (int digits = 0; left != 0 || digits <= scale; ++digits, left /= 10) {
    if (digits == scale && scale > 0) *--first = '.';
    *--first = static_cast<char>('0' + static_cast<int>(left % 10));
  }
  if (unscaled < 0) *--first = '-';
  return std::string(View(first, static_cast<std::size_t>(bytes + sizeof bytes - first)));
}

[[noreturn, gnu::cold]] inline void NotADecimal(View number, int precision, int scale,
                                                Fit fit = Fit::kTooLarge) {
  const char* advice = "use one with more digits";
  if (fit == Fit::kTooPrecise) {
    advice = "use one with more digits after the point, or double";
  } else if (precision == kDecimalDigitsMax) {
    advice = scale > 0 ? "38 digits are the limit, so use fewer after the point, or double"
                       : "38 digits are the limit, so use double";
  }
  throw BadRecord(Joined({number, " does not fit mr::Decimal<", IntegerText(precision), ", ",
                          IntegerText(scale), ">: ", advice}));
}

// The same number with `scale` digits after the point. Halves round away from zero.
constexpr Int128 Rescale(Int128 unscaled, int from_scale, int precision, int scale) {
  const Int128 up = PowerOfTen(scale - from_scale), down = PowerOfTen(from_scale - scale);
  const Uint128 rounded = (Magnitude(unscaled) + Magnitude(down) / 2) / Magnitude(down);
  if (rounded >= Magnitude(PowerOfTen(precision) / up))
    NotADecimal(DecimalText(unscaled, from_scale), precision, scale);
  return static_cast<Int128>(rounded) * (unscaled < 0 ? -up : up);
}

// The integer nearest to number * factor, whose magnitude must be below 2^127 - 1. Halves round
// away from zero. The product is exact: a long double would round it, to 64 bits on x86-64 and to
// 113 on aarch64.
inline Int128 RoundedProduct(double number, Uint128 factor) {
  constexpr std::uint64_t kLeadingOne = std::uint64_t{1} << 52;
  const auto bits = std::bit_cast<std::uint64_t>(number);
  const Uint128 digits = bits % kLeadingOne + kLeadingOne;
  // Twice the magnitude is digits / 2^shift. Zero and subnormal numbers shift all digits out.
  const int shift = 1074 - static_cast<int>(bits >> 52 & 0x7ff);
  // The product of digits and factor has up to 180 bits.
  const Uint128 low = digits * static_cast<std::uint64_t>(factor);
  const Uint128 high = digits * (factor >> 64) + (low >> 64);
  Uint128 halves = 0;
  if (shift <= 0) {
    halves = digits * factor << -shift;
  } else if (shift < 64) {
    halves = high << (64 - shift) | static_cast<std::uint64_t>(low) >> shift;
  } else if (shift < 192) {
    halves = high >> (shift - 64);
  }
  const auto rounded = static_cast<Int128>((halves + 1) / 2);
  return number < 0 ? -rounded : rounded;
}

// Never rounds: digits beyond the scale must be zeros.
inline Int128 ParseDecimal(View text, int precision, int scale) {
  Int128 unscaled = 0;
  const Fit fit = reading::ReadDecimal(text, precision, scale, unscaled);
  if (fit == Fit::kMalformed) NotA("a decimal number such as -12.50", text, false);
  if (fit != Fit::kFits) NotADecimal(Quote(text), precision, scale, fit);
  return unscaled;
}

}  // namespace detail

template <int P, int S>
class Decimal {
  static_assert(P >= 1 && P <= detail::kDecimalDigitsMax && S >= 0 && S <= P,
                "mr::Decimal<P, S>: P is the number of digits, from 1 to 38, and S of them follow "
                "the decimal point");

 public:
  static constexpr int kPrecision = P, kScale = S;
  using Unscaled = std::conditional_t<P <= 18, std::int64_t, detail::Int128>;
  static constexpr auto kUnscaledMax = static_cast<Unscaled>(detail::PowerOfTen(P) - 1);

  Decimal() = default;
  // Implicit from int, which amount.value_or(0) requires. A template, so doubles do not match.
  template <detail::Integer I>
  constexpr explicit(!std::is_same_v<I, int>) Decimal(I whole)  // NOLINT
      : Decimal(Unchecked(detail::Rescale(whole, 0, P, S))) {}
  // Rounds to S digits.
  explicit Decimal(double number) {
    if (detail::IsNan(number) || std::fabs(number) * static_cast<double>(kOne) > 1.5e38)
      detail::NotADecimal(std::to_string(number), P, S);
    *this = from_unscaled(detail::RoundedProduct(number, kOne));
  }
  // "-12.50"
  explicit Decimal(View the_text) : Decimal(Unchecked(detail::ParseDecimal(the_text, P, S))) {}
  // Implicit if every value fits. Otherwise, it may round or throw.
  template <int Q, int T>
  constexpr explicit(T > S || Q - T > P - S) Decimal(Decimal<Q, T> other) {  // NOLINT
    if constexpr (T <= S && Q - T <= P - S) {
      constexpr auto kFactor = static_cast<Unscaled>(detail::PowerOfTen(S - T));
      unscaled_ = static_cast<Unscaled>(other.unscaled()) * kFactor;
    } else {
      unscaled_ = static_cast<Unscaled>(detail::Rescale(other.unscaled(), T, P, S));
    }
  }
  // 1250 is 12.50 if S is 2.
  static constexpr Decimal from_unscaled(detail::Int128 number) {
    if (number > kUnscaledMax || number < -kUnscaledMax)
      detail::NotADecimal(detail::DecimalText(number, S), P, S);
    return Unchecked(number);
  }
  // For the SDK: from_unscaled() for a number that is known to fit.
  static constexpr Decimal Unchecked(detail::Int128 number) {
    Decimal decimal;
    decimal.unscaled_ = static_cast<Unscaled>(number);
    return decimal;
  }

  constexpr Unscaled unscaled() const { return unscaled_; }
  std::string text() const { return detail::DecimalText(unscaled_, S); }
  constexpr operator double() const {  // NOLINT(google-explicit-constructor)
    // Converting a 128-bit integer needs a library call.
    const auto low = static_cast<std::int64_t>(unscaled_);
    return detail::Quotient(
        low == unscaled_ ? static_cast<double>(low) : static_cast<double>(unscaled_),
        static_cast<double>(kOne));
  }

  constexpr Decimal operator-() const { return Unchecked(-unscaled_); }
  // For the SDK: if the sum does not fit, it changes nothing and returns false.
  constexpr bool TryAdd(Decimal other) {
    Unscaled sum = 0;
    if (__builtin_add_overflow(unscaled_, other.unscaled_, &sum) || sum > kUnscaledMax ||
        sum < -kUnscaledMax) [[unlikely]] {
      return false;
    }
    unscaled_ = sum;
    return true;
  }
  constexpr Decimal& operator+=(Decimal other) {
    if (!TryAdd(other)) RefuseSum(*this, other);
    return *this;
  }
  constexpr Decimal& operator-=(Decimal other) { return *this += -other; }

 private:
  static constexpr detail::Int128 kOne = detail::PowerOfTen(S);
  [[noreturn, gnu::cold, gnu::noinline]] static void RefuseSum(Decimal a, Decimal b) {
    detail::NotADecimal(a.text() + " + " + b.text(), P, S);
  }

  Unscaled unscaled_ = 0;
};

namespace detail {

template <class T>
inline constexpr bool kIsDecimal = false;
template <int P, int S>
inline constexpr bool kIsDecimal<Decimal<P, S>> = true;
template <int P, int S>
inline constexpr bool kColumnValue<Decimal<P, S>> = true;

// Has as many digits on each side of the point as either type, up to 38 in all.
template <int P, int S, int Q, int T>
using CommonDecimal =
    Decimal<std::min(std::max(P - S, Q - T) + std::max(S, T), kDecimalDigitsMax), std::max(S, T)>;

// The exact sum, as for integers. Even 128 bits hold only one value of 38 digits, so multiples of
// the largest value are counted separately.
template <class D>
class DecimalSum {
 public:
  void add(D v) {
    const Int128 n = v.unscaled();
    if (n > 0 && rest_ > kMax - n) {
      rest_ -= kMax;
      ++multiples_;
    } else if (n < 0 && rest_ < -kMax - n) {
      rest_ += kMax;
      --multiples_;
    }
    rest_ += n;
    // Gives both parts the same sign, so that a sum that fits has no multiples.
    while (multiples_ != 0 && (multiples_ > 0 ? rest_ <= 0 : rest_ >= 0)) {
      rest_ += multiples_ > 0 ? kMax : -kMax;
      multiples_ += multiples_ > 0 ? -1 : 1;
    }
  }
  bool fits() const { return multiples_ == 0; }
  D value() const { return D::Unchecked(rest_); }
  // An explicit fma: a * b + c would be fused on some processors only, changing the last digit.
  double real() const {
    return Fma(static_cast<double>(multiples_), double{D::Unchecked(kMax)}, double{value()});
  }
  template <class Put>
  void pass(Put put) const {
    for (std::int64_t i = 0; i < multiples_; ++i) put(D::Unchecked(kMax));
    for (std::int64_t i = 0; i > multiples_; --i) put(D::Unchecked(-kMax));
    put(value());
  }

 private:
  static constexpr Int128 kMax = D::kUnscaledMax;
  Int128 rest_ = 0;
  std::int64_t multiples_ = 0;
};
template <int P, int S>
struct SumOf<Decimal<P, S>> {
  using type = DecimalSum<Decimal<P, S>>;
};

}  // namespace detail

template <int P, int S, int Q, int T>
constexpr auto operator+(Decimal<P, S> a, Decimal<Q, T> b) {
  using Common = detail::CommonDecimal<P, S, Q, T>;
  Common sum(a);
  return sum += Common(b);
}
template <int P, int S, int Q, int T>
constexpr auto operator-(Decimal<P, S> a, Decimal<Q, T> b) {
  return a + -b;
}
template <int P, int S, int Q, int T>
constexpr auto operator*(Decimal<P, S> a, Decimal<Q, T> b) {
  using Product = Decimal<std::min(P + Q, detail::kDecimalDigitsMax), S + T>;
  if constexpr (P + Q > detail::kDecimalDigitsMax) {
    detail::Uint128 size = 0;
    if (__builtin_mul_overflow(detail::Magnitude(a.unscaled()), detail::Magnitude(b.unscaled()),
                               &size) ||
        size > detail::Magnitude(Product::kUnscaledMax)) {
      detail::NotADecimal(a.text() + " * " + b.text(), Product::kPrecision, S + T);
    }
  }
  return Product::Unchecked(detail::Int128{a.unscaled()} * b.unscaled());
}
template <int P, int S, int Q, int T>
constexpr std::strong_ordering operator<=>(Decimal<P, S> a, Decimal<Q, T> b) {
  if constexpr (S == T) {
    return a.unscaled() <=> b.unscaled();
  } else if constexpr (S > T) {
    return 0 <=> (b <=> a);  // NOLINT(modernize-use-nullptr)
  } else {
    // Dividing b cannot overflow, unlike multiplying a.
    constexpr detail::Int128 kFactor = detail::PowerOfTen(T - S);
    const detail::Int128 whole = b.unscaled() / kFactor;
    return a.unscaled() != whole ? a.unscaled() <=> whole : 0 <=> b.unscaled() % kFactor;
  }
}
template <int P, int S, int Q, int T>
constexpr bool operator==(Decimal<P, S> a, Decimal<Q, T> b) {
  return std::is_eq(a <=> b);
}

// Encodes the unscaled number as a signed integer: 8 bytes for up to 18 digits, otherwise 16.
template <int P, int S>
struct Codec<Decimal<P, S>> {
  using Standard = Decimal<P, S>;
  using Unscaled = typename Standard::Unscaled;
  static std::string name() {
    return "decimal<" + std::to_string(P) + "," + std::to_string(S) + ">";
  }
  static std::size_t size(Standard, bool) { return sizeof(Unscaled); }
  static char* put(char* to, Standard v, bool last) {
    constexpr int kLowBits = 8 * sizeof(Unscaled) - 64;
    to = Codec<std::int64_t>::put(to, static_cast<std::int64_t>(v.unscaled() >> kLowBits), last);
    return kLowBits == 0 ? to : detail::PutBits(to, static_cast<std::uint64_t>(v.unscaled()));
  }
  static Standard get(const char*& from, const char* end, bool last, Arena& arena) {
    detail::Int128 number = Codec<std::int64_t>::get(from, end, last, arena);
    if constexpr (sizeof(Unscaled) > 8)
      number = number << 64 | detail::GetBits<std::uint64_t>(from, end);
    return Standard::Unchecked(number);
  }
};

}  // namespace mr
