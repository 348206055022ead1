// Converts the values of fixed-width columns to another type, and finds the values that do not fit.
// Only convert.cc includes this file.
#pragma once

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "worker/table/arrays.h"
#include "worker/table/json_rows.h"
#include "worker/table/rounded_integers.h"

namespace mr::table {

// The loops over values work on the positions [begin, end), and also on those that are null.
using CastLoop = void (*)(const void* from, int64_t begin, int64_t end, char* to);
// Returns the first position whose value is outside [min, max]; otherwise `end`.
using RangeLoop = int64_t (*)(const void* values, int64_t begin, int64_t end, Int128 min,
                              Int128 max);
// Converts the value at one position, which is not null. Returns false if that would change it.
using ExactCast = bool (*)(const Column& found, const ArrowArray& array, int64_t at,
                           const Column& declared, char* to);

// The common conversions are loops without branches. The others have only `exact`.
struct ValueConversion {
  CastLoop cast = nullptr;    // if this and `exact` are null, the bytes stay as they are
  RangeLoop check = nullptr;  // null: every value fits
  Int128 min = 0, max = 0;    // of the file's values
  ExactCast exact = nullptr;  // with `check`: only for the values outside the range
};

// Released versions promise that mr::Timestamp reads any timestamp: it treats local times as UTC,
// and rounds nanoseconds down. ConversionWarnings() tells the user.
inline bool ReadsAnyTimestamp(const Column& declared) {
  return declared.format.starts_with("tsu:") && HasTimeZone(declared);
}

// Sources that C++ has no type for.
struct HalfValue {
  uint16_t bits;
};
template <int64_t kMicros>
struct CoarseTimestamp {
  uint64_t ticks;  // unsigned, so that a value that does not fit may wrap
};
struct NanoTimestamp {
  int64_t ticks;
};

template <class T>
T NumberOf(T value) {
  return value;
}
inline float NumberOf(HalfValue value) { return HalfToFloat(value.bits); }
template <int64_t kMicros>
uint64_t NumberOf(CoarseTimestamp<kMicros> value) {
  return value.ticks * kMicros;
}
inline int64_t NumberOf(NanoTimestamp value) {
  return value.ticks / 1000 - (value.ticks % 1000 < 0);
}

template <class From, class To>
void CastValues(const void* from, int64_t begin, int64_t end, char* to) {
  for (int64_t i = begin; i < end; ++i) {
    // NOLINTNEXTLINE(bugprone-signed-char-misuse): an int8 is a number.
    const auto value = static_cast<To>(NumberOf(LoadValue<From>(from, i)));
    std::memcpy(to + i * sizeof value, &value, sizeof value);
  }
}

// T can hold `min` and `max`.
template <class T>
int64_t FindOutOfRange(const void* values, int64_t begin, int64_t end, Int128 min, Int128 max) {
  for (; begin < end; ++begin) {
    const T value = LoadValue<T>(values, begin);
    if (value < static_cast<T>(min) || value > static_cast<T>(max)) break;
  }
  return begin;
}

// For an integer, a decimal or a number of ticks. Returns false if `declared` cannot hold it.
inline bool StoreUnscaled(Int128 value, const Column& declared, char* to) {
  if (declared.kind == Kind::kDecimal) {
    if (declared.precision <= 38) {
      const Int128 max = LargestDecimal(declared.precision);
      if (value < -max || value > max) return false;
    }
  } else {
    const bool is_signed = declared.kind != Kind::kUint;
    const Int128 limit = Int128{1} << (8 * declared.width - is_signed);
    if (value < (is_signed ? -limit : 0) || value >= limit) return false;
  }
  const Int128 halves[2] = {value, value >> 127};
  std::memcpy(to, halves, declared.width);
  return true;
}

// Multiplies by `times` and divides by `by`. One of the two is 1.
inline bool StoreScaled(Int128 value, Int128 times, Int128 by, const Column& declared, char* to) {
  if (by > 1) return value % by == 0 && StoreUnscaled(value / by, declared, to);
  return !__builtin_mul_overflow(value, times, &value) && StoreUnscaled(value, declared, to);
}

// Between integers, which have the scale 0, and decimals.
inline bool RescaleExactly(const Column& found, const ArrowArray& array, int64_t at,
                           const Column& declared, char* to) {
  const std::optional<Int128> value = LoadUnscaled(found, array.buffers[1], at);
  const int shift = declared.scale - found.scale;
  if (!value || (std::abs(shift) > 38 && *value != 0)) return false;
  const Int128 factor = LargestDecimal(std::min(std::abs(shift), 38)) + 1;
  return StoreScaled(*value, shift > 0 ? factor : 1, shift < 0 ? factor : 1, declared, to);
}

inline bool ChangeUnitExactly(const Column& found, const ArrowArray& array, int64_t at,
                              const Column& declared, char* to) {
  const int64_t before = TicksPerSecond(found), after = TicksPerSecond(declared);
  return StoreScaled(LoadSigned(array.buffers[1], found.width, at),
                     std::max<int64_t>(after / before, 1), std::max<int64_t>(before / after, 1),
                     declared, to);
}

inline bool FloatToIntegerExactly(const Column& found, const ArrowArray& array, int64_t at,
                                  const Column& declared, char* to) {
  const double value = LoadReal(array.buffers[1], found.width, at);
  return std::abs(value) <= 0x1p64 && value == std::trunc(value) &&
         StoreUnscaled(static_cast<Int128>(value), declared, to);
}

// "-0.0120" gives "12", and so does "1.2e-02".
inline std::string SignificantDigits(std::string_view number) {
  std::string digits;
  for (const char c : number.substr(0, number.find('e'))) {
    if (c >= '0' && c <= '9' && (c != '0' || !digits.empty())) digits += c;
  }
  return digits.erase(digits.find_last_not_of('0') + 1);
}

// No double is exactly 0.1. A decimal loses nothing if the nearest double is printed with the same
// digits, which holds for any number of up to 15 digits.
inline bool DecimalToDoubleExactly(const Column& found, const ArrowArray& array, int64_t at,
                                   const Column& /*declared*/, char* to) {
  const std::optional<Int128> unscaled = LoadUnscaled(found, array.buffers[1], at);
  const Int128 max = LargestDecimal(15);
  double value = 0;
  if (unscaled && *unscaled >= -max && *unscaled <= max && found.scale >= 0 && found.scale <= 18) {
    // Both operands are exact, so the quotient is the nearest double.
    value = static_cast<double>(static_cast<int64_t>(*unscaled)) /
            static_cast<double>(static_cast<int64_t>(LargestDecimal(found.scale) + 1));
  } else {
    const std::string text = JsonValueText(found, array, at);
    std::from_chars(text.data(), text.data() + text.size(), value);
    char printed[32];
    const char* const end =
        std::to_chars(printed, std::end(printed), value, std::chars_format::scientific).ptr;
    if (SignificantDigits({printed, end}) != SignificantDigits(text)) return false;
  }
  std::memcpy(to, &value, sizeof value);
  return true;
}

// Only checks: the loop has converted the value.
inline bool IntegerFitsDouble(const Column& found, const ArrowArray& array, int64_t at,
                              const Column& declared, char* to) {
  if (LoadUnscaled(found, array.buffers[1], at) == static_cast<Int128>(LoadValue<double>(to, 0)))
    return true;
  if (declared.rounds_integers) rounded_integer.is_found.store(true, std::memory_order_relaxed);
  return declared.rounds_integers;
}

template <class From>
ValueConversion IntegerConversion(const Column& declared) {
  if (declared.kind == Kind::kDecimal) return {.exact = RescaleExactly};
  if (declared.kind == Kind::kFloat) {
    if (sizeof(From) < 8) return {.cast = CastValues<From, double>};
    constexpr Int128 kExactMax = Int128{1} << std::numeric_limits<double>::digits;
    return {CastValues<From, double>, FindOutOfRange<From>,
            std::numeric_limits<From>::is_signed ? -kExactMax : 0, kExactMax, IntegerFitsDouble};
  }
  ValueConversion conversion;
  if (declared.width != sizeof(From)) {
    conversion.cast = declared.width == 1   ? CastValues<From, uint8_t>
                      : declared.width == 2 ? CastValues<From, uint16_t>
                      : declared.width == 4 ? CastValues<From, uint32_t>
                                            : CastValues<From, uint64_t>;
  }
  const bool is_signed = declared.kind == Kind::kInt;
  const Int128 limit = Int128{1} << (8 * declared.width - is_signed);
  using Limits = std::numeric_limits<From>;
  conversion.min = std::max<Int128>(is_signed ? -limit : 0, Limits::min());
  conversion.max = std::min<Int128>(limit - 1, Limits::max());
  if (conversion.min != Limits::min() || conversion.max != Limits::max())
    conversion.check = FindOutOfRange<From>;
  return conversion;
}

template <int64_t kMicros>
ValueConversion CoarseTimestampConversion() {
  return {CastValues<CoarseTimestamp<kMicros>, int64_t>, FindOutOfRange<int64_t>,
          INT64_MIN / kMicros, INT64_MAX / kMicros};
}

inline ValueConversion UnitConversion(const Column& declared, const Column& found) {
  const char unit = found.format[2];
  if (unit == declared.format[2]) return {};
  if (declared.format.starts_with("tsu:")) {
    if (unit == 's') return CoarseTimestampConversion<1'000'000>();
    if (unit == 'm') return CoarseTimestampConversion<1000>();
    if (ReadsAnyTimestamp(declared)) return {.cast = CastValues<NanoTimestamp, int64_t>};
  }
  return {.exact = ChangeUnitExactly};
}

inline ValueConversion DecimalConversion(const Column& declared, const Column& found) {
  if (declared.kind == Kind::kFloat) return {.exact = DecimalToDoubleExactly};
  if (declared.kind == Kind::kDecimal && declared.scale == found.scale &&
      declared.width == found.width) {
    if (found.precision <= declared.precision) return {};
    if (found.width == 16) {
      const Int128 max = LargestDecimal(declared.precision);
      return {nullptr, FindOutOfRange<Int128>, -max, max};
    }
  }
  return {.exact = RescaleExactly};
}

// Requires that TypesMatch() in convert.cc accepts the two columns.
inline ValueConversion ConversionOf(const Column& declared, const Column& found) {
  switch (found.kind) {
    case Kind::kInt:
      return found.width == 1   ? IntegerConversion<int8_t>(declared)
             : found.width == 2 ? IntegerConversion<int16_t>(declared)
             : found.width == 4 ? IntegerConversion<int32_t>(declared)
                                : IntegerConversion<int64_t>(declared);
    case Kind::kUint:
      return found.width == 1   ? IntegerConversion<uint8_t>(declared)
             : found.width == 2 ? IntegerConversion<uint16_t>(declared)
             : found.width == 4 ? IntegerConversion<uint32_t>(declared)
                                : IntegerConversion<uint64_t>(declared);
    case Kind::kFloat:
      if (IsInteger(declared)) return {.exact = FloatToIntegerExactly};
      if (found.width == declared.width) return {};
      if (found.width == 4) return {.cast = CastValues<float, double>};
      if (declared.width == 4) return {.cast = CastValues<HalfValue, float>};
      return {.cast = CastValues<HalfValue, double>};
    case Kind::kDuration:
      if (declared.kind != Kind::kDuration) return IntegerConversion<int64_t>(declared);
      return UnitConversion(declared, found);
    case Kind::kTimestamp:
    case Kind::kTime:
      return UnitConversion(declared, found);
    case Kind::kDecimal:
      return DecimalConversion(declared, found);
    default:
      return {};
  }
}

}  // namespace mr::table
