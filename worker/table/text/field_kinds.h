// Classifies a CSV field, and checks that its column's inferred type preserves it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "worker/table/input_schema.h"
#include "worker/table/text/csv_spelling.h"

namespace mr::table {

enum class FieldKind : uint8_t {
  // Values of a type.
  kBool,
  kNatural,   // fits int64 and uint64
  kNegative,  // fits int64
  kUnsigned,  // fits only uint64
  kWide,      // an integer that fits only a decimal
  kReal,
  kBareExponent,  // 12e3, which may be a code
  kTooPrecise,    // a number with digits that a double would lose
  kFloatWord,     // NaN or an infinity
  kDate,
  kLocalTime,
  kZonedTime,
  // Text that may be meant as such a value.
  kMarker,     // NA, #DIV/0!
  kDecorated,  // 1,234.5 or (3) or +5 or 12%
  kMeasure,    // 12 kg
  kOtherDate,  // 31.01.2026
  // Other text.
  kWord,     // "Total", "about 12"
  kZeroLed,  // 007
  kCode,     // any other text with digits
};
inline constexpr size_t kFieldKinds = static_cast<size_t>(FieldKind::kCode) + 1;

// The parts of -12.50e3.
struct NumberText {
  // None unless all of `text` has this form. The digits before or after the point may be missing.
  static std::optional<NumberText> Of(std::string_view text);

  // Whether it has digits other than zeros after the point, and no exponent.
  bool is_fraction() const {
    return exponent.empty() && fraction.find_first_not_of('0') != fraction.npos;
  }

  bool is_negative = false;
  std::string_view whole;
  bool has_point = false;
  std::string_view fraction;
  std::string_view exponent;  // with its sign
};

// `field` is not empty. `standard`: its StandardText().
FieldKind KindOfField(std::string_view field, std::string_view standard);
// One of kDate, kLocalTime and kZonedTime, or none. Digits after the microseconds must be zeros.
std::optional<FieldKind> KindOfTime(std::string_view text);
// The same, but also for a time that only a column of nanoseconds can hold.
std::optional<FieldKind> KindOfNanoTime(std::string_view text);
// Whether `text` is a number of FieldKind::kTooPrecise. Fast if it has at most 17 digits.
bool IsTooPrecise(std::string_view text);

// Whether converting a field to the column's inferred type, which is not text, loses nothing.
// `standard` is the field's StandardText(). The conversion itself may still fail.
bool KeepsField(const Column& column, const ColumnGuess& guess, std::string_view standard);

// Converts a field of a bool, number or time column to JSON, and keeps its digits. Empty if the
// field should be written unchanged as a string. The result may point into `scratch`.
std::string_view JsonOfField(Kind kind, std::string_view field, const CsvSpelling& spelling,
                             std::string& scratch);

// The options that may make a field of this kind readable: "if …, add --csv-null NA; otherwise ".
// Empty if there are none.
std::string OptionsFor(FieldKind kind, std::string_view field, const CsvSpelling& spelling);

// Finds numbers that differ only in the zeros at the end of their fractions, such as 3.1 and 3.10.
class FractionSpellings {
 public:
  // Returns the earlier spelling of the number `standard`, if there is another one.
  const std::string* Add(std::string_view standard);
  bool is_full() const { return first_.size() >= 4096; }  // later numbers are not remembered

 private:
  std::unordered_map<std::string, std::string> first_;  // by the text without those zeros
};

}  // namespace mr::table
