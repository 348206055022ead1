// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Tables in tests: converts between the text of the test host, batches, and structs.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include <mr/detail/csv_fields.hpp>
#include <mr/detail/json_column.hpp>
#include <mr/detail/row_edits.hpp>
#include <mr/rows.hpp>
#include <mr/test/host.hpp>

namespace mr::test {
namespace detail {

using mr::detail::ColumnBuilder;
using mr::detail::Kind;

[[noreturn]] inline void Refuse(const ColumnBuilder& column, const std::string& why) {
  throw BadRecord("column " + column.path() + ": " + why);
}

// Adds a value that is neither null nor nested. Returns false if the column cannot hold it.
inline bool AddText(ColumnBuilder& column, View text) {
  reading::FlatValue value;
  const View format = column.schema().format;
  const reading::Fit fit = format == "g" ? reading::ReadNearestReal(text, value.real)
                                         : reading::FlatType(format).Read(text, {}, value);
  if (fit != reading::Fit::kFits) return false;
  column.AddCell({column.kind(), column.scale(), value.number, value.real, value.bytes});
  return true;
}

inline void AddJsonText(ColumnBuilder& column, View text) {
  if (!AddText(column, text))
    Refuse(column, reading::FlatType(column.schema().format).WhyNot(text, nullptr));
}

inline bool HasTextKeys(const ColumnBuilder& column) {
  return column.is_map() && column.child(0).child(0).kind() == Kind::kText;
}

// `raw` is a value of JSON other than null.
inline bool HasKind(const ColumnBuilder& column, View raw) {
  const bool is_number = View("tf\"[{").find(raw[0]) == View::npos;
  switch (column.kind()) {
    case Kind::kBool:
      return raw[0] == 't' || raw[0] == 'f';
    case Kind::kInteger:
      return is_number;
    case Kind::kDecimal:
      return is_number || raw[0] == '"';
    case Kind::kReal:
      return is_number || raw == "\"NaN\"" || raw == "\"Infinity\"" || raw == "\"-Infinity\"";
    case Kind::kList:
      return raw[0] == (HasTextKeys(column) ? '{' : '[');
    case Kind::kStruct:
      return raw[0] == '{';
    default:
      return raw[0] == '"';
  }
}

// The name that a declared column has in the files, after a parameter has chosen it.
struct SourceColumn {
  View name;  // empty if no column was chosen
  bool is_id = false;
};
// `text` is null unless the column is a top-level column of an input.
inline SourceColumn SourceOf(View name, const RowsAsText* text) {
  if (text == nullptr || text->job == nullptr) return {name};
  for (std::uint32_t i = 0; i < text->job->param_count; ++i) {
    const mr_param_def& param = text->job->params[i];
    const bool is_id = View(param.type) == MR_PARAM_ID_COLUMN;
    if (param.name != name || (!is_id && View(param.type) != MR_PARAM_COLUMN)) continue;
    const auto given = text->params->find(param.name);
    return {given != text->params->end() ? View(given->second) : param.default_text, is_id};
  }
  return {name};
}

inline std::vector<std::string> SourceNames(const ColumnBuilder& table, const RowsAsText* text) {
  std::vector<std::string> all;
  all.reserve(table.child_count());
  for (std::size_t i = 0; i < table.child_count(); ++i)
    all.emplace_back(SourceOf(table.child(i).schema().name, text).name);
  return all;
}

// Adds lines of JSON to a table.
class JsonRows {
 public:
  explicit JsonRows(ColumnBuilder& table, const RowsAsText* text = nullptr)
      : table_(table), text_(text), names_(SourceNames(table, text)) {}

  void Add(View line) {
    document_.Parse(line);
    mr::detail::JsonMembers members(document_, document_.root(), names_);
    for (std::size_t i = 0; i < names_.size(); ++i) {
      ColumnBuilder& column = table_.child(i);
      const std::size_t entry = names_[i].empty() ? names::kNone : members.Column(names_[i]);
      if (SourceOf(column.schema().name, text_).is_id && entry != names::kNone &&
          document_[entry].raw.find_first_not_of("-0123456789") == View::npos) {
        AddJsonText(column, document_[entry].raw);
      } else {
        AddValue(column, entry);
      }
    }
  }

 private:
  void AddValue(ColumnBuilder& column, std::size_t entry) {
    const View raw = entry == names::kNone ? "null" : document_[entry].raw;
    // NaN, which Python writes for a missing value, is null unless the column can hold it.
    if (raw == "null" || (raw == "NaN" && column.kind() != Kind::kReal)) {
      column.AddCell({});
    } else if (!HasKind(column, raw)) {
      Refuse(column, mr::detail::Quote(raw) + " has another type");
    } else if (column.kind() == Kind::kStruct) {
      AddStruct(column, entry);
    } else if (column.kind() == Kind::kList) {
      AddList(column, entry);
    } else {
      AddJsonText(column, document_.Text(entry));
    }
  }

  void AddStruct(ColumnBuilder& column, std::size_t entry) {
    const std::vector<std::string> wanted = SourceNames(column, nullptr);
    mr::detail::JsonMembers members(document_, document_.ChildrenOf(entry), wanted);
    column.AddCell({.kind = Kind::kStruct});
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      const std::size_t exact = members.Exact(wanted[i]);
      AddValue(column.child(i), exact != names::kNone ? exact : members.Similar(wanted[i]));
    }
  }

  void AddList(ColumnBuilder& column, std::size_t entry) {
    const auto items = document_.ChildrenOf(entry);
    ColumnBuilder& child = column.child(0);
    column.AddCell({.kind = Kind::kList, .number = items.count});
    for (std::size_t item = items.first; item < items.first + items.count; ++item) {
      const View raw = document_[item].raw;
      if (!column.is_map()) {
        AddValue(child, item);
      } else if (HasTextKeys(column)) {
        AddJsonText(child.child(0), document_[item].name);
        AddValue(child.child(1), item);
      } else if (raw[0] == '[' && document_.ChildrenOf(item).count == 2) {
        const std::size_t key = document_.ChildrenOf(item).first;
        AddValue(child.child(0), key);
        AddValue(child.child(1), key + 1);
      } else {
        Refuse(column, mr::detail::Quote(raw) + " is not a pair [key, value]");
      }
    }
  }

  ColumnBuilder& table_;
  const RowsAsText* const text_;
  const std::vector<std::string> names_;
  mr::detail::JsonDocument document_;
};

// Applies the engine's rules for CSV (csv_fields.hpp) to the columns of a ColumnBuilder.
class CsvRows {
 public:
  // Throws Fatal if the header does not match the table.
  CsvRows(ColumnBuilder& table, const RowsAsText& text) : table_(table) {
    const reading::Spelling spelling = text.input.spelling();
    const reading::CsvNames head{reading::ReadHead(text.head, text.separator, text.exact_width,
                                                   spelling, text.input.name, row_),
                                 SourceNames(table, &text)};
    required_fields_ = reading::RequiredFields(head.all);
    for (std::size_t i = 0; i < table.child_count(); ++i) {
      const ColumnBuilder& column = table.child(i);
      const std::size_t field = FieldOf(column, head.taken[i], head, text);
      fields_.push_back(field);
      rules_.push_back({reading::FlatType(column.schema().format), column.nullable(), spelling});
      if (field != kAbsent) required_fields_ = std::max(required_fields_, field + 1);
    }
  }

  void Add(View line) {
    using Field = reading::CsvColumn::Field;
    reading::SplitRow(line, required_fields_, row_);
    for (std::size_t i = 0; i < fields_.size(); ++i) {
      ColumnBuilder& column = table_.child(i);
      View text = fields_[i] == kAbsent ? View() : row_[fields_[i]];
      const Field kind =
          fields_[i] == kAbsent ? Field::kNull : rules_[i].Judge(line, text, scratch_);
      if (kind == Field::kNull) {
        column.AddCell({});
      } else if (kind == Field::kBad || !AddText(column, text)) {
        Refuse(column, rules_[i].WhyBad(line, row_[fields_[i]]));
      }
    }
  }

 private:
  static constexpr std::size_t kAbsent = names::kNone;

  static std::size_t FieldOf(const ColumnBuilder& column, View name, const reading::CsvNames& head,
                             const RowsAsText& text) {
    const auto refuse = [&](const char* what) {
      throw Fatal(text.input.name + what + mr::detail::Quote(name) + "; its first line is " +
                  mr::detail::Quote(text.head));
    };
    const std::size_t field = name.empty() ? kAbsent : names::Find(head, name).value_or(kAbsent);
    if (field == kAbsent && !column.nullable()) refuse(" has no column ");
    if (field == kAbsent) return field;
    if (std::count(head.all.begin(), head.all.end(), head.all[field]) > 1)
      refuse(" has several columns named ");
    if (column.child_count() > 0) refuse(" is CSV, which cannot hold the nested column ");
    return field;
  }

  ColumnBuilder& table_;
  CsvRow row_;
  std::size_t required_fields_ = 0;
  std::vector<std::size_t> fields_;  // for each column
  std::vector<reading::CsvColumn> rules_;
  std::string scratch_;
};

// `declared` comes from SchemaOfRows().
inline std::shared_ptr<const ArrowArray> ReadRows(const ArrowSchema& declared,
                                                  const RowsAsText& text) {
  const auto table = std::make_shared<ColumnBuilder>();
  static_cast<const mr::detail::TableType&>(declared).declare(*table);
  const auto csv = text.is_csv ? std::make_unique<CsvRows>(*table, text) : nullptr;
  JsonRows json(*table, &text);
  for (std::uint32_t i = 0; i < text.rows.size(); ++i) {
    try {
      if (csv != nullptr) {
        csv->Add(ToView(text.rows[i]));
      } else {
        json.Add(ToView(text.rows[i]));
      }
    } catch (const BadRecord& e) {
      throw BadRow{i, e.what()};
    }
  }
  return {table, &table->Export(text.rows.size())};
}

// Passes the rows of a side table's only file to `callback`, in small batches.
inline int ReadSideText(const RowText& row_text, const ArrowSchema& declared, const Input& input,
                        const mr_side_callback& callback) {
  constexpr std::size_t kBatchRows = 50;
  mr_job_def reader{};
  reader.input_format = "rows";
  const rows::Layout layout = LayoutOf(reader, input);
  if (!layout.problem.empty()) throw std::runtime_error(input.name + ": " + layout.problem);
  std::vector<mr_bytes> all;
  for (const RecordAt& record : RecordsOf(input, FormatOf(reader, input), layout)) {
    if (layout.head.empty() || record.offset != layout.head_offset)
      all.push_back(ToBytes(record.text));
  }
  for (std::size_t first = 0; first < all.size(); first += kBatchRows) {
    const std::vector<mr_bytes> some(all.data() + first,
                                     all.data() + std::min(all.size(), first + kBatchRows));
    try {
      const auto batch = row_text.read(declared, {input, some, input.has_csv(), layout.head,
                                                  layout.separator, layout.exact_width});
      const mr_side_rows side{sizeof side, 0, ToBytes(input.name), first, &declared, batch.get()};
      if (const int result = callback.take(callback.user, &side); result != MR_OK) return result;
    } catch (const BadRow& bad) {
      throw std::runtime_error(input.name + " row " + std::to_string(first + bad.index + 1) + ", " +
                               bad.why);
    }
  }
  return MR_OK;
}

// Writes the arrays of a ColumnBuilder, which have no offset, in the JSON form of the engine.
class JsonOfArrays {
 public:
  explicit JsonOfArrays(std::string& text) : text_(text) {}

  void Value(const ArrowSchema& type, const ArrowArray& array, std::int64_t i) {
    const View format = type.format;
    if (array.null_count != 0 && !mr::detail::BitAt(array.buffers[0], i)) {
      text_ += "null";
    } else if (format == "+s") {
      text_ += '{';
      for (std::int64_t c = 0; c < type.n_children; ++c) {
        text_ += (c > 0 ? "," : "") + json_text(View(type.children[c]->name)) + ':';
        Value(*type.children[c], *array.children[c], i);
      }
      text_ += '}';
    } else if (format == "+l" || format == "+m") {
      Elements(format == "+m", *type.children[0], *array.children[0], At<std::int32_t>(array, i),
               At<std::int32_t>(array, i + 1));
    } else {
      text_ += Scalar(format, array, i);
    }
  }

 private:
  template <class T>
  static T At(const ArrowArray& array, std::int64_t i) {
    T value{};
    mr::detail::ColumnReader<T>(array, 0).Get(i, value);
    return value;
  }
  static std::string Real(auto value) {
    if (mr::detail::IsFinite(value)) return json_text(value);
    return value != value ? "\"NaN\"" : value > 0 ? "\"Infinity\"" : "\"-Infinity\"";
  }
  static std::string Scalar(View format, const ArrowArray& array, std::int64_t i) {
    if (format == "b") return json_text(At<bool>(array, i));
    if (format == "c") return std::to_string(At<std::int8_t>(array, i));
    if (format == "C") return std::to_string(At<std::uint8_t>(array, i));
    if (format == "s") return std::to_string(At<std::int16_t>(array, i));
    if (format == "S") return std::to_string(At<std::uint16_t>(array, i));
    if (format == "i") return std::to_string(At<std::int32_t>(array, i));
    if (format == "I") return std::to_string(At<std::uint32_t>(array, i));
    if (format == "l") return std::to_string(At<std::int64_t>(array, i));
    if (format == "L") return std::to_string(At<std::uint64_t>(array, i));
    if (format == "f") return Real(At<float>(array, i));
    if (format == "g") return Real(At<double>(array, i));
    if (format == "u") return json_text(At<View>(array, i));
    if (format == "z") return json_text(At<Binary>(array, i));
    if (format == "tdD") return json_text(At<Date>(array, i));
    if (format == "tsu:") return json_text(At<LocalTimestamp>(array, i));
    if (format.starts_with("tsu:")) return json_text(At<Timestamp>(array, i));
    const int last = to<int>(format.substr(format.find_last_of(":,") + 1));
    if (format.starts_with("d:"))
      return mr::detail::DecimalText(At<Decimal<38, 0>>(array, i).unscaled(), last);
    return json_text(Binary(View(static_cast<const char*>(array.buffers[1]) + i * last,
                                 static_cast<std::size_t>(last))));
  }
  void Elements(bool is_map, const ArrowSchema& type, const ArrowArray& array, std::int64_t begin,
                std::int64_t end) {
    const bool is_object = is_map && View(type.children[0]->format) == "u";
    text_ += is_object ? '{' : '[';
    for (std::int64_t i = begin; i < end; ++i) {
      if (i > begin) text_ += ',';
      if (!is_map) {
        Value(type, array, i);
        continue;
      }
      if (!is_object) text_ += '[';
      Value(*type.children[0], *array.children[0], i);
      text_ += is_object ? ':' : ',';
      Value(*type.children[1], *array.children[1], i);
      if (!is_object) text_ += ']';
    }
    text_ += is_object ? '}' : ']';
  }

  std::string& text_;
};

inline void WriteRows(const ArrowSchema& schema, const ArrowArray& batch, std::string& lines) {
  for (std::int64_t i = 0; i < batch.length; ++i) {
    JsonOfArrays(lines).Value(schema, batch, i);
    lines += '\n';
  }
}

class TextSetter final : public RowSetter {
 public:
  explicit TextSetter(const RowsAsText& text) : cells_(TargetsOf(text)), editor_(cells_, Quote) {
    cells_.Reset(text.rows.size());
    if (text.is_csv)
      editor_.BeginCsv(text.head, text.separator, text.exact_width, text.input.spelling());
  }
  void Set(std::uint32_t row, std::uint32_t column, mr_bytes value) override {
    cells_.Set(row, column, value);
  }
  View Edited(std::size_t row, View line) override {
    return editor_.Changes(row) ? editor_.Edit(row, line) : line;
  }

 private:
  static std::vector<editing::Target> TargetsOf(const RowsAsText& text) {
    const ArrowSchema& schema = *text.job->set_schema;
    std::vector<editing::Target> targets;
    for (std::int64_t i = 0; i < schema.n_children; ++i) {
      const ArrowSchema& column = *schema.children[i];
      targets.push_back({std::string(SourceOf(column.name, &text).name), column.format,
                         (column.flags & ARROW_FLAG_NULLABLE) != 0});
    }
    return targets;
  }
  static std::uint64_t Quote(View text, std::string& to) {
    to += json_text(text);
    return 0;
  }

  editing::Cells cells_;
  editing::LineEditor editor_;
};

template <class J>
RowText RowTextOf() {
  RowText row_text;
  if constexpr (requires { J::mr_set_schema(); }) {
    row_text.edit = [](const RowsAsText& text) { return std::make_unique<TextSetter>(text); };
  }
  row_text.read = &ReadRows;
  if constexpr (mr::detail::kWritesRows<J>) row_text.write = &WriteRows;
  return row_text;
}

}  // namespace detail

// The text of an input with these rows.
template <class Row>
std::string json_lines(const std::vector<Row>& all) {
  detail::ColumnBuilder table;
  table.DeclareTable<Row>();
  for (const Row& row : all) table.Add(row);
  std::string lines;
  detail::WriteRows(table.schema(), table.Export(all.size()), lines);
  return lines;
}

template <class Row>
std::vector<Row> Result::rows(const std::string& name) const {
  if (failure) throw std::runtime_error(text());
  const auto table = std::make_shared<detail::ColumnBuilder>();
  table->DeclareTable<Row>();
  row_memory.push_back(table);
  const std::string lines = name.empty() ? text() : named.contains(name) ? named.at(name) : "";
  std::vector<Row> all;
  detail::JsonRows json(*table);
  each_line(lines, [&](View line) {
    json.Add(line);
    all.emplace_back();
  });
  const mr::detail::ColumnReader<Row> reader(table->Export(all.size()), 0);
  for (std::size_t i = 0; i < all.size(); ++i) reader.Get(static_cast<std::int64_t>(i), all[i]);
  return all;
}

}  // namespace mr::test
