#include "worker/task/tools/table_conditions.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/content.h"
#include "common/base/strings.h"
#include "common/options/conditions.h"
#include "worker/table/column_sources.h"
#include "worker/table/convert.h"

namespace mr::worker {
namespace {

constexpr uint64_t kComparedTextBytes = 64u << 10;

class ConditionCheck {
 public:
  ConditionCheck(const TableFiles& tables, std::vector<where::Condition> conditions)
      : tables_(tables), conditions_(std::move(conditions)), missing_(conditions_) {}

  Result<Json> Run() {
    for (size_t i = 0; i < tables_.files.size(); ++i) {
      const bool is_witness = !has_witness_ && !tables_.files[i].partition.empty();
      if (is_witness || !missing_.empty()) MR_RETURN_IF_ERROR(InspectFile(i, is_witness));
    }
    Json warnings = Json::array();
    if (first_ && !missing_.empty()) {
      const Error error = RefuseMissing(missing_.front(), *first_);
      if (has_seen_all_names_) return Fail(error);
      warnings.push_back(error.text + ". Only later rows that have it can be selected");
    }
    return Json{{"warnings", std::move(warnings)}, {"overridden", overridden_}};
  }

 private:
  struct SeenFile {
    std::string path;
    table::Column columns;
  };

  Status InspectFile(size_t index, bool is_witness) {
    const wire::InputFile& file = tables_.files[index];
    const std::unique_ptr<TableReader> reader = OpenOrNull(tables_, index, 1);
    if (reader == nullptr || (reader->parquet() != nullptr && reader->parquet()->is_placeholder()))
      return {};
    const table::Column found = reader->FindColumns().value_or(table::Column());
    if (found.children.empty()) return {};
    const Status fits = SelectNoColumns(*reader);
    if (!fits && fits.error().code == ErrorCode::kInvalidArgument) return fits;
    const table::Column all = reader->WithPartitionColumns(found);
    if (!first_) first_ = SeenFile{file.path, all};
    std::erase_if(missing_, [&](const auto& each) { return Find(all, each) != nullptr; });
    if (reader->format() == table::FileFormat::kJsonLines) {
      has_seen_all_names_ &=
          tables_.env.Stat(file.path).value_or(FileStat()).size_bytes <= kInferenceBytes &&
          ExpectedContent(file.path).kind == ContentKind::kPlain;
    }
    if (is_witness) FindOverridden(index, reader->format(), found);
    return {};
  }

  // Polars also stores partition values in its files. That must not prevent partition pruning.
  void FindOverridden(size_t index, table::FileFormat format, const table::Column& found) {
    has_witness_ = true;
    const auto partition = wire::ParsePartitionPath(tables_.files[index].partition);
    for (const where::Condition& condition : conditions_) {
      const wire::PartitionValue* given = where::FindPartitionValue(partition, condition.column);
      const table::Column* const own = Find(found, condition);
      if (given == nullptr || own == nullptr) continue;
      // As text, 10 is less than 9, but as the name of a directory, it is greater.
      const auto is_number = [](const where::Literal& literal) {
        return !literal.is_quoted && literal.reading.form == where::Reading::kNumber;
      };
      const bool orders_otherwise = own->kind == table::Kind::kText &&
                                    format != table::FileFormat::kCsv && condition.orders() &&
                                    is_number(condition.values.front());
      const std::string differs =
          given->value ? StrCat(where::Quoted(condition.column), "!=", where::Quoted(*given->value))
                       : condition.text;
      if (orders_otherwise || MayHaveRow(index, format, differs))
        overridden_.push_back(condition.column);
    }
  }

  // Tests a whole Parquet file, usually by its statistics, but only the beginning of other files.
  bool MayHaveRow(size_t index, table::FileFormat format, const std::string& condition) const {
    TableFiles one{tables_.env, tables_.config, {tables_.files[index]}};
    one.config.reading.where = {condition};
    const bool is_parquet = format == table::FileFormat::kParquet;
    const auto reader = OpenOrNull(one, 0, is_parquet ? UINT64_MAX : kComparedTextBytes);
    if (reader == nullptr || !SelectNoColumns(*reader)) return true;
    for (RecordReader::Batch batch; is_parquet || batch.first_offset < kComparedTextBytes;) {
      const Result<bool> more = reader->Next(batch);
      if (!more || !*more) return !more.has_value();
      if (!batch.records->empty() && batch.why_bad.empty()) return true;
    }
    return false;
  }

  // Ignores errors, because the job's own input check reports them.
  static std::unique_ptr<TableReader> OpenOrNull(const TableFiles& tables, size_t index,
                                                 uint64_t bytes) {
    Result<std::unique_ptr<TableReader>> reader = tables.Open(index, bytes);
    return reader ? std::move(*reader) : nullptr;
  }

  static const table::Column* Find(const table::Column& found, const where::Condition& condition) {
    const auto paths = table::LocateColumns(found, {&condition.column, 1}, "");
    return !paths || paths->front().empty() ? nullptr : &table::ColumnAtPath(found, paths->front());
  }

  static Error RefuseMissing(const where::Condition& condition, const SeenFile& file) {
    const bool is_directory =
        where::FindPartitionValue(wire::ParsePartitionPath(file.path), condition.column) != nullptr;
    const char* const advice =
        is_directory
            ? "Only directories below an input give columns: give the table's own directory"
            : "";
    const Error missing =
        table::RefuseMissingColumn(file.columns, condition.column, file.path, advice).value();
    return where::RefuseCondition(condition, missing.text).value();
  }

  const TableFiles& tables_;
  const std::vector<where::Condition> conditions_;
  std::vector<where::Condition> missing_;  // their columns are in no file so far
  std::optional<SeenFile> first_;
  bool has_seen_all_names_ = true;  // a row of JSON beyond the sample may have further members
  bool has_witness_ = false;
  std::vector<std::string> overridden_;
};

}  // namespace

Result<Json> CheckConditions(const TableFiles& tables) {
  MR_ASSIGN_OR_RETURN(auto conditions, where::ParseConditions(tables.config.reading.where));
  return ConditionCheck(tables, std::move(conditions)).Run();
}

}  // namespace mr::worker
