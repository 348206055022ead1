#include "worker/table/text/csv_sample.h"

#include <algorithm>
#include <mr/csv_row.hpp>
#include <mr/detail/column_names.hpp>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/wire/diagnose.h"
#include "worker/table/text/csv_head.h"
#include "worker/table/text/text_values.h"

namespace mr::table {
namespace {

// With this many words and codes and nothing else, a column is text whatever follows.
constexpr uint64_t kCertainTextFields = 200;
constexpr size_t kWholePartsMax = 1000;
// After this many numbers, a single field such as "Total(3)" or "12a" may be a stray one.
constexpr uint64_t kNumbersBeforeStrayMin = 2;

constexpr std::initializer_list<FieldKind> kNumberKinds = {
    FieldKind::kReal, FieldKind::kNatural,      FieldKind::kNegative,  FieldKind::kUnsigned,
    FieldKind::kWide, FieldKind::kBareExponent, FieldKind::kTooPrecise};
constexpr std::initializer_list<FieldKind> kTimeKinds = {FieldKind::kZonedTime,
                                                         FieldKind::kLocalTime, FieldKind::kDate};

// Only a column's name can distinguish versions such as 3.10 and 3.11 from prices.
bool NameSuggestsVersions(std::string_view column) {
  const std::string name = names::Folded(column);
  return std::ranges::any_of(std::array{"version", "release", "section", "code"},
                             [&name](const char* word) { return name.ends_with(word); });
}

}  // namespace

void CsvColumnSample::Fractions::Add(std::string_view field, std::string_view fraction,
                                     SamplePlace place) {
  if (fraction.size() < shortest_decimals) {
    shortest = {std::string(field), place};
    shortest_decimals = fraction.size();
  }
  if (fraction.ends_with('0') && fraction.size() > padded_decimals) {
    padded = {std::string(field), place};
    padded_decimals = fraction.size();
  }
}

void CsvColumnSample::Add(std::string_view field, std::string_view standard, SamplePlace place) {
  using enum FieldKind;
  if (total_ >= kCertainTextFields && HasOnly({kWord, kZeroLed, kCode})) return;
  const FieldKind kind = KindOfField(field, standard);
  const auto index = static_cast<size_t>(kind);
  if (kind == kCode && counts_[index] == 0) fields_before_code_ = total_;
  ++total_;
  if (counts_[index]++ == 0) examples_[index] = {std::string(field), place};
  if (std::ranges::count(kNumberKinds, kind) > 0) {
    if (const auto number = NumberText::Of(standard)) AddNumber(*number, field, standard, place);
  }
  if (std::ranges::count(kTimeKinds, kind) == 0) return;
  if (nano_time_.field.empty() && !FitsTimestamp(standard, 1'000'000))
    nano_time_ = {std::string(field), place};
  if (far_time_.field.empty() && !FitsTimestamp(standard, 1'000'000'000))
    far_time_ = {std::string(field), place};
}

void CsvColumnSample::AddNumber(const NumberText& number, std::string_view field,
                                std::string_view standard, SamplePlace place) {
  may_be_thousands_ &= number.whole.size() <= 3 && field == standard &&
                       (!number.has_point || (number.fraction.size() == 3 && number.whole != "0"));
  if (double real = 0;
      number.whole.size() > 15 && inexact_.field.empty() && !ReadDoubleText(standard, real))
    inexact_ = {std::string(field), place};
  if (!number.is_fraction()) return;
  fractions_.Add(field, number.fraction, place);
  auto same = by_whole_part_.find(number.whole);
  if (same == by_whole_part_.end() && by_whole_part_.size() < kWholePartsMax)
    same = by_whole_part_.emplace(number.whole, Fractions()).first;
  if (same != by_whole_part_.end()) same->second.Add(field, number.fraction, place);
  if (const std::string* other = merged_with_.empty() ? spellings_.Add(standard) : nullptr) {
    merged_ = {std::string(field), place};
    merged_with_ = *other;
  }
}

uint64_t CsvColumnSample::Count(Kinds kinds) const {
  uint64_t count = 0;
  for (const FieldKind kind : kinds) count += counts_[static_cast<size_t>(kind)];
  return count;
}

FieldKind CsvColumnSample::FirstOf(Kinds kinds) const {
  DCHECK_GT(Count(kinds), 0u);
  return *std::ranges::find_if(kinds, [this](FieldKind kind) { return Count({kind}) > 0; });
}

std::string CsvColumnSample::Subject(const Context& context, const Example& example) {
  return StrCat(context.place(example.place), ", column '", Printable(context.name, 100), "': '",
                Printable(example.field, 80), "' ");
}

CsvVerdict CsvColumnSample::Judge(const Context& context) const {
  using enum FieldKind;
  if (HasOnly({kMarker, kFloatWord})) return {.format = "n", .guess = {.is_unseen = true}};
  if (HasOnly({kBool})) return {"b"};
  if (HasOnly({kNatural, kNegative})) return {"l"};
  if (HasOnly({kNatural, kUnsigned})) return {"L"};
  if (HasOnly({kNatural, kNegative, kUnsigned, kWide})) return {"d:38,0"};
  if (Count(kNumberKinds) + Count({kFloatWord}) == total_) return JudgeReals(context);
  if (HasOnly({kDate})) return {"tdD"};
  if (!HasOnly({kDate, kLocalTime}) && !HasOnly({kZonedTime})) return JudgeText(context);
  if (nano_time_.field.empty() || far_time_.field.empty()) return {TimestampFormat()};
  return {.format = "u",
          .doubt = CsvVerdict::Doubt::kStrong,
          .why = StrCat(Subject(context, nano_time_), "has nanoseconds, with which no type holds '",
                        far_time_.field, "' too; ", HowToDeclare(context.name, "str"))};
}

std::string CsvColumnSample::TimestampFormat() const {
  const bool is_local = Count(kTimeKinds) > 0 && Count({FieldKind::kZonedTime}) == 0;
  return StrCat(nano_time_.field.empty() ? "tsu:" : "tsn:", is_local ? "" : "UTC");
}

CsvVerdict CsvColumnSample::JudgeReals(const Context& context) const {
  using enum FieldKind;
  CsvVerdict verdict{.format = "g", .warning = &wire::kDiagnostic<"column-may-be-codes">};
  const auto doubt = [&](const Example& example, std::string_view why, std::string_view other) {
    verdict.doubt = CsvVerdict::Doubt::kAmbiguous;
    verdict.why = StrCat(Subject(context, example), why, "; ", HowToDeclare(context.name, "str"),
                         ", or as ", other);
    return verdict;
  };
  constexpr std::string_view kLoses = "has digits that a float would lose";
  if (!inexact_.field.empty()) {
    doubt(inexact_, kLoses, "decimal.Decimal");
    verdict.doubt = CsvVerdict::Doubt::kChanging;
    return verdict;
  }
  if (Count({kTooPrecise}) > 0) {
    verdict.warning = &wire::kDiagnostic<"column-loses-digits">;
    return doubt(ExampleOf(kTooPrecise), kLoses, "decimal.Decimal");
  }
  if (Count({kReal}) == 0 && Count({kBareExponent}) > 0)
    return doubt(ExampleOf(kBareExponent), "may be a number or a code", "float");
  if (may_be_thousands_ && context.layout.separator == ';' && Count({kReal}) > 0 &&
      Count({kNatural}) > 0) {
    verdict.warning = &wire::kDiagnostic<"column-may-have-thousands">;
    return doubt(ExampleOf(kReal), "may have a decimal point or a thousands separator", "float");
  }

  // As versions, 3.10 and 3.1 differ, and 3.10 follows 3.9. For 12.50 and 3.1, both readings agree.
  // But tasks can keep unseen fields apart only if the column has one way to spell a fraction.
  const auto disputed = std::ranges::find_if(
      by_whole_part_, [](const auto& entry) { return entry.second.has_two_spellings(); });
  const Fractions& shown = disputed != by_whole_part_.end() ? disputed->second : fractions_;
  if (disputed != by_whole_part_.end() || (shown.has_two_spellings() && !context.is_everything)) {
    if (!merged_with_.empty()) {
      verdict.warning = &wire::kDiagnostic<"column-merges-spellings">;
      return doubt(merged_, StrCat("is the same number as '", merged_with_, "'"), "float");
    }
    return doubt(shown.padded,
                 StrCat("may be a number or a version, because the column also has '",
                        shown.shortest.field, "'"),
                 "float");
  }
  if (shown.padded_decimals == 0) return verdict;
  if (NameSuggestsVersions(context.name))
    return doubt(shown.padded, "would lose its last zero as a number", "float");
  verdict.guess.decimals = shown.has_two_spellings() ? 0 : static_cast<int>(shown.padded_decimals);
  return verdict;
}

CsvVerdict CsvColumnSample::JudgeText(const Context& context) const {
  using enum FieldKind;
  using enum CsvVerdict::Doubt;
  const auto doubt = [&](CsvVerdict::Doubt degree, FieldKind odd, std::string_view why) {
    const Example& example = ExampleOf(odd);
    return CsvVerdict{.format = "u",
                      .doubt = degree,
                      .why = StrCat(Subject(context, example), why, "; ",
                                    OptionsFor(odd, example.field, context.layout.spelling),
                                    HowToDeclare(context.name, "str"))};
  };
  const auto but = [&](std::string_view what, FieldKind usual) {
    return StrCat("is not ", what, ", but '", ExampleOf(usual).field, "' in the same column is");
  };
  const uint64_t numbers = Count(kNumberKinds), times = Count(kTimeKinds);
  const uint64_t words = Count({kWord, kMeasure}), codes = Count({kZeroLed, kCode});
  const uint64_t missing = Count({kMarker, kFloatWord});

  if (numbers + Count({kDecorated}) > words + codes) {
    // Codes may look like integers, as house numbers do. But one late field deserves a warning.
    const bool is_stray = numbers + 1 == total_ && fields_before_code_ >= kNumbersBeforeStrayMin;
    if (codes > 0 && Count({kReal}) == 0 && !is_stray) return {"u"};
    const FieldKind odd = FirstOf({kCode, kZeroLed, kWord, kMeasure, kDecorated, kMarker, kBool,
                                   kOtherDate, kDate, kLocalTime, kZonedTime});
    // A word that occurs once per file is a unit, a title or a typo. More frequent words may be
    // valid values, as X and Y are among chromosomes.
    const bool is_strong = codes == 0 && (words <= context.files || Count({kReal}) > 0);
    return doubt(is_strong ? kStrong : kSlight, odd,
                 numbers > 0 ? but("a number", FirstOf(kNumberKinds)) : "is not a plain number");
  }
  if (Count({kBool}) + missing == total_)
    return doubt(kStrong, FirstOf({kMarker, kFloatWord}), but("true or false", kBool));
  if (times == total_) {
    return doubt(kStrong, FirstOf({kLocalTime, kDate}), but("a time with a zone", kZonedTime));
  }
  if (times > words + codes) {
    const FieldKind odd = FirstOf({kCode, kZeroLed, kWord, kMeasure, kOtherDate, kMarker,
                                   kFloatWord, kBool, kDecorated, kNatural, kNegative, kUnsigned,
                                   kWide, kReal, kBareExponent, kTooPrecise});
    return doubt(words + codes == 0 ? kStrong : kSlight, odd,
                 but("a date or time in ISO 8601", FirstOf(kTimeKinds)));
  }
  if (Count({kOtherDate}) + missing == total_)
    return doubt(kSlight, kOtherDate, "is not a date such as 2026-01-31");
  if (Count({kMeasure}) + numbers + missing == total_)
    return doubt(kSlight, kMeasure, "is not a plain number");
  return {"u"};
}

void SampleCsvFields(std::span<const mr_bytes> lines, const CsvLayout& layout, size_t file,
                     std::span<CsvColumnSample* const> columns) {
  CsvRow row;
  if (!ReadCsvHead(layout, "", row)) return;
  std::string scratch;
  for (size_t number = 0; number < lines.size(); ++number) {
    const std::string_view line = mr::detail::ToView(lines[number]);
    if (!TryParseRow(line, row) || row.size() < columns.size()) continue;
    for (size_t i = 0; i < columns.size(); ++i) {
      if (columns[i] == nullptr) continue;
      const std::string_view field = row[i];
      if (field.empty() || IsNullField(line, field, layout.spelling)) {
        columns[i]->AddNull();
      } else {
        columns[i]->Add(field, StandardText(field, layout.spelling, scratch), {file, number});
      }
    }
  }
}

}  // namespace mr::table
