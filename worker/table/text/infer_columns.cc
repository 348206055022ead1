// Finds the columns of a text file from the kinds of values in a sample of its rows.
#include <algorithm>
#include <functional>
#include <map>
#include <mr/csv_row.hpp>
#include <mr/json_document.hpp>
#include <optional>
#include <utility>

#include "common/base/strings.h"
#include "worker/table/convert.h"
#include "worker/table/text/csv_head.h"
#include "worker/table/text/text_columns.h"
#include "worker/table/text/text_values.h"

namespace mr::table {
namespace {

using mr::detail::JsonDocument;

constexpr int kInferredDepthMax = 48;
// The names in a nested object with more members than this are probably data, so it is a map.
constexpr size_t kInferredMembersMax = 200;

// The kinds of values, as bits.
constexpr uint32_t kSawBool = 1 << 0;
constexpr uint32_t kSawNatural = 1 << 1;   // fits int64 and uint64
constexpr uint32_t kSawNegative = 1 << 2;  // fits int64
constexpr uint32_t kSawUnsigned = 1 << 3;  // fits only uint64
constexpr uint32_t kSawWide = 1 << 4;      // an integer that fits only a decimal
constexpr uint32_t kSawReal = 1 << 5;
constexpr uint32_t kSawZeroLed = 1 << 6;    // 007 in CSV, which is probably a code
constexpr uint32_t kSawFloatWord = 1 << 7;  // NaN or an infinity as text
constexpr uint32_t kSawDate = 1 << 8;
constexpr uint32_t kSawTimestamp = 1 << 9;
constexpr uint32_t kSawText = 1 << 10;  // any other
constexpr uint32_t kSawArray = 1 << 11;
constexpr uint32_t kSawObject = 1 << 12;
constexpr uint32_t kSawTooDeep = 1 << 13;
constexpr uint32_t kSawIntegers = kSawNatural | kSawNegative | kSawUnsigned | kSawWide;
constexpr uint32_t kSawNumbers = kSawIntegers | kSawReal;
constexpr uint32_t kSawStrings = kSawFloatWord | kSawDate | kSawTimestamp | kSawText;

// What the sample has in one column, or in a part of one.
struct SampledColumn {
  SampledColumn& Member(std::string_view member_name) {
    auto found = places.find(member_name);
    if (found == places.end()) {
      found = places.emplace(member_name, members.size()).first;
      members.emplace_back().name = member_name;
    }
    return members[found->second];
  }
  SampledColumn& Item() { return item.empty() ? item.emplace_back() : item[0]; }
  void Saw(uint32_t kind, std::string_view text) {
    if (kinds == 0) example = text.substr(0, 200);
    kinds |= kind;
  }

  std::string name;
  uint32_t kinds = 0;
  bool has_null = false;
  bool has_nan = false;  // without quotes in JSON: a float, or Python's missing value
  std::string example;   // its first value
  size_t objects = 0;
  size_t parents = 0;      // the objects that have this member
  size_t last_parent = 0;  // the number of the last one, from 1
  std::vector<SampledColumn> members;
  std::map<std::string, size_t, std::less<>> places;  // in `members`
  std::vector<SampledColumn> item;                    // none or one
};

// 0 if `text` is no number.
uint32_t KindOfNumberText(std::string_view text) {
  int64_t integer = 0;
  uint64_t natural = 0;
  double real = 0;
  if (ReadIntegerText(text, integer)) return text[0] == '-' ? kSawNegative : kSawNatural;
  if (ReadIntegerText(text, natural)) return kSawUnsigned;
  if (!ReadDoubleText(text, real)) return 0;
  const std::string_view digits = text.substr(text[0] == '-' ? 1 : 0);
  const bool is_whole = digits.find_first_not_of("0123456789") == digits.npos;
  return is_whole && digits.size() <= 38 ? kSawWide : kSawReal;
}

uint32_t KindOfString(std::string_view text) {
  int32_t days = 0;
  int64_t micros = 0;
  if (text == "NaN" || text == "Infinity" || text == "-Infinity") return kSawFloatWord;
  if (ReadDateText(text, days)) return kSawDate;
  return ReadTimestampText(text, micros) ? kSawTimestamp : kSawText;
}

uint32_t KindOfCsvField(std::string_view text) {
  const uint32_t number = KindOfNumberText(text);
  bool truth = false;
  if (number == 0) return ReadBoolText(text, truth) ? kSawBool : KindOfString(text);
  const std::string_view digits = text.substr(text[0] == '-' ? 1 : 0);
  if (digits[0] > '9') return kSawFloatWord;
  const bool is_zero_led =
      digits.size() > 1 && digits[0] == '0' && ParseAs<int>(digits.substr(1, 1));
  return is_zero_led ? kSawZeroLed : number;
}

Result<SampledColumn> SampleCsv(std::span<const mr_bytes> lines, const CsvLayout& layout,
                                std::string_view path) {
  CsvRow row;
  MR_ASSIGN_OR_RETURN(const std::vector<std::string> names, ReadCsvHead(layout, path, row));
  const size_t required = RequiredCsvFields(names);
  SampledColumn table;
  table.kinds = kSawObject;
  for (size_t i = 0; i < required; ++i) table.members.emplace_back().name = names[i];
  for (const mr_bytes& line : lines) {
    try {
      row.parse(mr::detail::ToView(line));
    } catch (const mr::BadRecord&) {
      continue;
    }
    for (size_t i = 0; i < required && row.size() >= required; ++i) {
      if (row[i].empty()) {
        table.members[i].has_null = true;
      } else {
        table.members[i].Saw(KindOfCsvField(row[i]), row[i]);
      }
    }
  }
  return table;
}

// Throws BadRecord if a nested value is malformed.
void EnterAllJson(JsonDocument& document, JsonDocument::Children values, int depth) {
  for (size_t i = values.first; i < values.first + values.count && depth < kInferredDepthMax; ++i) {
    const char first = document[i].raw[0];
    if (first == '{' || first == '[') EnterAllJson(document, document.ChildrenOf(i), depth + 1);
  }
}

void SampleJsonValue(JsonDocument& document, size_t entry, int depth, SampledColumn& column);

void SampleJsonObject(JsonDocument& document, JsonDocument::Children object, int depth,
                      SampledColumn& column) {
  column.kinds |= kSawObject;
  const size_t number = ++column.objects;
  for (size_t i = object.first; i < object.first + object.count; ++i) {
    SampledColumn& member = column.Member(document[i].name);
    if (std::exchange(member.last_parent, number) != number) ++member.parents;
    SampleJsonValue(document, i, depth, member);
  }
}

void SampleJsonValue(JsonDocument& document, size_t entry, int depth, SampledColumn& column) {
  const char first = document[entry].raw[0];
  if ((first == '{' || first == '[') && depth == kInferredDepthMax) {
    column.kinds |= kSawTooDeep;
  } else if (first == '{') {
    SampleJsonObject(document, document.ChildrenOf(entry), depth + 1, column);
  } else if (first == '[') {
    column.kinds |= kSawArray;
    SampledColumn& item = column.Item();
    const JsonDocument::Children items = document.ChildrenOf(entry);
    for (size_t i = items.first; i < items.first + items.count; ++i)
      SampleJsonValue(document, i, depth + 1, item);
  } else if (first == 'n' || first == 'N') {
    (first == 'n' ? column.has_null : column.has_nan) = true;
  } else {
    const std::string_view text = document.Text(entry);
    const uint32_t kind = first == '"'                   ? KindOfString(text)
                          : first == 't' || first == 'f' ? kSawBool
                                                         : KindOfNumberText(text);
    column.Saw(kind != 0 ? kind : kSawReal, text);
  }
}

SampledColumn SampleJson(std::span<const mr_bytes> lines) {
  JsonDocument document;
  SampledColumn table;
  for (const mr_bytes& line : lines) {
    try {
      document.Parse(mr::detail::ToView(line));
      EnterAllJson(document, document.root(), 0);
    } catch (const mr::BadRecord&) {
      continue;
    }
    SampleJsonObject(document, document.root(), 0, table);
  }
  return table;
}

void MergeSampled(const SampledColumn& from, SampledColumn& to) {
  to.kinds |= from.kinds;
  to.has_null |= from.has_null;
  to.has_nan |= from.has_nan;
  to.objects += from.objects;
  to.parents += from.parents;
  for (const SampledColumn& member : from.members) MergeSampled(member, to.Member(member.name));
  for (const SampledColumn& item : from.item) MergeSampled(item, to.Item());
}

// Null if the values are nested or mixed.
const char* FlatFormatOf(const SampledColumn& column, bool is_csv) {
  const auto has_only = [&column](uint32_t kinds) { return (column.kinds & ~kinds) == 0; };
  if (column.has_nan && has_only(kSawNumbers | kSawFloatWord)) return "g";
  if (column.kinds == 0) return "n";
  if (has_only(kSawBool)) return "b";
  if (has_only(kSawNatural | kSawNegative)) return "l";
  if (has_only(kSawNatural | kSawUnsigned)) return "L";
  if (has_only(kSawIntegers)) return "d:38,0";
  if (has_only(kSawNumbers | kSawFloatWord) && !has_only(kSawFloatWord)) return "g";
  if (has_only(kSawDate)) return "tdD";
  if (has_only(kSawDate | kSawTimestamp)) return "tsu:UTC";
  return is_csv || has_only(kSawStrings) ? "u" : nullptr;
}

Column InferredColumn(const SampledColumn& column, std::string name, bool may_be_absent,
                      bool is_csv);

std::vector<Column> InferredMembers(const SampledColumn& object, bool is_csv) {
  std::vector<Column> members;
  members.reserve(object.members.size());
  for (const SampledColumn& member : object.members)
    members.push_back(InferredColumn(member, member.name, member.parents < object.objects, is_csv));
  return members;
}

Column InferredColumn(const SampledColumn& column, std::string name, bool may_be_absent,
                      bool is_csv) {
  const char* const flat = FlatFormatOf(column, is_csv);
  const std::string_view format = flat != nullptr ? flat : "";
  const bool nullable =
      may_be_absent || column.has_null || format == "n" || (column.has_nan && format != "g");
  const auto of = [&](std::string_view full_format, std::vector<Column> children) {
    return Column::Of(std::move(name), std::string(full_format), nullable, std::move(children));
  };
  if (flat != nullptr) return of(format, {});
  if (column.kinds == kSawArray)
    return of("+l", {InferredColumn(column.item[0], "item", false, false)});
  if (column.kinds != kSawObject) return of("mixed", {});
  if (column.members.size() <= kInferredMembersMax) return of("+s", InferredMembers(column, false));
  SampledColumn value;
  for (const SampledColumn& member : column.members) MergeSampled(member, value);
  return of(
      "+m",
      {Column::Of("entries", "+s", false,
                  {Column::Of("key", "u", false), InferredColumn(value, "value", false, false)})});
}

// Describes a sample in the declared types wherever they suit it, for MatchColumns().
class SampleMatcher {
 public:
  explicit SampleMatcher(bool is_csv) : is_csv_(is_csv) {}

  Column Resolve(const Column& declared, const SampledColumn& column) {
    if (column.kinds == 0 || (column.kinds & kSawTooDeep) != 0)
      return Column::Of(declared.name, "n", true);
    if ((column.kinds & KindsFor(declared)) == 0) {
      const uint32_t form = KindsFor(declared) & kSawNumbers ? kSawNumbers : kSawStrings;
      const bool is_flat = declared.children.empty() && declared.kind != Kind::kStruct;
      const bool has_same_form = declared.kind != Kind::kBool && (column.kinds & ~form) == 0;
      Note(is_flat && (is_csv_ || has_same_form) ? WhyNotAValue(declared, column.example) : "");
      return InferredColumn(column, declared.name, false, is_csv_);
    }
    if (declared.kind == Kind::kList)
      return Column::Of(declared.name, "+l", true, {Resolve(declared.children[0], column.item[0])});
    if (declared.kind != Kind::kStruct) return declared;
    std::vector<Column> members;
    members.reserve(column.members.size());
    for (const SampledColumn& member : column.members)
      members.push_back(Column::Of(member.name, "n", true));
    for (const Column& wanted : declared.children) {
      const auto found = std::ranges::find(column.members, wanted.name, &SampledColumn::name);
      if (found != column.members.end()) {
        members[found - column.members.begin()] = Resolve(wanted, *found);
      } else if (!wanted.nullable) {
        Note("");
      }
    }
    return Column::Of(declared.name, "+s", true, std::move(members));
  }

  // What is wrong with a value of the first column that does not match, if that says more.
  std::string note() const { return note_.value_or(""); }

 private:
  void Note(std::string text) {
    if (!note_) note_ = std::move(text);
  }

  // The kinds of values that a column may be able to read.
  uint32_t KindsFor(const Column& declared) const {
    switch (declared.kind) {
      case Kind::kBool:
        return is_csv_ ? kSawBool | kSawNatural : kSawBool;
      case Kind::kInt:
      case Kind::kUint:
        return kSawIntegers | kSawZeroLed;
      case Kind::kFloat:
        return kSawNumbers | kSawZeroLed | kSawFloatWord;
      case Kind::kDecimal:
        return is_csv_ ? kSawNumbers | kSawZeroLed : kSawNumbers | kSawText;
      case Kind::kDate:
        return kSawDate;
      case Kind::kTimestamp:
        return kSawDate | kSawTimestamp;
      case Kind::kList:
        return kSawArray;
      case Kind::kMap:
        return declared.children[0].children[0].kind == Kind::kText ? kSawObject : kSawArray;
      case Kind::kStruct:
        return kSawObject;
      default:
        if (is_csv_) return ~uint32_t{0};
        return declared.takes_integers ? kSawStrings | kSawIntegers : kSawStrings;
    }
  }

  const bool is_csv_;
  std::optional<std::string> note_;
};

}  // namespace

Column InferColumns(std::span<const mr_bytes> lines, const CsvLayout* csv) {
  const SampledColumn table =
      csv != nullptr ? SampleCsv(lines, *csv, "").value_or(SampledColumn()) : SampleJson(lines);
  return Column::Of("", "+s", false, InferredMembers(table, csv != nullptr));
}

Result<std::vector<std::string>> MatchTextColumns(const Column& declared,
                                                  std::span<const mr_bytes> lines,
                                                  const CsvLayout* csv, std::string_view path) {
  if (csv != nullptr) MR_RETURN_IF_ERROR(TextColumns::ForCsv(declared, *csv, path));
  MR_ASSIGN_OR_RETURN(const SampledColumn table,
                      csv != nullptr ? SampleCsv(lines, *csv, path) : SampleJson(lines));
  if (table.members.empty() && table.objects == 0) return {};
  SampleMatcher matcher(csv != nullptr);
  auto missing = MatchColumns(declared, matcher.Resolve(declared, table), path);
  if (!missing && !matcher.note().empty())
    missing.error().text += StrCat(" (", matcher.note(), ")");
  return missing;
}

}  // namespace mr::table
