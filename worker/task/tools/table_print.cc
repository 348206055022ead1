#include "worker/task/tools/table_print.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/base/strings.h"
#include "worker/table/convert.h"
#include "worker/table/json_rows.h"
#include "worker/table/text/json_members.h"

namespace mr::worker {
namespace {

constexpr size_t kPrintedBytes = 64u << 10;  // at a time
constexpr int64_t kConvertedRows = 64;       // at a time

// The rows of one file. One thread.
class JsonRows {
 public:
  virtual ~JsonRows() = default;
  // Appends at most `rows_max` lines, and returns their number; 0 at the end.
  virtual Result<uint64_t> Append(uint64_t rows_max, std::string& text) = 0;
};

// The columns `names` of `found`, in this order.
Result<table::Column> PickColumns(const table::Column& found, const std::vector<std::string>& names,
                                  const std::string& path) {
  table::Column picked = table::Column::Of("", "+s", false);
  for (const std::string& name : names) {
    if (const table::Column* column = found.Find(name)) {
      picked.children.push_back(*column);
      continue;
    }
    // Fails with the message that a job gets.
    MR_RETURN_IF_ERROR(table::MatchColumns(
        table::Column::Of("", "+s", false, {table::Column::Of(name, "u", false)}), found, path));
  }
  return picked;
}

// In the types that the file has, so that no value changes.
class ParquetAsJson final : public JsonRows {
 public:
  static Result<std::unique_ptr<JsonRows>> Open(std::unique_ptr<TableReader> reader,
                                                const std::vector<std::string>& names,
                                                const std::string& path) {
    auto rows = std::make_unique<ParquetAsJson>();
    table::ParquetReader& file = *reader->parquet();
    rows->reader_ = std::move(reader);
    MR_ASSIGN_OR_RETURN(const table::Column wanted, PickColumns(file.columns(), names, path));
    MR_RETURN_IF_ERROR(file.Select(names.empty() ? nullptr : &wanted));
    const table::Column& selected = file.selected();
    rows->columns_ = selected;
    if (!names.empty()) {
      MR_ASSIGN_OR_RETURN(rows->columns_, PickColumns(selected, names, path));
    }
    for (size_t i = 0; i < rows->columns_.children.size(); ++i)
      rows->order_.push_back(names.empty() ? i
                                           : selected.Find(names[i]) - selected.children.data());
    if (const Status writable = table::CheckWritableAsJson(rows->columns_); !writable) {
      return Fail(writable.error().code,
                  StrCat(path, ": ", writable.error().text, "; choose others with --columns"));
    }
    return rows;
  }

  Result<uint64_t> Append(uint64_t rows_max, std::string& text) override {
    table::ParquetReader& file = *reader_->parquet();
    while (next_row_ == batch_.length) {
      if (!is_in_group_) {
        if (next_group_ == file.row_groups().size()) return 0;
        MR_RETURN_IF_ERROR(file.Start(next_group_++));
      }
      MR_ASSIGN_OR_RETURN(const ArrowArray* batch, file.Next());
      is_in_group_ = batch != nullptr;
      if (batch != nullptr) Borrow(*batch);
    }
    const uint64_t count = std::min<uint64_t>(
        rows_max, static_cast<uint64_t>(std::min(kConvertedRows, batch_.length - next_row_)));
    const int64_t begin = std::exchange(next_row_, next_row_ + static_cast<int64_t>(count));
    table::AppendJsonRows(columns_, batch_, begin, next_row_, text);
    return count;
  }

 private:
  void Borrow(const ArrowArray& batch) {
    children_.clear();
    for (const size_t index : order_) children_.push_back(batch.children[index]);
    batch_ = batch;
    batch_.n_children = static_cast<int64_t>(children_.size());
    batch_.children = children_.data();
    next_row_ = 0;
  }

  std::unique_ptr<TableReader> reader_;
  table::Column columns_;
  std::vector<size_t> order_;  // for each of columns_, its index in the file's batches
  size_t next_group_ = 0;
  bool is_in_group_ = false;
  ArrowArray batch_ = {};
  std::vector<ArrowArray*> children_;
  int64_t next_row_ = 0;
};

// Goes through a file row by row.
class TextRowCursor {
 public:
  TextRowCursor(const TableFiles& tables, size_t index, std::unique_ptr<TableReader> reader)
      : tables_(tables), index_(index), reader_(std::move(reader)) {}

  Result<bool> Next() {
    for (++row_; batch_.records == nullptr || row_ >= batch_.records->size(); row_ = 0) {
      MR_ASSIGN_OR_RETURN(const bool more, reader_->Next(batch_));
      if (!more) return false;
    }
    return true;
  }
  bool is_bad() const { return !batch_.why_bad.empty(); }
  tl::unexpected<Error> Refuse(std::string_view why = {}) const {
    const wire::InputFile& file = tables_.files[index_];
    const bool has_rows = batch_.first_row > 0;
    const uint64_t number =
        has_rows ? batch_.first_row + row_ : LineNumberAt(tables_.env, file, batch_.OffsetOf(row_));
    const std::string place = StrCat(has_rows ? " row " : " line ", FormatCount(number));
    return Fail(ErrorCode::kInvalidArgument, StrCat(file.path, number > 0 ? place : "", ": ",
                                                    why.empty() ? batch_.why_bad : why));
  }
  Status FindMembers(const std::vector<std::string>& names,
                     std::vector<std::string_view>& values) const {
    const mr_bytes& line = (*batch_.records)[row_];
    const Status found = table::FindJsonMembers({line.data, line.size}, names, values);
    if (found) return {};
    // The usual remedy for other text is an option of jobs.
    const std::string& why = found.error().text;
    const size_t remedy = why.rfind("; --skip-header");
    if (remedy == std::string::npos) return Refuse(why);
    return Refuse(why.substr(0, remedy) +
                  "; --columns needs Parquet, JSON lines, or CSV with a header row "
                  "(--input-format csv)");
  }
  void AppendRow(std::string& text) const {
    const auto row = static_cast<int64_t>(row_);
    table::AppendJsonRows(reader_->columns(), batch_.rows, row, row + 1, text);
  }

 private:
  const TableFiles& tables_;
  const size_t index_;
  const std::unique_ptr<TableReader> reader_;
  RecordReader::Batch batch_;
  size_t row_ = 0;
};

class WarcAsJson final : public JsonRows {
 public:
  static Result<std::unique_ptr<JsonRows>> Open(const TableFiles& tables, size_t index,
                                                std::unique_ptr<TableReader> reader,
                                                const std::vector<std::string>& names) {
    MR_ASSIGN_OR_RETURN(const table::Column found, reader->FindColumns());
    MR_ASSIGN_OR_RETURN(const table::Column wanted,
                        PickColumns(found, names, tables.files[index].path));
    MR_RETURN_IF_ERROR(reader->Select({.declared = names.empty() ? &found : &wanted}));
    return std::make_unique<WarcAsJson>(tables, index, std::move(reader));
  }
  WarcAsJson(const TableFiles& tables, size_t index, std::unique_ptr<TableReader> reader)
      : cursor_(tables, index, std::move(reader)) {}

  Result<uint64_t> Append(uint64_t /*rows_max*/, std::string& text) override {
    MR_ASSIGN_OR_RETURN(const bool more, cursor_.Next());
    if (!more) return 0;
    if (cursor_.is_bad()) return cursor_.Refuse();
    cursor_.AppendRow(text);
    return 1;
  }

 private:
  TextRowCursor cursor_;
};

Status SelectNoColumns(TableReader& reader) {
  static const table::Column kNone = table::Column::Of("", "+s", false);
  return reader.Select({.declared = &kNone});
}

// Copies the text of the members.
class JsonLinesAsJson final : public JsonRows {
 public:
  JsonLinesAsJson(const TableFiles& tables, size_t index, std::unique_ptr<TableReader> reader,
                  const std::vector<std::string>& names)
      : cursor_(tables, index, std::move(reader)), names_(names) {
    for (const std::string& name : names)
      prefixes_.push_back(StrCat(prefixes_.empty() ? "{" : ",", DumpJson(name), ":"));
  }

  Result<uint64_t> Append(uint64_t /*rows_max*/, std::string& text) override {
    MR_ASSIGN_OR_RETURN(const bool more, cursor_.Next());
    if (!more) return 0;
    MR_RETURN_IF_ERROR(cursor_.FindMembers(names_, values_));
    for (size_t i = 0; i < values_.size(); ++i)
      text.append(prefixes_[i]).append(values_[i].empty() ? "null" : values_[i]);
    text += "}\n";
    return 1;
  }

 private:
  TextRowCursor cursor_;
  const std::vector<std::string>& names_;
  std::vector<std::string> prefixes_;
  std::vector<std::string_view> values_;
};

// A column has numbers or truth values if its first rows have, and otherwise text. A later row that
// does not fit these types is printed as text, which a second reader provides.
class CsvAsJson final : public JsonRows {
 public:
  static Result<std::unique_ptr<JsonRows>> Open(const TableFiles& tables, size_t index,
                                                std::unique_ptr<TableReader> reader,
                                                const std::vector<std::string>& names) {
    MR_ASSIGN_OR_RETURN(const table::Column found, reader->FindColumns());
    MR_ASSIGN_OR_RETURN(table::Column wanted, PickColumns(found, names, tables.files[index].path));
    for (table::Column& column : wanted.children) {
      using enum table::Kind;
      const bool is_plain = column.kind == kBool || column.kind == kInt || column.kind == kUint ||
                            column.kind == kFloat || column.kind == kDecimal;
      column = table::Column::Of(column.name, is_plain ? column.format : "u", true);
    }
    MR_RETURN_IF_ERROR(reader->Select({.declared = &wanted}));
    return std::make_unique<CsvAsJson>(tables, index, std::move(reader), std::move(wanted));
  }
  CsvAsJson(const TableFiles& tables, size_t index, std::unique_ptr<TableReader> reader,
            table::Column wanted)
      : tables_(tables),
        index_(index),
        typed_(tables, index, std::move(reader)),
        wanted_(std::move(wanted)) {}

  Result<uint64_t> Append(uint64_t /*rows_max*/, std::string& text) override {
    MR_ASSIGN_OR_RETURN(const bool more, typed_.Next());
    if (!more) return 0;
    ++rows_behind_;
    if (typed_.is_bad()) {
      MR_RETURN_IF_ERROR(CatchUp());
      untyped_->AppendRow(text);
    } else {
      typed_.AppendRow(text);
    }
    return 1;
  }

 private:
  Status CatchUp() {
    if (!untyped_) {
      for (table::Column& column : wanted_.children)
        column = table::Column::Of(column.name, "u", true);
      MR_ASSIGN_OR_RETURN(std::unique_ptr<TableReader> reader, tables_.Open(index_));
      MR_RETURN_IF_ERROR(reader->Select({.declared = &wanted_}));
      untyped_ = std::make_unique<TextRowCursor>(tables_, index_, std::move(reader));
    }
    for (; rows_behind_ > 0; --rows_behind_) {
      MR_ASSIGN_OR_RETURN(const bool more, untyped_->Next());
      if (!more) return typed_.Refuse();
    }
    return untyped_->is_bad() ? untyped_->Refuse() : Status();
  }

  const TableFiles& tables_;
  const size_t index_;
  TextRowCursor typed_;
  table::Column wanted_;
  std::unique_ptr<TextRowCursor> untyped_;
  uint64_t rows_behind_ = 0;  // of untyped_
};

// Refuses a name that no JSON line has, which would otherwise be printed as null in every row.
// Usually the first line has them all.
Status CheckSomeLineHas(const TableFiles& tables, std::vector<std::string> names) {
  std::vector<std::string_view> values;
  size_t first_with_rows = tables.files.size();
  for (size_t index = 0; index < tables.files.size(); ++index) {
    MR_ASSIGN_OR_RETURN(std::unique_ptr<TableReader> reader, tables.Open(index));
    if (reader->format() != table::FileFormat::kJsonLines) return {};  // it must have them all
    MR_RETURN_IF_ERROR(SelectNoColumns(*reader));
    for (TextRowCursor cursor(tables, index, std::move(reader));;) {
      MR_ASSIGN_OR_RETURN(const bool more, cursor.Next());
      if (!more) break;
      first_with_rows = std::min(first_with_rows, index);
      MR_RETURN_IF_ERROR(cursor.FindMembers(names, values));
      for (size_t i = names.size(); i-- > 0;) {
        if (!values[i].empty()) names.erase(names.begin() + static_cast<ptrdiff_t>(i));
      }
      if (names.empty()) return {};
    }
  }
  if (first_with_rows == tables.files.size()) return {};
  MR_ASSIGN_OR_RETURN(const std::unique_ptr<TableReader> reader, tables.Open(first_with_rows));
  MR_ASSIGN_OR_RETURN(const table::Column found, reader->FindColumns());
  MR_RETURN_IF_ERROR(PickColumns(found, names, tables.files[first_with_rows].path));
  return {};
}

// Null if the file is empty.
Result<std::unique_ptr<JsonRows>> OpenAsJson(const TableFiles& tables, size_t index,
                                             const std::vector<std::string>& names) {
  const std::string& path = tables.files[index].path;
  MR_ASSIGN_OR_RETURN(std::unique_ptr<TableReader> reader, tables.Open(index));
  if (reader->parquet() != nullptr) return ParquetAsJson::Open(std::move(reader), names, path);
  if (reader->format() == table::FileFormat::kWarc)
    return WarcAsJson::Open(tables, index, std::move(reader), names);
  if (names.empty()) return Fail(ErrorCode::kInvalidArgument, StrCat(path, " is not Parquet"));
  if (reader->format() == table::FileFormat::kCsv) {
    if (reader->source_file()->head.empty()) return nullptr;
    return CsvAsJson::Open(tables, index, std::move(reader), names);
  }
  if (index == 0) MR_RETURN_IF_ERROR(CheckSomeLineHas(tables, names));
  MR_RETURN_IF_ERROR(SelectNoColumns(*reader));
  return std::make_unique<JsonLinesAsJson>(tables, index, std::move(reader), names);
}

}  // namespace

Status PrintTableFiles(const TableFiles& tables, const std::vector<std::string>& names,
                       uint64_t rows_max, const std::function<bool(std::string_view)>& print) {
  std::string text;
  for (size_t index = 0; index < tables.files.size() && rows_max > 0; ++index) {
    MR_ASSIGN_OR_RETURN(const std::unique_ptr<JsonRows> rows, OpenAsJson(tables, index, names));
    for (bool more = rows != nullptr; more;) {
      const Result<uint64_t> count = rows->Append(rows_max, text);
      rows_max -= count.value_or(0);
      more = count.value_or(0) > 0 && rows_max > 0;
      if (more && text.size() < kPrintedBytes) continue;
      if (!text.empty() && !print(text)) return {};
      text.clear();
      if (!count) return Fail(count.error());
    }
  }
  return {};
}

Result<Json> CompareTableFiles(const TableFiles& tables) {
  if (tables.files.size() != 2)
    return Fail(ErrorCode::kInvalidArgument, "a comparison needs two files");
  const std::vector<std::string> all;
  MR_ASSIGN_OR_RETURN(const std::unique_ptr<JsonRows> first, OpenAsJson(tables, 0, all));
  MR_ASSIGN_OR_RETURN(const std::unique_ptr<JsonRows> second, OpenAsJson(tables, 1, all));
  std::string a, b;
  for (uint64_t row = 1;; ++row) {
    a.clear();
    b.clear();
    MR_RETURN_IF_ERROR(first->Append(1, a));
    MR_RETURN_IF_ERROR(second->Append(1, b));
    if (a != b) return Json{{"row", row}, {"first", Trim(a)}, {"second", Trim(b)}};
    if (a.empty()) return Json::object();
  }
}

}  // namespace mr::worker
