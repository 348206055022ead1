// Reads the rows of a table in any format of common/wire/formats.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "worker/input/record_reader.h"
#include "worker/table/column_list.h"
#include "worker/table/column_sources.h"
#include "worker/table/convert.h"
#include "worker/table/input_schema.h"
#include "worker/table/parquet/parquet_file.h"
#include "worker/table/row_selection.h"
#include "worker/table/schema.h"
#include "worker/table/source_rows.h"
#include "worker/table/text/partition_columns.h"

namespace mr::table {
struct CsvLayout;
}

namespace mr::worker {

// How much of a text file TableReader::FindColumns() looks at.
inline constexpr uint64_t kInferenceBytes = 1u << 20;

// The part of a task's memory that a reader of Parquet may use.
inline table::MemoryShare ParquetReaderShare(uint64_t task_bytes) { return {task_bytes, 2}; }

// What the reader of a format is created from. Only `env` must outlive the reader.
struct TableInput {
  Env& env;
  const wire::Split& split;
  const wire::JobConfig& config;
  const wire::ReadRequest& request;
  table::FileFormat format;
  // Limits on a row follow from `config` instead, so that the same rows are bad on every worker.
  table::MemoryShare memory;
};

// Call Select() once, and then Next(). A batch has a record for each row, as mr_abi.h describes
// them, and at most table::kBatchRowsMax rows or table::kBatchBytesMax bytes. It may be empty. A
// bad row is a batch of its own (Batch::why_bad). The head of a CSV file is not a row.
//
// Deleted rows and rows that fail ReadingConfig::where are left out before they are converted; the
// others keep their offsets and numbers. InputFile::partition gives the columns that the file
// lacks.
//
// A line belongs to the split that has its first byte, and so does a row group, unless
// PlanResults::divided_group_bytes applies. Further errors of Next(): those of
// table::ParquetReader.
class TableReader : public RecordReader {
 public:
  // wire::ExpectedFormat() explains how the format of the file is recognised. Reads the footer
  // of a Parquet file, and the head of a CSV file. For a whole file, pass {file, 0, size_bytes};
  // Compression::kAuto is fine. `env` must outlive the reader. `task_bytes`: the task's memory, if
  // it is less than JobLimits::task_memory_bytes.
  //
  // Errors: those of RecordReader::Open() and table::ParquetReader::Open(); kInvalidArgument if the
  // name promises Parquet and the content is something else, or the layout of CSV is unclear.
  static Result<std::unique_ptr<TableReader>> Open(Env& env, const wire::Split& split,
                                                   const wire::JobConfig& config,
                                                   std::optional<uint64_t> task_bytes = {});

  table::FileFormat format() const { return source_file_.format; }
  // For the footer's metadata, or to read batches as they are stored instead of calling Select()
  // and Next(). Its batches and counts include deleted rows. Null for text.
  virtual table::ParquetReader* parquet() { return nullptr; }
  virtual const table::CsvLayout* csv_layout() const { return nullptr; }  // null unless it is CSV
  // All columns of the file. For text, they are inferred from the rows in its first MiB, whatever
  // the split; a file without rows may have none. Errors: those of Next().
  virtual Result<table::Column> FindColumns() = 0;
  // `found` plus the partition columns that it lacks, typed by PlanResults::partition_types.
  table::Column WithPartitionColumns(table::Column found) const;
  // For each declared column, its partition value; null if the file has the column, or there is no
  // value. A row of JSON lines may still have its own value. Errors: those of Select().
  Result<std::vector<const wire::PartitionValue*>> FindGiven(const table::Column& declared);
  // The row groups of the whole Parquet file that may satisfy the conditions. Errors: see Select().
  virtual Result<std::vector<table::RowGroup>> SelectedRowGroups() {
    return std::vector<table::RowGroup>();
  }

  // Allows the reader to leave out rows outside the range. Call it before Select().
  virtual Status Narrow(const table::TextRange& /*range*/) { return {}; }

  struct Selection {
    // Has passed CheckDeclarable(). Its names follow the rule of mr/detail/column_names.hpp.
    // Null: PlanResults::input_schema. Without one, the file's own columns, or those that the job's
    // ColumnRequest names.
    const table::Column* declared = nullptr;
    bool stores_all = false;  // Batch::stored has the undeclared columns, too
    bool needs_all = false;   // a Parquet or CSV file may not lack a nullable column either
    bool is_compact = false;  // see MR_JOB_COMPACT_COLUMNS
  };
  // Errors: kInvalidArgument if a column is missing or has another type (table::MatchColumns());
  // those of FindColumns() and table::ParquetReader::Select(). With PlanResults::input_schema, a
  // file without rows always fits, so Next() returns the errors about columns.
  Status Select(const Selection& selection);
  // The columns of Batch::rows after Select(). During Prepare(), table::ColumnSources::read.
  const table::Column& columns() const { return columns_; }
  const ArrowSchema& schema() const { return schema_->get(); }
  // All partition columns as a JSON object; empty if there are none. Valid after Select().
  std::string_view partition_json() const { return partition_json_; }

  // The names of the file's columns and partition columns. For JSON lines, these are the members
  // of the first `rows` rows that Next() reads after NoteNames().
  void NoteNames(size_t rows) { naming_rows_ = rows; }
  std::vector<std::string> Names();

  Result<bool> Next(Batch& batch) final;
  std::vector<Doubt> CheckData(Env& env, const wire::Split& split,
                               const wire::JobConfig& config) override;
  const table::SourceFile* source_file() const final { return &source_file_; }

 protected:
  explicit TableReader(const TableInput& input) : env_(input.env), split_(input.split) {
    source_file_.format = input.format;
  }

  // The file's columns, in which Select() looks up the job's columns by name; types are ignored.
  // Returns nothing if each row names its own columns.
  virtual Result<std::optional<table::Column>> FindNames();
  // `required`: columns(), but those that the file must have are not nullable.
  virtual Status Prepare(const table::Column& required, bool stores_all) = 0;
  // As Next(), but the batch includes the bad rows, which `bad` lists.
  virtual Result<bool> ReadRows(Batch& batch, std::vector<table::BadRow>& bad) = 0;

  // For ReadRows(), if rows are not text: a record of one byte for each row, so that the offset of
  // a row is its number. Valid until the next call.
  const std::vector<mr_bytes>* PlacesOfRows(size_t count);
  // For an error of reading the file. A file that is being overwritten looks damaged, so a change
  // takes precedence.
  tl::unexpected<Error> ExplainReadError(const Error& error) const;

  // For ReadRows(): keeps only these records of the batch, which has no `rows` yet. The list is
  // ascending, and must outlive the batch.
  void KeepRecords(std::span<const uint32_t> indexes, Batch& batch);

  // For formats without text rows. Prepare() binds the conditions to all columns of the file, and
  // then names the columns of Batch::stored. ReadRows() converts the rows that pass to Batch::rows.
  Status BindConditions(const table::Column& all);
  Status BeginConversion(const table::Column& stored);
  void Convert(Batch& batch, std::vector<table::BadRow>& unreadable,
               std::vector<table::BadRow>& bad, std::span<const uint32_t> deleted = {});

  Env& env_;
  const wire::Split split_;
  const std::string& path_ = split_.file.path;
  std::vector<where::Condition> conditions_;
  std::vector<wire::PartitionValue> partition_;
  // The partition columns, for Prepare(). columns() includes them only for JSON lines.
  std::vector<table::GivenColumn> given_;
  std::unique_ptr<table::RowSelection> selection_;  // of BindConditions(); null if all rows pass
  Unselected unselected_;
  table::SourceFile source_file_;
  // For Prepare(), if the columns are those of PlanResults::input_schema. Its table is columns().
  std::optional<table::InputSchema> job_schema_;
  size_t naming_rows_ = 0;  // see NoteNames()
  table::Column json_names_;

 private:
  Result<table::Column> ColumnsOfJob();
  Status FindSources(const table::Column& found, table::Column& required);
  Status ExpandColumnList();
  void AllowCompactColumns();
  Status TakeGivenColumns();
  void AddGivenColumns();

  std::unique_ptr<table::BatchConverter> converter_;
  std::unique_ptr<table::ColumnList> column_list_;  // null unless a name lists several columns
  table::Column partition_types_;
  bool reads_partition_ = true;  // false if the job is known to read no partition column
  std::string partition_json_;
  std::vector<ArrowArray*> with_given_;  // the columns of whole_
  std::vector<mr_bytes> places_;
  std::vector<mr_bytes> kept_;
  std::string job_schema_text_;
  table::ColumnRequest request_;  // only without job_schema_text_
  table::Column columns_;
  std::optional<table::Column> named_;  // replaces columns_ in the check of optional columns
  std::optional<table::ColumnProjection> projection_;  // of the batches of ReadRows()
  Status fits_;                                        // a mismatch, reported at the first row
  std::unique_ptr<table::ExportedSchema> schema_;
  Batch whole_;  // from ReadRows()
  size_t size_ = 0;
  size_t next_ = 0;  // the first row of whole_ that Next() has not returned
  std::vector<table::BadRow> bad_;
  size_t next_bad_ = 0;
  std::vector<mr_bytes> part_;
};

// For a caller that needs only the positions of the rows, or their text.
Status SelectNoColumns(TableReader& reader);

// Whether a split may be of a format without text rows, whose reader gets ParquetReaderShare().
// Opens only local files whose names do not tell.
bool HasParquetInput(Env& env, const std::vector<wire::Split>& splits,
                     const wire::ReadingConfig& reading);

}  // namespace mr::worker
