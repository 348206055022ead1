// The readers of columns in JSON lines and CSV. A row must not depend on its neighbours, and must
// survive being written as JSON and read again. A schema that is decided from all rows must fit
// them.
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "test/fuzz/fuzz.h"
#include "test/unit/worker/table/text_lines.h"
#include "worker/table/json_rows.h"
#include "worker/table/text/decide_schema.h"
#include "worker/table/text/text_columns.h"

namespace mr::fuzz {
namespace {

using table::Column;
using table::TextColumns;

// The name of a column is its format.
Column FuzzedTable(bool is_nested) {
  std::vector<Column> columns;
  for (const char* format : {"b", "c", "L", "f", "g", "u", "z", "w:2", "tdD", "tsu:", "d:9,2"})
    columns.push_back(Column::Of(format, format, true));
  columns.push_back(Column::Of("wide", "d:38,20", true));
  if (is_nested) {
    for (const char* format : {"ttm", "ttn", "tDs", "tDn", "tsn:UTC", "d:60,3,256"})
      columns.push_back(Column::Of(format, format, true));
    columns.emplace_back(Column::Of("uuid", "w:16", true)).extension = table::kUuidExtension;
    columns.emplace_back(Column::Of("interval", "w:12", true)).extension =
        table::kIntervalExtension;
    const Column item = Column::Of("item", "+s", true, {Column::Of("u", "u", false), columns[0]});
    columns.push_back(Column::Of("+l", "+l", true, {item}));
    for (const char* key : {"u", "i"}) {
      const Column entries =
          Column::Of("entries", "+s", false, {Column::Of("key", key, false), item});
      columns.push_back(Column::Of(StrCat("+m", key), "+m", true, {entries}));
    }
  }
  return Column::Of("", "+s", false, columns);
}

// For each line, its row as JSON, or why it is bad.
std::vector<std::string> FuzzedRows(TextColumns& reader, const Column& columns,
                                    std::span<const mr_bytes> lines) {
  std::vector<table::BadRow> bad;
  const ArrowArray& batch = reader.Parse(lines, bad);
  CHECK_EQ(batch.length, std::ssize(lines));
  std::vector<std::string> rows(lines.size());
  for (int64_t i = 0; i < batch.length; ++i)
    table::AppendJsonRows(columns, batch, i, i + 1, rows[i]);
  for (size_t i = 0; i < bad.size(); ++i) {
    CHECK(i == 0 || bad[i - 1].index < bad[i].index);
    CHECK(!bad[i].why.empty() && !bad[i].why.ends_with(": ")) << bad[i].why;
    rows.at(bad[i].index) = "bad: " + bad[i].why;
  }
  return rows;
}

void CheckFuzzedReader(TextColumns& reader, const Column& columns, std::span<const mr_bytes> lines,
                       bool is_json) {
  const std::vector<std::string> rows = FuzzedRows(reader, columns, lines);
  const auto json = TextColumns::ForJson(columns);
  for (size_t i = 0; i < rows.size(); ++i) {
    CHECK_EQ(FuzzedRows(reader, columns, lines.subspan(i, 1))[0], rows[i]);
    // A new reader knows no layout of earlier lines.
    if (is_json && i < 4)
      CHECK_EQ(FuzzedRows(*TextColumns::ForJson(columns), columns, lines.subspan(i, 1))[0],
               rows[i]);
    if (rows[i].starts_with("bad: ")) continue;
    CHECK_EQ(FuzzedRows(*json, columns, table::TextLines({rows[i]}).get())[0], rows[i]);
  }
}

void CheckDecidedSchema(std::span<const mr_bytes> rows, const table::CsvLayout& layout) {
  const table::InputSample sample{
      .files = {{.path = "a", .format = table::FileFormat::kCsv, .lines = rows, .layout = layout}},
      .has_all_files = true,
      .place = [](table::SamplePlace) { return "a"; }};
  const auto decided = table::DecideInputSchema({}, sample);
  if (!decided) return;
  const table::InputSchema schema = table::InputSchema::FromText(decided->schema.ToText()).value();
  CHECK(schema.table == decided->schema.table);
  const auto reader = TextColumns::ForCsv(schema, layout, "a");
  if (!reader) return;
  FuzzedRows(**reader, schema.table, rows);
  CHECK(!(*reader)->misfit()) << (*reader)->misfit()->why;
}

}  // namespace

void OneInput(std::string_view bytes) {
  std::vector<std::string> texts;
  for (const std::string_view line : Split(bytes.substr(0, 4000), '\n')) texts.emplace_back(line);
  if (texts.empty()) return;
  const table::TextLines lines(texts);
  const table::CsvLayout layout{texts[0], ',', bytes.size() % 2 == 0};
  CheckDecidedSchema(lines.get().subspan(1), layout);

  for (const table::CsvLayout* csv : {&layout, static_cast<const table::CsvLayout*>(nullptr)}) {
    const auto rows = lines.get().subspan(csv != nullptr ? 1 : 0);
    const Column inferred = table::InferColumns(rows, csv);
    for (const Column& columns : {FuzzedTable(csv == nullptr), inferred}) {
      if (!table::CheckDeclarable(columns)) continue;
      const auto match = table::MatchTextColumns(columns, rows, csv, "a");
      auto reader =
          csv != nullptr ? TextColumns::ForCsv(columns, *csv, "a") : TextColumns::ForJson(columns);
      CHECK(reader || !match);
      if (reader) CheckFuzzedReader(**reader, columns, rows, csv == nullptr);
    }
  }
}

std::vector<std::string> Seeds() {
  return {
      R"({"ttm":"23:59:59.999","ttn":"00:00:00.000000001Z","tDs":-5,"tDn":1.000000001})",
      R"({"tsn:UTC":"1969-12-31T23:59:59.999999999+01:00","d:60,3,256":-12345678901234567890.5})",
      R"({"uuid":"f0f1f2f3-f4f5-f6f7-f8f9-fafbfcfdfeff","interval":"P1M3DT1.500S"})",
      "t\n2024-01-01 00:00:00.123456789\n2024-01-01",
      // NOLINTNEXTLINE(bugprone-suspicious-missing-comma): one file of three lines
      "b,c,L,f,g,u,z,w:2,tdD,tsu:,\"d:9,2\",wide\n"
      "true,-128,7,0.5,1e-3,\"a \"\"b\"\"\",YQ==,YWI=,2024-02-29,2024-02-29 03:04:05.6+01,1.5,2e3\n"
      ",,,,123456789.25,\"\",,,-0001-01-01,1970-01-01,-0.010,0.00000000000000000001",
      "{\"L\":7,\"u\":\"a\",\"n\":-1.5,\"b\":null}\n{\"L\":80,\"u\":\"\",\"n\":2,\"b\":true}",
      "u, g, other\n\"a\" , 1.5, \n, inf, 007",
      R"({"b":true,"c":1,"g":"NaN","u":"\u00e4\n","z":"YQ==","tsu:":"2024-02-29T03:04:05Z"})"
      "\n"
      R"({"+l":[{"u":"a"},null],"+mu":{"k":{"u":"","b":false}},"+mi":[[1,null]],"d:9,2":1.25})"};
}

}  // namespace mr::fuzz
