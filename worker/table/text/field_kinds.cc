#include "worker/table/text/field_kinds.h"

#include <algorithm>
#include <charconv>
#include <mr/detail/column_names.hpp>

#include "common/base/strings.h"
#include "worker/table/text/text_values.h"

namespace mr::table {
namespace {

using TextList = std::initializer_list<std::string_view>;

constexpr size_t kValueBytesMax = 400;   // the largest double has 309 digits
constexpr size_t kPhoneDigitsMin = 7;    // after a plus
constexpr size_t kDoubleDigitsMax = 17;  // of the shortest text that identifies a double

bool IsDecimalDigit(char c) { return c >= '0' && c <= '9'; }
bool HasDigit(std::string_view text) { return std::ranges::any_of(text, IsDecimalDigit); }

std::string_view TakeDigitRun(std::string_view& text) {
  size_t size = 0;
  while (size < text.size() && IsDecimalDigit(text[size])) ++size;
  const std::string_view digits = text.substr(0, size);
  text.remove_prefix(size);
  return digits;
}

bool TakeAnyOf(std::string_view& text, TextList prefixes) {
  for (const std::string_view prefix : prefixes) {
    if (!text.starts_with(prefix)) continue;
    text.remove_prefix(prefix.size());
    return true;
  }
  return false;
}

bool IsSimilarToAny(std::string_view text, TextList words) {
  return std::ranges::any_of(words, [text](auto word) { return names::AreSimilar(text, word); });
}

// Programs print doubles with more digits than they need, as in 1.000000000000000056e-01.
bool IsKeptByDouble(const NumberText& number, std::string_view text) {
  double value = 0;
  if (!ReadDoubleText(text, value)) return false;
  if (number.whole.size() + number.fraction.size() <= kDoubleDigitsMax) return true;
  std::string digits = StrCat(number.whole, number.fraction);
  digits.erase(digits.find_last_not_of('0') + 1);
  digits.erase(0, digits.find_first_not_of('0'));
  if (digits.size() <= kDoubleDigitsMax) return true;
  std::string printed(digits.size() + 8, '\0');
  std::to_chars(printed.data(), printed.data() + printed.size(), value < 0 ? -value : value,
                std::chars_format::scientific, static_cast<int>(digits.size()) - 1);
  return printed.erase(1, 1).starts_with(digits);
}

bool IsZeroLed(const NumberText& number) {
  return number.whole.size() > 1 && number.whole[0] == '0';
}

FieldKind KindOfNumber(const NumberText& number, std::string_view text) {
  using enum FieldKind;
  if (IsZeroLed(number)) return kZeroLed;
  if (!number.has_point && number.exponent.empty()) {
    int64_t integer = 0;
    uint64_t natural = 0;
    if (ReadIntegerText(text, integer)) return number.is_negative ? kNegative : kNatural;
    if (ReadIntegerText(text, natural)) return kUnsigned;
    return number.whole.size() <= 38 ? kWide : kCode;
  }
  const bool is_bare = !number.has_point && IsDecimalDigit(number.exponent[0]);
  if (!IsKeptByDouble(number, text)) return is_bare ? kCode : kTooPrecise;
  return is_bare ? kBareExponent : kReal;
}

// Removes digits from the front of `text`, with any separator of thousands and any decimal mark.
bool TakeWrittenNumber(std::string_view& text) {
  const size_t first_digits = TakeDigitRun(text).size();
  if (first_digits == 0) return false;
  for (std::string_view rest = text; first_digits <= 3; text = rest) {
    if (!TakeAnyOf(rest, {",", ".", "'", "’", "\u00a0", "\u202f"}) ||
        TakeDigitRun(rest).size() != 3)
      break;
  }
  if (std::string_view rest = text; TakeAnyOf(rest, {",", "."}) && !TakeDigitRun(rest).empty())
    text = rest;
  return true;
}

bool IsDecoratedNumber(std::string_view text) {
  const auto skip_signs = [&text] {
    while (TakeAnyOf(text, {" ", "\t", "\u00a0", "+", "-", "−", "(", ")", "%", "$", "€", "£", "¥"}))
      continue;
  };
  skip_signs();
  if (!TakeWrittenNumber(text)) {
    // The full-width forms of the digits and the point.
    const size_t size = text.size();
    while (TakeAnyOf(text, {"０", "１", "２", "３", "４", "５", "６", "７", "８", "９"}))
      TakeAnyOf(text, {"．", "."});
    if (text.size() == size) return false;
  }
  skip_signs();
  return text.empty();
}

bool IsMeasure(std::string_view text) {
  constexpr size_t kUnitBytesMax = 6;
  TakeAnyOf(text, {"-"});
  if (!TakeWrittenNumber(text) || !TakeAnyOf(text, {" ", "\u00a0"})) return false;
  return text.size() <= kUnitBytesMax && !HasDigit(text);
}

// 31.01.2026, 1/31/26, 2026/01/31 or 31 Jan 2026, which a time of day may follow.
bool IsOtherDate(std::string_view text) {
  const size_t first = TakeDigitRun(text).size();
  if (first == 0 || text.empty() || std::string_view("./- ").find(text[0]) == text.npos)
    return false;
  const size_t end = text.find(text[0], 1);
  if (end == text.npos) return false;
  const std::string_view month = text.substr(1, end - 1);
  const bool has_slashes = text[0] == '/';
  text.remove_prefix(end + 1);
  const size_t last = TakeDigitRun(text).size();
  const bool is_month = month.size() <= 2 ? ParseAs<uint8_t>(month).has_value()
                                          : month.size() <= 9 && !HasDigit(month);
  const bool has_year =
      first == 4 ? last == 1 || last == 2 : first <= 2 && (last == 4 || (last == 2 && has_slashes));
  return is_month && has_year && (text.empty() || text[0] == ' ');
}

FieldKind KindOfText(std::string_view text) {
  using enum FieldKind;
  if (!HasDigit(text) || text.starts_with('#')) {
    const bool is_error = text.starts_with('#') && (text.ends_with('!') || text.ends_with('?'));
    if (is_error || IsSimilarToAny(text, {"", "NA", "N/A", "#N/A", "<NA>", "n.a.", "NaT", "null",
                                          "none", "nil", "\\N", "-", "--", "–", "—", "?", "."}))
      return kMarker;
  }
  if (std::string_view rest = text;
      TakeAnyOf(rest, {"+"}) && TakeDigitRun(rest).size() >= kPhoneDigitsMin && rest.empty())
    return kCode;
  if (IsDecoratedNumber(text)) return kDecorated;
  if (!HasDigit(text)) return kWord;
  if (IsOtherDate(text)) return kOtherDate;
  if (IsMeasure(text)) return kMeasure;
  const size_t space = text.rfind(' ');
  const bool is_word_and_number = space != text.npos && !HasDigit(text.substr(0, space)) &&
                                  IsDecoratedNumber(text.substr(space));
  return is_word_and_number ? kWord : kCode;
}

}  // namespace

std::optional<NumberText> NumberText::Of(std::string_view text) {
  NumberText number;
  number.is_negative = text.starts_with('-');
  text.remove_prefix(number.is_negative ? 1 : 0);
  number.whole = TakeDigitRun(text);
  number.has_point = text.starts_with('.');
  if (number.has_point) number.fraction = TakeDigitRun(text = text.substr(1));
  if (number.whole.empty() && number.fraction.empty()) return std::nullopt;
  if (text.empty()) return number;
  if (!TakeAnyOf(text, {"e", "E"})) return std::nullopt;
  number.exponent = text;
  TakeAnyOf(text, {"+", "-"});
  if (TakeDigitRun(text).empty() || !text.empty()) return std::nullopt;
  return number;
}

std::optional<FieldKind> KindOfTime(std::string_view text) {
  int32_t days = 0;
  int64_t micros = 0;
  if (ReadDateText(text, days)) return FieldKind::kDate;
  if (!ReadTimestampText(text, micros)) return std::nullopt;
  return ReadLocalTimestampText(text, micros) ? FieldKind::kLocalTime : FieldKind::kZonedTime;
}

std::optional<FieldKind> KindOfNanoTime(std::string_view text) {
  if (const std::optional<FieldKind> kind = KindOfTime(text)) return kind;
  reading::Moment moment;
  if (!reading::ReadMoment(text, moment) || !FitsTimestamp(text, 1'000'000'000))
    return std::nullopt;
  return moment.has_zone ? FieldKind::kZonedTime : FieldKind::kLocalTime;
}

bool IsTooPrecise(std::string_view text) {
  if (text.size() <= kDoubleDigitsMax + 1) return false;
  const std::string_view rest = text.substr(std::min(text.find_first_not_of("-0."), text.size()));
  if (rest.size() <= kDoubleDigitsMax + (rest.find('.') != rest.npos ? 1 : 0)) return false;
  const std::optional<NumberText> number = NumberText::Of(text);
  return number && number->has_point && !IsKeptByDouble(*number, text);
}

FieldKind KindOfField(std::string_view field, std::string_view standard) {
  if (field.size() > kValueBytesMax) return FieldKind::kCode;
  if (standard.empty()) return KindOfText(field);
  if (const auto number = NumberText::Of(standard)) return KindOfNumber(*number, standard);
  if (const auto time = KindOfNanoTime(standard)) return *time;
  if (bool truth = false; ReadBoolText(standard, truth)) return FieldKind::kBool;
  if (double real = 0; !HasDigit(standard) && ReadDoubleText(standard, real))
    return FieldKind::kFloatWord;
  return KindOfText(field);
}

bool KeepsField(const Column& column, const ColumnGuess& guess, std::string_view standard) {
  switch (column.kind) {
    case Kind::kBool:
      return !HasDigit(standard);
    case Kind::kDate:
      return KindOfTime(standard) == FieldKind::kDate;
    case Kind::kTimestamp:
      return !HasTimeZone(column) || KindOfNanoTime(standard) == FieldKind::kZonedTime;
    case Kind::kInt:
    case Kind::kUint:
    case Kind::kDecimal:
    case Kind::kFloat:
      break;
    default:
      return true;
  }
  const std::optional<NumberText> number = NumberText::Of(standard);
  if (!number) return column.kind == Kind::kFloat && !HasDigit(standard);  // NaN, or an infinity
  if (IsZeroLed(*number)) return false;
  if (column.kind != Kind::kFloat) return number->exponent.empty();
  const auto decimals = static_cast<int>(number->fraction.size());
  if (guess.decimals > 0 && decimals != guess.decimals && number->is_fraction() &&
      (decimals < guess.decimals || number->fraction.ends_with('0')))
    return false;
  return standard.size() <= kDoubleDigitsMax || IsKeptByDouble(*number, standard);
}

std::string_view JsonOfField(Kind kind, std::string_view field, const CsvSpelling& spelling,
                             std::string& scratch) {
  if (field.empty()) return "null";
  if (bool truth = false; kind == Kind::kBool)
    return HasDigit(field) || !ReadBoolText(field, truth) ? "" : truth ? "true" : "false";
  const std::string_view standard = StandardText(field, spelling, scratch);
  if (kind == Kind::kDate || kind == Kind::kTimestamp) {
    if (standard == field || !KindOfTime(standard)) return "";
    return scratch = StrCat("\"", standard, "\"");
  }
  const std::optional<NumberText> number = NumberText::Of(standard);
  if (!number || IsZeroLed(*number) || (kind != Kind::kFloat && !number->exponent.empty()))
    return "";
  if (!number->whole.empty() && number->has_point != number->fraction.empty()) return standard;
  // JSON needs a digit on each side of the point.
  return scratch = ReplaceAll(std::string(standard), ".", number->whole.empty() ? "0." : ".0");
}

std::string OptionsFor(FieldKind kind, std::string_view field, const CsvSpelling& spelling) {
  if (kind == FieldKind::kMarker && !names::Bare(field).empty()) {
    return StrCat("if it stands for null, add --csv-null ", ShellWord(Printable(field)),
                  "; otherwise ");
  }
  if (kind == FieldKind::kOtherDate) return "if it is a date, add --date-format; otherwise ";
  if (kind != FieldKind::kDecorated && kind != FieldKind::kMeasure) return "";
  const bool may_have_decimal_comma = !spelling.decimal_comma && field.find(',') != field.npos;
  return StrCat(may_have_decimal_comma ? "if it has a decimal comma, add --decimal-comma. " : "",
                may_have_decimal_comma ? "A" : "a",
                " number must have no thousands separators, spaces, units or unusual signs. ",
                "Correct the file, or ");
}

const std::string* FractionSpellings::Add(std::string_view standard) {
  const std::optional<NumberText> number = NumberText::Of(standard);
  if (!number || !number->is_fraction()) return nullptr;
  const std::string shortest(standard.substr(0, standard.find_last_not_of('0') + 1));
  if (const auto same = first_.find(shortest); same != first_.end())
    return same->second != standard ? &same->second : nullptr;
  if (!is_full()) first_.emplace(shortest, standard);
  return nullptr;
}

}  // namespace mr::table
