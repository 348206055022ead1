// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Reads numbers and bools from text. These functions define what mr::to, parameters, and columns of
// CSV and JSON accept; the fast paths of their callers must give the same results.
//
// A type takes every text whose value it can hold, so 3.0 and 1e3 are integers, but 3.5 is not.
//
// The engine uses this header too, so it includes nothing else of the SDK.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <initializer_list>
#include <string>
#include <string_view>
#include <type_traits>

#include <mr/detail/ieee.hpp>

namespace mr::reading {

using View = std::string_view;

// Whether a type can hold the value of a text.
enum class Fit : std::uint8_t {
  kFits,
  kMalformed,
  kTooLarge,
  kTooPrecise,  // the type would lose the last digits, or a date its time of day
  kHasZone,     // the type would lose the time zone
};

constexpr bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// Ignores the case of ASCII letters only.
constexpr bool EqualsIgnoringCase(View a, View b) {
  if (a.size() != b.size()) return false;
  for (std::size_t i = 0; i < a.size(); ++i) {
    const bool is_letter = (a[i] | 0x20) >= 'a' && (a[i] | 0x20) <= 'z';
    if (a[i] != b[i] && !(is_letter && (a[i] ^ b[i]) == 0x20)) return false;
  }
  return true;
}

// A quick test: if it is false, Bare() has nothing to trim. `text` must not be empty.
inline bool MayBePadded(View text) {
  return static_cast<signed char>(text.front()) <= ' ' ||
         static_cast<signed char>(text.back()) <= ' ';
}

// `text` without the spaces, tabs and no-break spaces around it.
inline View Bare(View text) {
  constexpr View kNoBreakSpace = "\xc2\xa0";
  while (!text.empty() && MayBePadded(text)) {
    if (text.starts_with(' ') || text.starts_with('\t')) {
      text.remove_prefix(1);
    } else if (text.ends_with(' ') || text.ends_with('\t')) {
      text.remove_suffix(1);
    } else if (text.starts_with(kNoBreakSpace)) {
      text.remove_prefix(kNoBreakSpace.size());
    } else if (text.ends_with(kNoBreakSpace)) {
      text.remove_suffix(kNoBreakSpace.size());
    } else {
      break;
    }
  }
  return text;
}

// Reads a text from left to right.
class Cursor {
 public:
  constexpr explicit Cursor(View text) : next_(text.data()), end_(text.data() + text.size()) {}

  constexpr bool done() const { return next_ == end_; }
  constexpr View rest() const { return View(next_, static_cast<std::size_t>(end_ - next_)); }
  constexpr bool Take(char c) {
    if (done() || *next_ != c) return false;
    ++next_;
    return true;
  }
  // Returns -1 for a minus, 1 for a plus, and 0 if there is no sign.
  constexpr int TakeSign() { return Take('-') ? -1 : Take('+') ? 1 : 0; }
  constexpr View TakeDigits(std::size_t count_max = View::npos) {
    const char* const first = next_;
    for (; count_max > 0 && !done() && IsDigit(*next_); --count_max) ++next_;
    return View(first, static_cast<std::size_t>(next_ - first));
  }
  // Takes what follows the "e" of a number. Returns false if that has no digits.
  constexpr bool TakeExponent(std::int64_t& exponent) {
    const int sign = TakeSign();
    const View digits = TakeDigits();
    exponent = 0;
    // The exponent saturates far above the size of any record, so saturation changes no result.
    for (const char c : digits) {
      if (exponent < std::int64_t{1} << 40) exponent = exponent * 10 + (c - '0');
    }
    if (sign < 0) exponent = -exponent;
    return !digits.empty();
  }
  constexpr bool TakeDigit(int& value) {
    if (done() || !IsDigit(*next_)) return false;
    value = *next_++ - '0';
    return true;
  }
  constexpr bool TakeTwoDigits(std::uint32_t max, std::uint32_t& value) {
    if (end_ - next_ < 2 || !IsDigit(next_[0]) || !IsDigit(next_[1])) return false;
    value = static_cast<std::uint32_t>((next_[0] - '0') * 10 + (next_[1] - '0'));
    next_ += 2;
    return value <= max;
  }

 private:
  const char* next_;
  const char* end_;
};

inline constexpr int kDecimalDigitsMax = 38;

// Sets `unscaled` to the number times 10^scale. It must have at most `precision` digits.
inline Fit ReadDecimal(View text, int precision, int scale, __int128_t& unscaled) {
  Cursor in(text);
  const bool is_negative = in.TakeSign() < 0;
  const View whole = in.TakeDigits();
  const View fraction = in.Take('.') ? in.TakeDigits() : View();
  std::int64_t exponent = 0;
  if ((in.Take('e') || in.Take('E')) && !in.TakeExponent(exponent)) return Fit::kMalformed;
  if (!in.done() || (whole.empty() && fraction.empty())) return Fit::kMalformed;
  // The power of ten that the latest digit has in the result.
  std::int64_t power = static_cast<std::int64_t>(whole.size()) + exponent + scale;
  unscaled = 0;
  for (const View digits : {whole, fraction}) {
    for (const char c : digits) {
      --power;
      if (c != '0' && power >= precision) return Fit::kTooLarge;
      if (c != '0' && power < 0) return Fit::kTooPrecise;
      if (power >= 0) unscaled = unscaled * 10 + (c - '0');
    }
  }
  for (; power > 0 && unscaled != 0; --power) unscaled *= 10;
  if (is_negative) unscaled = -unscaled;
  return Fit::kFits;
}

template <class T>
Fit ReadInteger(View text, T& value) {
  const char* const end = text.data() + text.size();
  const auto plain = std::from_chars(text.data(), end, value);
  if (plain.ec == std::errc() && plain.ptr == end) return Fit::kFits;
  __int128_t wide = 0;
  const Fit fit = ReadDecimal(text, kDecimalDigitsMax, 0, wide);
  if (fit != Fit::kFits) return fit;
  value = static_cast<T>(wide);
  const bool is_same = static_cast<__int128_t>(value) == wide && (value > T{}) == (wide > 0);
  return is_same ? Fit::kFits : Fit::kTooLarge;
}

// Whether `text` is an integer that was rounded in the conversion to the double `value`. Programs
// print a large double with zeros in place of its last digits, so trailing zeros are ignored.
[[gnu::noinline]] inline bool IsRoundedInteger(View text, double value) {
  Cursor in(text);
  in.TakeSign();
  View digits = in.TakeDigits();
  if (!in.done()) return false;
  while (digits.starts_with('0')) digits.remove_prefix(1);
  while (digits.ends_with('0')) digits.remove_suffix(1);
  if (digits.size() <= 1) return false;
  char printed[320];  // a double has at most 309 digits before its point
  std::to_chars(printed, printed + sizeof printed, value < 0 ? -value : value,
                std::chars_format::scientific, static_cast<int>(digits.size() - 1));
  printed[1] = printed[0];  // in place of the point
  return View(printed + 1, digits.size()) != digits;
}

// The length of the "inf", "infinity", "nan" or "nan(payload)" that `text` begins with, or 0.
constexpr std::size_t NonFiniteLength(View text) {
  for (const View word : {"infinity", "inf"}) {
    if (EqualsIgnoringCase(text.substr(0, word.size()), word)) return word.size();
  }
  if (!EqualsIgnoringCase(text.substr(0, 3), "nan")) return 0;
  if (!text.substr(3).starts_with('(')) return 3;
  const std::size_t end =
      text.find_first_not_of("0123456789_abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ", 4);
  return end != View::npos && text[end] == ')' ? end + 1 : 3;
}

// Implements std::from_chars for a floating-point type with strtod() and its variants. They get the
// number without its decimal point, which is the only part that depends on the locale.
template <class T>
std::from_chars_result RealFromCharsWithLibc(View text, T& value) {
  Cursor in(text);
  const bool is_negative = in.Take('-');
  if (const std::size_t length = NonFiniteLength(in.rest()); length > 0) {
    const bool is_nan = (in.rest()[0] | 0x20) == 'n';
    value = static_cast<T>(is_nan ? __builtin_nan("") : __builtin_inf());
    if (is_negative) value = -value;
    return {in.rest().data() + length, std::errc()};
  }
  std::string plain(in.TakeDigits());
  const View fraction = in.Take('.') ? in.TakeDigits() : View();
  plain += fraction;
  if (plain.empty()) return {text.data(), std::errc::invalid_argument};
  const bool is_zero = plain.find_first_not_of('0') == std::string::npos;
  std::int64_t exponent = 0;
  if (Cursor ahead = in; (ahead.Take('e') || ahead.Take('E')) && ahead.TakeExponent(exponent))
    in = ahead;
  plain += 'e';
  plain += std::to_string(exponent - static_cast<std::int64_t>(fraction.size()));
  T nearest = 0;
  if constexpr (std::is_same_v<T, float>) {
    nearest = std::strtof(plain.c_str(), nullptr);
  } else if constexpr (std::is_same_v<T, double>) {
    nearest = std::strtod(plain.c_str(), nullptr);
  } else {
    nearest = std::strtold(plain.c_str(), nullptr);
  }
  if (!detail::IsFinite(nearest) || (nearest == 0 && !is_zero))
    return {in.rest().data(), std::errc::result_out_of_range};
  value = is_negative ? -nearest : nearest;
  return {in.rest().data(), std::errc()};
}

// Before version 20, libc++ lacks std::from_chars for floating-point types, and GCC 11's version
// rejects subnormal numbers.
template <class T>
std::from_chars_result RealFromChars(View text, T& value) {
#if defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE >= 12
  return std::from_chars(text.data(), text.data() + text.size(), value);
#else
  return RealFromCharsWithLibc(text, value);
#endif
}

template <class T>
Fit ReadNearestReal(View text, T& value) {
  if (text.starts_with('+') && !text.starts_with("+-")) [[unlikely]]
    text.remove_prefix(1);
  const char* const end = text.data() + text.size();
  const auto read = RealFromChars(text, value);
  if (read.ec == std::errc::invalid_argument || read.ptr != end) return Fit::kMalformed;
  return read.ec == std::errc() ? Fit::kFits : Fit::kTooLarge;
}

// Like ReadNearestReal(), but rejects an integer that a double would round: it may be an id.
template <class T>
Fit ReadReal(View text, T& value) {
  if (const Fit fit = ReadNearestReal(text, value); fit != Fit::kFits) return fit;
  if constexpr (sizeof(T) == sizeof(double)) {
    if (__builtin_fabs(value) >= 0x1p53 && IsRoundedInteger(text, value)) [[unlikely]]
      return Fit::kTooPrecise;
  }
  return Fit::kFits;
}

// true, yes, on and 1, or their opposites, in any case.
inline Fit ReadBool(View text, bool& value) {
  for (const View word : {"true", "false", "1", "0", "yes", "no", "on", "off"}) {
    if (!EqualsIgnoringCase(text, word)) continue;
    value = word == "true" || word == "1" || word == "yes" || word == "on";
    return Fit::kFits;
  }
  return Fit::kMalformed;
}

}  // namespace mr::reading
