#include "common/options/conditions.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <mr/column_names.hpp>
#include <mr/read_time.hpp>
#include <utility>

#include "common/base/strings.h"

namespace mr::where {
namespace {

constexpr std::string_view kComparisonCharacters = "=!<>";
// Longer operators come first, so that "<=" is not parsed as "<".
constexpr std::pair<std::string_view, Comparison> kComparisons[] = {
    {"!=", Comparison::kNotEqual},
    {"<=", Comparison::kLessOrEqual},
    {">=", Comparison::kGreaterOrEqual},
    {"=", Comparison::kEqual},
    {"<", Comparison::kLess},
    {">", Comparison::kGreater}};

// ---- parsing

// Removes a name or a value from the front of `rest`, up to any character in `ends`. Returns
// nullopt if a quote is not closed, or if more text follows the closing quote.
std::optional<Literal> TakeWord(std::string_view& rest, std::string_view ends) {
  rest = Trim(rest);
  Literal word{"", rest.starts_with('\'') || rest.starts_with('"')};
  if (!word.is_quoted) {
    const size_t end = std::min(rest.find_first_of(ends), rest.size());
    word.text = Trim(rest.substr(0, end));
    rest.remove_prefix(end);
    return word;
  }
  const char quote = rest.front();
  while (rest.starts_with(quote)) {
    const size_t close = rest.find(quote, 1);
    if (close == std::string_view::npos) return std::nullopt;
    word.text += rest.substr(1, close - 1);
    rest.remove_prefix(close + 1);
    if (rest.starts_with(quote)) word.text += quote;
  }
  rest = Trim(rest);
  if (!rest.empty() && ends.find(rest.front()) == std::string_view::npos) return std::nullopt;
  return word;
}

// Taken as a value, "1 and b=2" would silently select nothing.
bool LooksLikeExpression(std::string_view value) {
  const size_t comparison = value.find_first_of("=<>");
  if (comparison == std::string_view::npos) return false;
  const std::string before = Lowercase(value.substr(0, comparison));
  const auto has = [&before](std::string_view word) { return before.find(word) != before.npos; };
  return comparison == 0 || has(" and ") || has(" or ") || has("&&") || has("||");
}

Result<Condition> ParseCondition(const std::string& text) {
  constexpr std::string_view kForm =
      "write a column, one of = != < <= > >=, and a value, as in 'day>=2026-01-01' or lang=en,fr. "
      "Repeat --where for each further condition";
  Condition condition{text, "", Comparison::kEqual, {}};
  std::string_view rest = text;
  const std::optional<Literal> column = TakeWord(rest, kComparisonCharacters);
  const auto* const comparison = std::ranges::find_if(
      kComparisons, [rest](const auto& each) { return rest.starts_with(each.first); });
  if (!column || column->text.empty() || comparison == std::end(kComparisons))
    return RefuseCondition(condition, kForm);
  condition.column = column->text;
  condition.comparison = comparison->second;
  for (size_t taken = comparison->first.size(); !rest.empty(); taken = 1) {
    rest.remove_prefix(taken);
    std::optional<Literal> value = TakeWord(rest, ",");
    // `rest` follows the closing quote: "and b > 5" of "a = 'x' and b > 5".
    if (!value && LooksLikeExpression(StrCat(" ", rest))) return RefuseCondition(condition, kForm);
    if (!value) {
      return RefuseCondition(condition,
                             "quotes must enclose a whole value. Inside them, write a quote twice");
    }
    // An empty value probably comes from an unset shell variable.
    if (!value->is_quoted &&
        (LooksLikeExpression(value->text) || (value->text.empty() && condition.orders())))
      return RefuseCondition(condition, kForm);
    value->reading = Reading::Of(value->text);
    condition.values.push_back(std::move(*value));
  }
  if (!condition.orders() || condition.values.size() == 1) return condition;
  return RefuseCondition(condition, "only = and != take a list. Put a value with commas in quotes");
}

// ---- comparing

// `order` is the three-way comparison of a value with the literal: negative if the value is less.
bool OrderSatisfies(Comparison comparison, int order) {
  switch (comparison) {
    case Comparison::kEqual:
      return order == 0;
    case Comparison::kNotEqual:
      return order != 0;
    case Comparison::kLess:
      return order < 0;
    case Comparison::kLessOrEqual:
      return order <= 0;
    case Comparison::kGreater:
      return order > 0;
    case Comparison::kGreaterOrEqual:
      break;
  }
  return order >= 0;
}

int OrderOfKeys(__int128_t a, __int128_t b) { return a < b ? -1 : a > b ? 1 : 0; }

// Orders two numbers that are equal as doubles. Long integer IDs may differ beyond that precision.
int OrderOfIntegers(std::string_view a, std::string_view b) {
  const auto read = [](std::string_view text, __int128_t& value) {
    return reading::ReadDecimal(text, reading::kDecimalDigitsMax, 0, value) == reading::Fit::kFits;
  };
  __int128_t first = 0, second = 0;
  return read(a, first) && read(b, second) ? OrderOfKeys(first, second) : 0;
}

bool HasLeadingZero(std::string_view number) {
  return number.size() > 1 && number[0] == '0' && reading::IsDigit(number[1]);
}

// 2 or 2.0, but not 02, 2.10 or 2e0, which may be a code or a version.
bool IsPlainInteger(std::string_view number) {
  reading::Cursor in(number);
  in.Take('-');
  if (HasLeadingZero(in.TakeDigits())) return false;
  return in.done() || (in.Take('.') && in.rest().find_first_not_of('0') == std::string_view::npos);
}

struct ComparedValue {
  Source source;
  std::string_view text;
  std::string_view standard;
  Reading reading;
};

Result<int> OrderOf(const Condition& condition, const ComparedValue& value,
                    const Literal& literal) {
  const auto refuse = [&](std::string_view why) {
    return RefuseCondition(
        condition, StrCat("the value '", Printable(value.text, 80), "' ", why,
                          value.source == Source::kJsonScalar
                              ? ""
                              : StrCat(". To compare text, put quotes inside the condition: ",
                                       Printable(Quoted(literal.text), 80))));
  };
  const Reading::Form form = literal.reading.form;
  const int as_text = value.text.compare(literal.text);
  const bool is_string = value.source == Source::kJsonString;
  if (value.source != Source::kJsonScalar && (literal.is_quoted || form == Reading::kText))
    return as_text;
  if (value.reading.form != form) {
    const bool is_bool =
        value.source == Source::kJsonScalar && value.reading.form == Reading::kBool;
    if (is_string || (!condition.orders() && !is_bool)) return as_text;
    return refuse(StrCat("cannot be compared with '", Printable(literal.text, 80), "'"));
  }
  if (literal.reading.has_offset && !value.reading.has_zone) return refuse("has no time zone");
  int order = OrderOfKeys(value.reading.key, literal.reading.key);
  if (form != Reading::kNumber) return is_string && form == Reading::kBool ? as_text : order;
  if (order == 0) order = OrderOfIntegers(value.standard, literal.text);
  if (is_string) {
    const Comparison comparison = condition.comparison;
    if (!condition.orders() ||
        OrderSatisfies(comparison, order) == OrderSatisfies(comparison, as_text))
      return as_text;
    return refuse("is a string, and compares differently as text and as a number");
  }
  if (order != 0 || condition.orders() || value.source == Source::kJsonScalar ||
      value.standard == literal.text ||
      (IsPlainInteger(value.standard) && IsPlainInteger(literal.text)))
    return order;
  if (HasLeadingZero(literal.text)) return as_text;
  return refuse("is the same number in another spelling. If it should match, spell it that way");
}

}  // namespace

Reading Reading::Of(std::string_view text) {
  constexpr int64_t kNanosPerSecond = 1'000'000'000;
  Reading result;
  reading::Moment moment;
  const reading::Fit fit = reading::ReadReal(text, result.number);
  if (fit == reading::Fit::kFits || fit == reading::Fit::kTooPrecise) {
    result.form = kNumber;
    result.key = KeyOfDouble(result.number);
  } else if (reading::ReadMoment(text, moment)) {
    __int128_t nanos = moment.micros * 1000;
    if (moment.is_finer_than_micros) {
      const std::string_view rest = text.substr(text.find('.'));
      const std::string_view fraction = rest.substr(0, rest.find_first_not_of(".0123456789"));
      if (reading::ReadDecimal(fraction, 9, 9, nanos) != reading::Fit::kFits) return result;
    }
    const __int128_t seconds = moment.days * calendar::kSecondsPerDay + moment.seconds;
    return {kTime,
            0,
            seconds * kNanosPerSecond + nanos,
            moment.has_time,
            moment.has_zone,
            moment.has_offset};
  } else if (reading::EqualsIgnoringCase(text, "true") ||
             reading::EqualsIgnoringCase(text, "false")) {
    result.form = kBool;
    result.key = reading::EqualsIgnoringCase(text, "true") ? 1 : 0;
  }
  return result;
}

__int128_t KeyOfDouble(double value) {
  if (std::isnan(value)) return std::numeric_limits<int64_t>::max();
  const auto magnitude = std::bit_cast<int64_t>(std::fabs(value));
  return value < 0 ? -magnitude : magnitude;
}

Result<std::vector<Condition>> ParseConditions(std::span<const std::string> texts) {
  std::vector<Condition> conditions;
  for (const std::string& text : texts) {
    MR_ASSIGN_OR_RETURN(conditions.emplace_back(), ParseCondition(text));
  }
  return conditions;
}

std::string Quoted(std::string_view text) { return StrCat("'", ReplaceAll(text, "'", "''"), "'"); }

tl::unexpected<Error> RefuseCondition(const Condition& condition, std::string_view why) {
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("--where ", ShellWord(Printable(condition.text)), ": ", why));
}

Result<bool> Holds(const Condition& condition, Source source, std::string_view text,
                   std::string_view standard) {
  const auto is_text = [](const Literal& literal) {
    return literal.is_quoted || literal.reading.form == Reading::kText;
  };
  const bool compares_text =
      source != Source::kJsonScalar && std::ranges::all_of(condition.values, is_text);
  const ComparedValue value{source, text, standard,
                            compares_text ? Reading() : Reading::Of(standard)};
  if (condition.orders()) {
    // A CSV writer that quotes all fields writes a null number or time as "".
    if (source == Source::kUntyped && text.empty() && !compares_text) return false;
    MR_ASSIGN_OR_RETURN(const int order, OrderOf(condition, value, condition.values.front()));
    return OrderSatisfies(condition.comparison, order);
  }
  MR_ASSIGN_OR_RETURN(const bool differs, AllHold(condition.values.size(), [&](size_t i) {
                        return OrderOf(condition, value, condition.values[i]).map([](int order) {
                          return order != 0;
                        });
                      }));
  return differs == (condition.comparison == Comparison::kNotEqual);
}

const wire::PartitionValue* FindPartitionValue(std::span<const wire::PartitionValue> partition,
                                               std::string_view column) {
  for (const wire::PartitionValue& each : partition) {
    if (names::AreSimilar(each.name, column)) return &each;
  }
  return nullptr;
}

Result<bool> HoldsForPartition(const Condition& condition,
                               std::span<const wire::PartitionValue> partition) {
  const wire::PartitionValue* const given = FindPartitionValue(partition, condition.column);
  if (given == nullptr || !given->value) return false;
  return Holds(condition, Source::kUntyped, *given->value, *given->value);
}

bool RulesOut(std::span<const Condition> conditions, std::string_view partition) {
  const std::vector<wire::PartitionValue> values = wire::ParsePartitionPath(partition);
  return std::ranges::any_of(conditions, [&](const Condition& condition) {
    // The reader of a file reports a value that cannot be compared.
    return FindPartitionValue(values, condition.column) != nullptr &&
           !HoldsForPartition(condition, values).value_or(true);
  });
}

}  // namespace mr::where
