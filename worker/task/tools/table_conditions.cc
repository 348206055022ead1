#include "worker/task/tools/table_conditions.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/content.h"
#include "common/base/strings.h"
#include "common/json/diagnostics.h"
#include "common/options/condition_types.h"
#include "common/wire/diagnose.h"
#include "worker/table/column_sources.h"
#include "worker/table/convert.h"
#include "worker/table/text/csv_sample.h"
#include "worker/table/text/line_selection.h"
#include "worker/task/tools/recorded_columns.h"

namespace mr::worker {
namespace {

constexpr uint64_t kComparedTextBytes = 64u << 10;
constexpr size_t kTypeSampleFiles = 16;

class ConditionCheck {
 public:
  ConditionCheck(const TableFiles& tables, std::vector<where::Condition> conditions)
      : tables_(tables), conditions_(std::move(conditions)), missing_(conditions_) {}

  Result<Json> Run() {
    for (size_t i = 0; i < tables_.files.size(); ++i) {
      const bool is_witness = !has_witness_ && !tables_.files[i].partition.empty();
      if (is_witness || !missing_.empty()) MR_RETURN_IF_ERROR(InspectFile(i, is_witness));
    }
    if (first_ && !missing_.empty()) {
      const Error error = RefuseMissing(missing_.front(), *first_);
      if (has_seen_all_names_) return Fail(error);
      warnings_.push_back(wire::Diagnose<"where-column-unseen">(error.text));
    }
    MR_RETURN_IF_ERROR(DecideTextTypes());
    return Json{{"warnings", ToJson(warnings_)},
                {"overridden", overridden_},
                {"text_columns", text_columns_},
                {"types", types_[""]}};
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
    const table::Column all = reader->WithPartitionColumns(found);
    if (!first_) first_ = SeenFile{file.path, all};
    std::string letters;
    for (const where::Condition& condition : conditions_) {
      MR_ASSIGN_OR_RETURN(const auto paths,
                          table::LocateColumns(found, {&condition.column, 1}, file.path));
      where::ComparedType type;
      if (!table::HasTextRows(reader->format()) && !paths.front().empty()) {
        MR_ASSIGN_OR_RETURN(type, CheckStoredColumn(condition, found, paths.front(), file.path));
      }
      letters += where::LetterOf(type);
      WarnOfLiterals(condition, all);
    }
    where::MergeTypes({{"", letters}}, types_);
    std::erase_if(missing_, [&](const auto& each) { return Find(all, each) != nullptr; });
    if (reader->format() == table::FileFormat::kJsonLines) {
      has_seen_all_names_ &=
          tables_.env.Stat(file.path).value_or(FileStat()).size_bytes <= kInferenceBytes &&
          ExpectedContent(file.path).kind == ContentKind::kPlain;
    }
    if (is_witness) MR_RETURN_IF_ERROR(FindOverridden(index, reader->format(), found));
    return {};
  }

  void Warn(const where::Condition& condition, wire::Diagnostic found) {
    found = where::InCondition(condition, std::move(found));
    if (std::ranges::count(warnings_, found.text, &wire::Diagnostic::text) == 0)
      warnings_.push_back(std::move(found));
  }

  // Warns of unquoted values that were probably not meant literally. `all`: the columns of a file.
  void WarnOfLiterals(const where::Condition& condition, const table::Column& all) {
    const table::Column* const column = Find(all, condition);
    for (const where::Literal& literal : condition.values) {
      if (literal.is_quoted || column == nullptr) continue;
      const bool is_number = literal.reading.form == where::Reading::kNumber;
      if (is_number && condition.decimal_comma && condition.values.size() == 2 &&
          !condition.is_extended)
        Warn(condition, wire::Diagnose<"where-decimal-comma">());
      if (is_number && column->kind == table::Kind::kFloat) continue;  // NaN is a value
      std::string advice = where::AdviceOnLiteral(condition, literal);
      if (literal.reading.form == where::Reading::kText &&
          Find(all, {"", literal.text}) != nullptr && advice.empty())
        advice = "Two columns cannot be compared";
      if (advice.empty()) continue;
      Warn(condition, wire::Diagnose<"where-literal">(Printable(literal.text, 80), advice));
    }
  }

  // For a column whose file stores its type. The result is binding if a literal has a spelling that
  // older workers do not know.
  Result<where::ComparedType> CheckStoredColumn(const where::Condition& condition,
                                                const table::Column& found,
                                                const table::ColumnPath& path,
                                                std::string_view file) {
    const table::Column& column = table::ColumnAtPath(found, path);
    if (column.kind == table::Kind::kNull) return {};
    MR_RETURN_IF_ERROR(table::ColumnCondition::Create(condition, found, path, file));
    const where::Reading::Form form = table::LiteralFormOf(column);
    if (column.kind == table::Kind::kText && OrdersByNumber(condition))
      Warn(condition, wire::Diagnose<"where-text-order">());
    if (form != where::Reading::kNumber && form != where::Reading::kTime) return {};
    for (const where::Literal& literal : condition.values) {
      if (literal.reading.has_zone && column.kind == table::Kind::kTimestamp &&
          !table::HasTimeZone(column))
        Warn(condition, wire::Diagnose<"where-as-utc">());
      if (literal.reading.form != form) return where::ComparedType{form, true};
    }
    return {};
  }

  static bool OrdersByNumber(const where::Condition& condition) {
    return condition.orders() && !condition.values.front().is_quoted &&
           condition.values.front().reading.form == where::Reading::kNumber;
  }

  // Samples evenly spaced files of JSON lines and CSV.
  Status DecideTextTypes() {
    std::vector<wire::InputFile> files = tables_.files;
    std::erase_if(files, [](const wire::InputFile& file) {
      return !file.table.empty() || file.path.ends_with(".parquet");
    });
    TableFiles sampled{tables_.env, tables_.config, {}};
    sampled.config.reading.where.clear();
    const size_t count = std::min(files.size(), kTypeSampleFiles);
    for (size_t i = 0; i < count; ++i) sampled.files.push_back(files[i * files.size() / count]);
    std::vector<where::ValueSample> samples(conditions_.size());
    // The job's own input check, or its tasks, report a file that cannot be read.
    for (size_t i = 0; i < count; ++i) {
      [[maybe_unused]] const Status read = SampleFile(sampled, i, samples);
    }
    if (!has_text_rows_) return {};
    const auto recorded = FindRecordedColumns(sampled, {}).common.value_or(table::Column());
    std::string letters;
    for (size_t i = 0; i < samples.size(); ++i) {
      const table::Column* const column = Find(recorded, conditions_[i]);
      if (column != nullptr) samples[i].recorded = table::LiteralFormOf(*column);
      samples[i].has_null_words = !tables_.config.reading.csv_null.empty();
      JudgeFields(conditions_[i], samples[i]);
      // Submission decides the type of a column that only directories have.
      const bool is_given = samples[i].values.empty() && IsInDirectories(conditions_[i]);
      MR_ASSIGN_OR_RETURN(const where::ComparedType type,
                          is_given ? where::ComparedType()
                                   : where::DecideType(conditions_[i], samples[i], warnings_));
      letters += where::LetterOf(type);
    }
    where::MergeTypes({{"", letters}}, types_);
    return {};
  }

  bool IsInDirectories(const where::Condition& condition) const {
    return std::ranges::any_of(tables_.files, [&](const wire::InputFile& file) {
      return where::FindPartitionValue(wire::ParsePartitionPath(file.partition),
                                       condition.column) != nullptr;
    });
  }

  // Adds the first values of a text file to the samples.
  Status SampleFile(const TableFiles& tables, size_t index,
                    std::vector<where::ValueSample>& samples) {
    const std::string& path = tables.files[index].path;
    const uint64_t bytes = kInferenceBytes / tables.files.size();
    MR_ASSIGN_OR_RETURN(const auto reader, tables.Open(index, bytes));
    if (!table::HasTextRows(reader->format())) return {};
    has_text_rows_ = true;
    MR_RETURN_IF_ERROR(SelectNoColumns(*reader));
    std::vector<std::unique_ptr<table::LineSelection>> collectors;
    for (size_t i = 0; i < samples.size(); ++i) {
      MR_ASSIGN_OR_RETURN(auto selection, table::LineSelection::Create({&conditions_[i], 1}, {},
                                                                       reader->csv_layout(), path));
      if (selection) collectors.emplace_back(std::move(selection))->CollectInto(samples[i]);
    }
    std::vector<uint32_t> unused;
    for (RecordReader::Batch batch; batch.first_offset < bytes;) {
      MR_ASSIGN_OR_RETURN(const bool more, reader->Next(batch));
      if (!more) break;
      for (const auto& collector : collectors) collector->Apply(*batch.records, unused);
    }
    return {};
  }

  // Sets ValueSample::may_be_codes by the rule of `describe`.
  static void JudgeFields(const where::Condition& condition, where::ValueSample& sample) {
    if (sample.values.empty() || condition.tests_null()) return;
    table::CsvColumnSample fields;
    for (const auto& [source, text, standard] : sample.values) {
      if (source == where::Source::kUntyped && !text.empty()) fields.Add(text, standard, {});
    }
    const table::CsvVerdict verdict = fields.Judge({condition.column, {}, 1, true});
    sample.may_be_codes = verdict.format == "u" || verdict.doubt != table::CsvVerdict::Doubt::kNone;
  }

  // Polars also stores partition values in its files. That must not prevent partition pruning.
  Status FindOverridden(size_t index, table::FileFormat format, const table::Column& found) {
    has_witness_ = true;
    const auto partition = wire::ParsePartitionPath(tables_.files[index].partition);
    for (const where::Condition& condition : conditions_) {
      const wire::PartitionValue* given = where::FindPartitionValue(partition, condition.column);
      const table::Column* const own = Find(found, condition);
      if (given == nullptr || own == nullptr) continue;
      const bool is_text = own->kind == table::Kind::kText && format != table::FileFormat::kCsv;
      if (is_text) text_columns_.push_back(condition.column);
      const std::string differs =
          where::Quoted(condition.column) +
          (given->value ? "!=" + where::Quoted(*given->value) : " is not null");
      const bool is_nested =
          std::ranges::none_of(found.children, [own](const auto& top) { return &top == own; });
      const bool has_others =
          MayHaveRow(index, format, differs) ||
          ((condition.holds_for_null() || is_nested) && given->value &&
           MayHaveRow(index, format, where::Quoted(condition.column) + " is null"));
      if (has_others && is_nested) {
        return where::RefuseCondition(
            condition,
            "both a directory and a member of a struct have this name, and their values differ. "
            "Select the directories with a pattern instead");
      }
      // As text, 10 is less than 9, but as the name of a directory, it is greater.
      if (has_others || (is_text && OrdersByNumber(condition)))
        overridden_.push_back(condition.column);
    }
    return {};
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
    const bool is_expression = condition.column.find_first_of(" ([+-*/%:~") != std::string::npos ||
                               where::Reading::Of(condition.column).form != where::Reading::kText;
    const char* const advice =
        is_directory
            ? "Only directories below an input give columns: give the table's own directory"
        : is_expression ? "Each condition begins with a column, as in 'n>5 and n<9'. There is no "
                          "OR or NOT, and there are no parentheses or functions"
                        : "";
    Error missing =
        table::RefuseMissingColumn(file.columns, condition.column, file.path, advice).value();
    missing.text = where::RefuseCondition(condition, missing.text).value().text;
    return missing;
  }

  const TableFiles& tables_;
  const std::vector<where::Condition> conditions_;
  std::vector<where::Condition> missing_;  // their columns are in no file so far
  std::optional<SeenFile> first_;
  // A row of JSON beyond the sample may have further members.
  bool has_seen_all_names_ = tables_.has_all_members;
  bool has_witness_ = false;
  std::vector<std::string> overridden_, text_columns_;
  wire::Diagnostics warnings_;
  bool has_text_rows_ = false;
  where::TypesByTag types_;  // for the empty tag
};

}  // namespace

Result<Json> CheckConditions(const TableFiles& tables) {
  MR_ASSIGN_OR_RETURN(auto conditions, where::ConditionsOf(tables.config));
  return ConditionCheck(tables, std::move(conditions)).Run();
}

}  // namespace mr::worker
