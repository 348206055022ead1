#include "common/options/condition_types.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "common/base/strings.h"
#include "common/wire/diagnose.h"
#include "common/wire/job_spec.h"

namespace mr::where {
namespace {

using SampledValue = ValueSample::Value;

// In the order of Reading::Form. The letter of a binding type is a capital.
constexpr std::string_view kTypeLetters = "-ntb-NTB";
constexpr size_t kForms = kTypeLetters.size() / 2;

ComparedType TypeOfLetter(char letter) {
  const size_t index = kTypeLetters.find(letter);
  if (index == kTypeLetters.npos) return {};
  return {static_cast<Reading::Form>(index % kForms), index >= kForms};
}

// The forms that the sampled values have. The column has a type if there is exactly one.
std::set<Reading::Form> FormsOf(const ValueSample& sample) {
  std::set<Reading::Form> forms;
  bool has_null_word = false, has_float_word = false, has_json_nan = false;
  for (const SampledValue& value : sample.values) {
    if (value.source == Source::kUntyped && value.text.empty()) continue;
    const Reading reading = Reading::Of(value.standard);
    if (value.source == Source::kJsonScalar && std::isnan(reading.number)) {
      has_json_nan = true;
    } else if (value.source != Source::kJsonScalar && !std::isfinite(reading.number)) {
      has_float_word = true;
    } else if (IsWordForNull(value.text)) {
      has_null_word = true;
    } else {
      forms.insert(FormOfValue(value.source, value.standard, reading));
    }
  }
  // Times and truth values with NA among them are hardly meant as text, but numbers may be codes.
  if (forms.empty() ? has_null_word || has_float_word
                    : has_null_word && forms.contains(Reading::kNumber))
    forms.insert(Reading::kText);
  if (forms.empty() && has_json_nan) forms.insert(Reading::kNumber);
  return sample.recorded ? std::set{*sample.recorded} : forms;
}

// The first value for which `typed` has an answer that `untyped` does not give. Null if none.
const SampledValue* FindDifference(const Condition& typed, const Condition& untyped,
                                   const ValueSample& sample) {
  for (const SampledValue& value : sample.values) {
    const Reading reading = Reading::Of(value.standard);
    if (!value.text.empty() && std::isfinite(reading.number) &&
        FormOfValue(value.source, value.standard, reading) != typed.type.form)
      continue;
    const Result<bool> holds = Holds(typed, value.source, value.text, value.standard);
    if (holds &&
        Holds(untyped, value.source, value.text, value.standard).value_or(!*holds) != *holds)
      return &value;
  }
  return nullptr;
}

// The text with each digit replaced by 0.
std::string LayoutOf(std::string text) {
  std::ranges::replace_if(
      text, [](char c) { return c >= '0' && c <= '9'; }, '0');
  return text;
}

// As text, 2026-01 precedes all days of that month, and 09:00 all seconds of that minute.
bool IsPrefixBound(const Condition& condition, const Literal& literal, const std::string& value) {
  return (condition.comparison == Comparison::kLess ||
          condition.comparison == Comparison::kGreaterOrEqual) &&
         LayoutOf(value).starts_with(LayoutOf(literal.text));
}

// Whether the literal has the layout of the sampled values, so that the comparison of texts is
// expected to agree with the typed one in the rest of the column too.
bool IsSpelledAlike(const Condition& condition, const Literal& literal, Reading::Form form,
                    const ValueSample& sample) {
  const auto layout_of = [&](std::string text) {
    if (!condition.orders()) text.erase(0, text.find_first_not_of("-0123456789"));
    return LayoutOf(std::move(text));
  };
  if (literal.reading.form != form || literal.reading.has_offset) return false;
  const std::string layout = layout_of(literal.text);
  // As text, 2026-01-31 precedes all times of that day.
  const bool may_be_prefix =
      form == Reading::kTime && (condition.comparison == Comparison::kLess ||
                                 condition.comparison == Comparison::kGreaterOrEqual);
  const auto is_alike = [&](const SampledValue& value) {
    return value.source == Source::kJsonScalar ||
           layout_of(may_be_prefix ? value.text.substr(0, layout.size()) : value.text) == layout;
  };
  return condition.orders() ? std::ranges::all_of(sample.values, is_alike)
                            : std::ranges::any_of(sample.values, is_alike);
}

class TypeDecision {
 public:
  TypeDecision(const Condition& condition, const ValueSample& sample, wire::Diagnostics& warnings)
      : condition_(condition), sample_(sample), warnings_(warnings) {}

  Result<ComparedType> Decide() {
    if (std::ranges::count(condition_.values, std::optional(Reading::kText), &Literal::declared) >
        0)
      return ComparedType();
    if (condition_.tests_null() && !sample_.has_null_words) WarnOfWordsForNull();
    const std::set<Reading::Form> forms = FormsOf(sample_);
    if (forms.empty()) return WithoutValues();
    const Reading::Form form = *forms.begin();
    if (forms.size() == 1 && form != Reading::kText) return ForForm(form);
    for (const Reading::Form each : forms) WarnIfComparedAsText(each);
    if (!condition_.tests_null()) WarnOfTimesAsText();
    WarnOfTruthAsText();
    return ComparedType();
  }

 private:
  void Warn(wire::Diagnostic found) {
    warnings_.push_back(InCondition(condition_, std::move(found)));
  }
  bool IsSampled(const Literal& literal) const {
    return std::ranges::count(sample_.values, literal.text, &SampledValue::text) > 0;
  }
  bool NamesSampledValues() const {
    return !condition_.orders() &&
           std::ranges::all_of(condition_.values, [&](const auto& one) { return IsSampled(one); });
  }

  // A type that is not binding only makes the tasks fail where the real type would matter.
  ComparedType WithoutValues() const {
    for (const Reading::Form form : {Reading::kTime, Reading::kBool, Reading::kNumber}) {
      const std::optional<Condition> typed = WithType(condition_, {form});
      if (typed) return typed->is_standard ? ComparedType() : typed->type;
    }
    return {};
  }

  Result<ComparedType> ForForm(Reading::Form form) {
    const std::optional<Condition> typed = WithType(condition_, {form, true});
    if (!typed) return QuotesMeanText(form) ? AsQuotedText(true) : ForMisfit(form);
    const auto has_offset = [](const Literal& literal) { return literal.reading.has_offset; };
    const auto has_zone = [](const auto& value) { return Reading::Of(value.standard).has_zone; };
    const auto names_zone = [](const Literal& literal) { return literal.reading.has_zone; };
    if (!sample_.values.empty() && std::ranges::any_of(typed->typed_values, names_zone) &&
        std::ranges::none_of(sample_.values, has_zone)) {
      if (std::ranges::any_of(typed->typed_values, has_offset))
        return RefuseCondition(condition_, "the column has no time zone. Leave out the offset");
      Warn(wire::Diagnose<"where-as-utc">());
    }
    const SampledValue* const differing = FindDifference(*typed, condition_, sample_);
    const auto is_alike = [&](const Literal& literal) {
      return IsSpelledAlike(condition_, literal, form, sample_);
    };
    const bool is_binding =
        differing != nullptr || !(typed->is_standard || NamesSampledValues() ||
                                  std::ranges::all_of(condition_.values, is_alike));
    if (QuotesMeanText(form)) return AsQuotedText(is_binding);
    if (is_binding && form == Reading::kNumber && !sample_.recorded && !condition_.tests_null() &&
        sample_.may_be_codes) {
      Warn(wire::Diagnose<"where-as-numbers">(
          Printable(Quoted(condition_.values.front().text), 80)));
    }
    return ComparedType{form, is_binding};
  }

  // Unless a type is recorded, digits may be postal codes or versions. Released programs rely on
  // quotes to say so. A decimal comma needs quotes anyway.
  bool QuotesMeanText(Reading::Form form) const {
    const auto asks_for_text = [&](const Literal& literal) {
      return literal.is_quoted &&
             !(condition_.decimal_comma && literal.text.find(',') != std::string::npos);
    };
    return form == Reading::kNumber && !sample_.recorded &&
           std::ranges::any_of(condition_.values, asks_for_text) &&
           std::ranges::count(sample_.values, Source::kUntyped, &SampledValue::source) > 0;
  }
  ComparedType AsQuotedText(bool may_differ) {
    if (may_differ) {
      Warn(wire::Diagnose<"where-quoted-number">());
    }
    return {};
  }

  // Another file of the same kind may have text, and 2026-01 is a bound for ISO dates as text too.
  bool MayMeanText(const Literal& literal, Reading::Form form) const {
    if (literal.declared) return false;
    if (condition_.comparison == Comparison::kNotEqual && IsWordForNull(literal.text)) return true;
    if (sample_.is_of_directories)
      return !sample_.recorded && literal.is_quoted && form != Reading::kTime;
    if (!condition_.orders() || form != Reading::kTime) return true;
    // In CSV, an unquoted number is only ever ordered among numbers.
    if (!literal.is_quoted && literal.reading.form == Reading::kNumber &&
        std::ranges::count(sample_.values, Source::kUntyped, &SampledValue::source) > 0)
      return false;
    const bool begins_with_year = literal.text.substr(0, literal.text.find('-')).size() == 4;
    return begins_with_year;
  }

  // chrom=X and n!=NA are meant for the values that show the column to be text after all.
  Result<ComparedType> ForMisfit(Reading::Form form) {
    for (const Literal& literal : condition_.values) {
      if (ConvertLiteral(condition_, literal, form)) continue;
      if (!condition_.orders() && IsSampled(literal)) continue;
      const auto refusal =
          RefuseLiteral(condition_, literal, form, StrCat("the column has ", PluralOf(form)));
      if (!MayMeanText(literal, form)) return refusal;
      const auto is_bounded = [&](const SampledValue& value) {
        return value.text.empty() || IsPrefixBound(condition_, literal, value.text);
      };
      if (LayoutOf(literal.text) == "0000-00" && std::ranges::all_of(sample_.values, is_bounded))
        continue;
      warnings_.push_back(wire::Diagnose<"where-falls-back-to-text">(refusal.value().text));
    }
    return ComparedType();
  }

  void WarnIfComparedAsText(Reading::Form form) {
    const std::optional<Condition> typed = WithType(condition_, {form, true});
    if (form == Reading::kText || !typed || typed->is_standard || NamesSampledValues()) return;
    const SampledValue* const value = FindDifference(*typed, condition_, sample_);
    if (value == nullptr || value->text.empty()) return;
    Warn(wire::Diagnose<"where-as-text">(Printable(value->text, 80), PluralOf(form),
                                         Printable(typed->typed_values.front().text, 80)));
  }

  void WarnOfWordsForNull() {
    for (const auto& [source, text, standard] : sample_.values) {
      if (source != Source::kUntyped || sample_.recorded || text.empty() || !IsWordForNull(text) ||
          Reading::Of(text).form != Reading::kText)
        continue;
      return Warn(wire::Diagnose<"where-word-for-null">(
          Printable(text), sample_.is_of_directories ? "" : " without --csv-null"));
    }
  }

  void WarnOfTruthAsText() {
    const auto is_truth = [](const Literal& literal) {
      return !literal.is_quoted && literal.reading.form == Reading::kBool;
    };
    if (std::ranges::none_of(condition_.values, is_truth)) return;
    for (const auto& [source, text, standard] : sample_.values) {
      if (Reading::Of(text).form == Reading::kBool ||
          !ConvertLiteral(condition_, {text}, Reading::kBool))
        continue;
      return Warn(wire::Diagnose<"where-truth-as-text">(Printable(text)));
    }
  }

  // Warns of values such as 31.01.2026 and 9:30, whose text has another order or other spellings.
  void WarnOfTimesAsText() {
    const auto is_time_of_day = [&](const std::string& text) {
      return ConvertLiteral(condition_, {"1970-01-01T" + text}, Reading::kTime).has_value();
    };
    const auto is_separator = [](char c) { return c == '.' || c == '/' || c == '-' || c == ' '; };
    for (const Literal& literal : condition_.values) {
      const bool has_time_of_day = is_time_of_day(literal.text);
      const bool has_date = literal.reading.form == Reading::kTime;
      const std::string layout = LayoutOf(literal.text);
      if (layout.find('0') == layout.npos) continue;
      for (const auto& [source, text, standard] : sample_.values) {
        if (has_time_of_day && text.size() != literal.text.size() && is_time_of_day(text) &&
            !IsPrefixBound(condition_, literal, text))
          return Warn(wire::Diagnose<"where-time-of-day">(Printable(text, 80)));
        if (text.find_first_of("0123456789") == text.npos) continue;
        // Dates such as 2026/01/31 are in order as text.
        if (layout.starts_with("0000/00/00") && LayoutOf(text) == layout) continue;
        const bool may_be_date =
            has_date || (condition_.orders() && std::ranges::count_if(text, is_separator) >= 2);
        if (may_be_date && Reading::Of(standard).form != Reading::kTime)
          return Warn(wire::Diagnose<"where-date-as-text">(Printable(text, 80)));
      }
    }
  }

  const Condition& condition_;
  const ValueSample& sample_;
  wire::Diagnostics& warnings_;
};

}  // namespace

wire::Diagnostic InCondition(const Condition& condition, wire::Diagnostic diagnostic) {
  diagnostic.text = RefuseCondition(condition, diagnostic.text).value().text;
  return diagnostic;
}

Result<ComparedType> DecideType(const Condition& condition, const ValueSample& sample,
                                wire::Diagnostics& warnings) {
  return TypeDecision(condition, sample, warnings).Decide();
}

char LetterOf(ComparedType type) {
  return kTypeLetters[type.form + (type.is_binding ? kForms : 0)];
}

void MergeTypes(const TypesByTag& from, TypesByTag& to) {
  for (const auto& [tag, letters] : from) {
    std::string& merged = to[tag];
    merged.resize(std::max(merged.size(), letters.size()), LetterOf({}));
    for (size_t i = 0; i < letters.size(); ++i) {
      if (kTypeLetters.find(letters[i]) > kTypeLetters.find(merged[i])) merged[i] = letters[i];
    }
  }
}

Result<std::vector<Condition>> ConditionsOf(const wire::JobConfig& config,
                                            const std::optional<std::string>& tag) {
  MR_ASSIGN_OR_RETURN(std::vector<Condition> conditions, ParseConditions(config.reading.where));
  const TypesByTag& types = config.plan.condition_types;
  const std::string letters = tag && types.contains(*tag) ? types.at(*tag) : "";
  for (size_t i = 0; i < conditions.size(); ++i) {
    Condition& condition = conditions[i];
    condition.decimal_comma = config.reading.decimal_comma;
    condition.date_format = config.reading.date_format;
    for (Literal& literal : condition.values) {
      if (literal.declared != Reading::kTime) continue;
      const std::optional<Literal> time = ConvertLiteral(condition, literal, Reading::kTime);
      if (!time) return RefuseCondition(condition, "write a valid date, as in DATE '2026-01-31'");
      literal = {time->text, false, time->reading, Reading::kTime};
    }
    if (i < letters.size())
      condition = WithType(condition, TypeOfLetter(letters[i])).value_or(condition);
  }
  return conditions;
}

bool DiffersInOlderReleases(const wire::JobConfig& config) {
  const auto conditions = ParseConditions(config.reading.where);
  if (!conditions || conditions->empty()) return false;
  for (const auto& [tag, letters] : config.plan.condition_types) {
    if (std::ranges::any_of(letters, &ComparedType::is_binding, TypeOfLetter)) return true;
  }
  return std::ranges::any_of(*conditions, &Condition::is_extended);
}

}  // namespace mr::where
