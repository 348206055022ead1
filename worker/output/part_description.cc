#include "worker/output/part_description.h"

#include <algorithm>
#include <utility>

#include "common/base/content.h"
#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "worker/table/arrays.h"
#include "worker/table/schema_text.h"

namespace mr::worker {
namespace {

PartDescription DescriptionOf(const Json& table, bool is_fixed) {
  std::string text = DumpJson(table);
  constexpr uint64_t kNotZero = 2;
  const uint64_t hash = (Hash64(text) & ~wire::kFixedSchemaBit) | kNotZero;
  return {std::move(text), hash | (is_fixed ? wire::kFixedSchemaBit : 0)};
}

// Headers that differ only in their spelling name the same columns.
std::string PlainHeader(std::string_view head) {
  std::string header(head.substr(head.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0));
  std::erase_if(header, [](char c) { return c == '"' || c == '\r' || c == '\n'; });
  return header;
}

void FindInexactInSlice(const table::ArraySlice& slice, std::vector<std::string>& path,
                        InexactIntegers& found) {
  const table::Column& column = slice.column;
  for (size_t i = 0; i < column.children.size() && column.kind != table::Kind::kDictionary; ++i) {
    path.push_back(table::IsListOrMap(column.kind) ? "" : column.children[i].name);
    FindInexactInSlice(slice.Child(i), path, found);
    path.pop_back();
  }
  const bool is_integer = column.kind == table::Kind::kInt || column.kind == table::Kind::kUint;
  if (!is_integer || column.width < 8 || found.contains(path)) return;
  constexpr table::Int128 kExactMax = table::Int128{1} << 53;
  for (int64_t at = slice.begin; at < slice.end; ++at) {
    const table::Int128 value = table::LoadUnscaled(column, slice.array.buffers[1], at).value_or(0);
    if (value >= -kExactMax && value <= kExactMax) continue;
    if (static_cast<table::Int128>(static_cast<double>(value)) == value) continue;
    if (table::IsNullAt(slice.array, at) || slice.RowAt(at) < 0) continue;
    found[path] =
        value < 0 ? StrCat(static_cast<int64_t>(value)) : StrCat(static_cast<uint64_t>(value));
    return;
  }
}

}  // namespace

PartDescription DescribeBatches(const table::Column& columns, wire::PartFormat format,
                                bool is_inferred) {
  const char* const name = format == wire::PartFormat::kParquet ? "parquet"
                           : format == wire::PartFormat::kCsv   ? "csv"
                                                                : "jsonl";
  return DescriptionOf({{"format", name}, {"columns", ParseJson(table::SchemaToText(columns))}},
                       !is_inferred);
}

void FindInexactIntegers(const table::Column& columns, const ArrowArray& batch,
                         InexactIntegers& found) {
  std::vector<std::string> path;
  FindInexactInSlice(table::ArraySlice::OfBatch(columns, batch), path, found);
}

PartDescription WithInexactIntegers(PartDescription description, const InexactIntegers& found) {
  if (found.empty()) return description;
  Json table = ParseJson(description.text);
  for (const auto& [path, value] : found)
    table[kInexactMember].push_back(Json{{"path", path}, {"value", value}});
  description.text = DumpJson(table);
  return description;
}

Result<PartDescription> DescribeKeptRows(const table::SourceFile& file,
                                         const table::Column* declared) {
  Json table = {{"format", "parquet"}, {"filter", true}};
  if (!table::HasTextRows(file.format)) {
    MR_ASSIGN_OR_RETURN(const table::Column columns, table::ImportSchema(*file.schema));
    table["columns"] = ParseJson(table::SchemaToText(columns));
    return DescriptionOf(table, true);
  }
  const bool is_csv = file.format == table::FileFormat::kCsv;
  table["format"] = is_csv ? "csv" : "jsonl";
  if (is_csv) table["header"] = PlainHeader(file.head);
  if (declared != nullptr)
    table["input_schema"]["columns"] = ParseJson(table::SchemaToText(*declared));
  return DescriptionOf(table, true);
}

Result<PartDescription> DescribeFields(std::string_view text) {
  const Json noted = ParseJson(text);
  const auto has_names = [](const Json& field) {
    return field.is_array() &&
           std::ranges::all_of(field, [](const Json& name) { return name.is_string(); });
  };
  if (noted.is_object()) {
    const Json fields = noted.value("fields", Json::array());
    const Json members = noted.value("members", Json::object());
    Json table = {{"format", fields.empty() ? "jsonl" : "tsv"}};
    if (!fields.empty()) table["fields"] = fields;
    if (!members.empty()) table["members"] = members;
    if (fields.is_array() && std::ranges::all_of(fields, has_names) && members.is_object() &&
        std::ranges::all_of(members, has_names))
      return DescriptionOf(table, false);
  }
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("$MR_SCRATCH/", kFieldTypesFile, " does not have lists of type names"));
}

}  // namespace mr::worker
