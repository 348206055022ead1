// Converts the text of one value, a CSV field or a JSON scalar, to the type of its column. The
// functions only say whether they succeed, so that a bad value costs no exception.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <mr/decimal.hpp>
#include <mr/short_text.hpp>
#include <string>
#include <string_view>

#include "common/base/strings.h"
#include "worker/table/column_builder.h"
#include "worker/table/schema.h"

namespace mr::table {

// Why the reader of `column` has refused `text`: "'abc' is not an integer".
[[gnu::cold]] std::string WhyNotAValue(const Column& column, std::string_view text);

// true, false, 1 or 0, in any case.
bool ReadBoolText(std::string_view text, bool& value);

// RFC 3339, also with a space for the T. The offset, the seconds or the whole time may be missing.
// Digits after the microseconds are dropped.
bool ReadTimestampText(std::string_view text, int64_t& micros);

namespace text_internal {

inline constexpr auto kPowersOfTen = [] {
  std::array<__int128_t, 39> powers{1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();

// digits / 10^decimals
struct ShortNumber {
  uint64_t digits = 0;
  int decimals = 0;
  bool is_negative = false;
};

// For at most 16 characters and a sign, with any point among the last eight. It has no branch on
// the place of the point, which varies from row to row.
[[gnu::always_inline]] inline bool ReadShortNumber(std::string_view text, ShortNumber& number) {
  using mr::detail::kEveryByte;
  number.is_negative = text.starts_with('-');
  text.remove_prefix(number.is_negative ? 1 : 0);
  const size_t size = text.size();
  if (std::endian::native != std::endian::little || size - 1 >= 16 || text.back() == '.')
    return false;
  const size_t head_size = size > 8 ? size - 8 : 0;
  uint64_t tail = mr::detail::LoadDigits(text.data() + head_size, size - head_size);
  const uint64_t others = tail ^ kEveryByte * ('.' ^ '0');
  const uint64_t points = (others - kEveryByte) & ~others & kEveryByte * 0x80;
  // The bytes up to the first point move by one, which overwrites it.
  const uint64_t moved = points == 0 ? 0 : points ^ (points - 1);
  tail = (tail << 8 & moved) | (tail & ~moved);
  if (!mr::detail::AreDigits(tail)) return false;
  number.digits = mr::detail::ValueOfDigits(tail);
  number.decimals = 7 - std::countr_zero(points | uint64_t{1} << 63) / 8;
  if (head_size == 0) return true;
  const uint64_t head = mr::detail::LoadDigits(text.data(), 8) << (8 * (8 - head_size));
  number.digits += mr::detail::ValueOfDigits(head) * (points == 0 ? 100'000'000 : 10'000'000);
  return mr::detail::AreDigits(head);
}

enum class DecimalFit : uint8_t { kFits, kMalformed, kTooPrecise, kTooLarge };
DecimalFit ReadLongDecimal(const Column& column, std::string_view text, __int128_t& value);

// False if there is no such day. `year` has at most 7 digits.
inline bool DaysSince1970(int64_t year, uint32_t month, uint32_t day, int64_t& days) {
  static constexpr uint8_t kLength[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  // From the first of March, so that a leap day ends its year.
  static constexpr uint16_t kBefore[] = {306, 337, 0, 31, 61, 92, 122, 153, 184, 214, 245, 275};
  if (month - 1 >= 12) return false;
  if (day - 1 >= kLength[month - 1]) [[unlikely]] {
    const bool is_leap_year = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    if (month != 2 || day != 29 || !is_leap_year) return false;
  }
  // The calendar repeats after 400 years. Adding such cycles makes all years positive.
  constexpr int64_t kCycles = 25'000, kDaysOfCycle = 146'097, kDaysTo1970 = 719'468;
  const auto years = static_cast<uint32_t>(year + 400 * kCycles - (month <= 2 ? 1 : 0));
  days = int64_t{365} * years + (years / 4 - years / 100 + years / 400 + kBefore[month - 1] + day) -
         (1 + kCycles * kDaysOfCycle + kDaysTo1970);
  return true;
}

// The same as ReadDateText(), also for years with a sign or more digits.
bool ReadLongDate(std::string_view text, int32_t& days);

}  // namespace text_internal

// What mr::to<T> accepts.
template <class T>
bool ReadIntegerText(std::string_view text, T& value) {
  return mr::detail::ReadShortInteger(text, value) || ParseWhole(text, value);
}

inline bool ReadFloatText(std::string_view text, float& value) {
  return mr::detail::ReadShortReal(text, '.', value) || ParseWhole(text, value);
}

inline bool ReadDoubleText(std::string_view text, double& value) {
  static constexpr double kDivisors[] = {1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7};
  text_internal::ShortNumber number;
  if (!ReadShortNumber(text, number) || number.digits >> 53 != 0) [[unlikely]]
    return ParseWhole(text, value);
  // Both are exact, so the quotient is rounded correctly.
  value = static_cast<double>(static_cast<int64_t>(number.digits)) / kDivisors[number.decimals];
  if (number.is_negative) value = -value;
  return true;
}

// YYYY-MM-DD.
[[gnu::always_inline]] inline bool ReadDateText(std::string_view text, int32_t& days) {
  if (std::endian::native != std::endian::little || text.size() != 10 || text[4] != '-' ||
      text[7] != '-') [[unlikely]]
    return text_internal::ReadLongDate(text, days);
  const uint64_t front = mr::detail::LoadDigits(text.data(), 8);
  const uint64_t back = mr::detail::LoadDigits(text.data() + 2, 8);
  const uint64_t digits =
      (front & 0xffff'ffff) | (front >> 8 & 0xffff'0000'0000) | (back & 0xffff'0000'0000'0000);
  const uint64_t pairs = digits * (1 + (10 << 8)) >> 8;
  const auto pair = [pairs](int i) { return static_cast<uint32_t>(pairs >> 16 * i & 0xff); };
  int64_t count = 0;
  if (!mr::detail::AreDigits(digits) ||
      !text_internal::DaysSince1970(pair(0) * 100 + pair(1), pair(2), pair(3), count))
    return false;
  days = static_cast<int32_t>(count);
  return true;
}

// Appends the value of `text` to `out`, or nothing if it returns false.
using ValueAppender = bool (*)(const Column& column, std::string_view text, ColumnBuilder& out);

template <class T, bool (*kRead)(std::string_view, T&)>
bool AppendReadValue(const Column&, std::string_view text, ColumnBuilder& out) {
  T value{};
  if (!kRead(text, value)) return false;
  out.Append(value);
  return true;
}

inline bool AppendDecimalText(const Column& column, std::string_view text, ColumnBuilder& out) {
  using text_internal::kPowersOfTen;
  text_internal::ShortNumber number;
  if (ReadShortNumber(text, number)) [[likely]] {
    const int shift = column.scale - number.decimals;
    if (shift >= 0 && number.digits < kPowersOfTen[column.precision - shift]) [[likely]] {
      const __int128_t magnitude = number.digits * kPowersOfTen[shift];
      out.Append(number.is_negative ? -magnitude : magnitude);
      return true;
    }
  }
  __int128_t value = 0;
  if (text_internal::ReadLongDecimal(column, text, value) != text_internal::DecimalFit::kFits)
    return false;
  out.Append(value);
  return true;
}

inline bool AppendPlainText(const Column&, std::string_view text, ColumnBuilder& out) {
  mr::detail::Copy(out.ReserveBytes(text.size()), text.data(), text.size());
  out.EndBytes(text.size());
  return true;
}

bool AppendBase64Text(const Column& column, std::string_view text, ColumnBuilder& out);

// Returns Use<APPENDER>::kResult for the ValueAppender of a declarable column that is not nested.
// As a template argument, the appender can be inlined into a loop.
template <template <ValueAppender> class Use>
auto ForValueAppender(const Column& column) {
  const auto integer = [&column]<class Signed>(Signed) {
    using Unsigned = std::make_unsigned_t<Signed>;
    return column.kind == Kind::kInt
               ? Use<AppendReadValue<Signed, ReadIntegerText<Signed>>>::kResult
               : Use<AppendReadValue<Unsigned, ReadIntegerText<Unsigned>>>::kResult;
  };
  switch (column.kind) {
    case Kind::kBool:
      return Use<AppendReadValue<bool, ReadBoolText>>::kResult;
    case Kind::kInt:
    case Kind::kUint:
      return column.width == 1   ? integer(int8_t{})
             : column.width == 2 ? integer(int16_t{})
             : column.width == 4 ? integer(int32_t{})
                                 : integer(int64_t{});
    case Kind::kFloat:
      return column.width == 4 ? Use<AppendReadValue<float, ReadFloatText>>::kResult
                               : Use<AppendReadValue<double, ReadDoubleText>>::kResult;
    case Kind::kTimestamp:
      return Use<AppendReadValue<int64_t, ReadTimestampText>>::kResult;
    case Kind::kDate:
      return Use<AppendReadValue<int32_t, ReadDateText>>::kResult;
    case Kind::kDecimal:
      return Use<AppendDecimalText>::kResult;
    case Kind::kText:
      return Use<AppendPlainText>::kResult;
    default:
      return Use<AppendBase64Text>::kResult;
  }
}

}  // namespace mr::table
