// Finds declared columns in rows of JSON or CSV, with the scanners of the SDK.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "worker/table/input_schema.h"
#include "worker/table/schema.h"
#include "worker/table/text/csv_spelling.h"

namespace mr::table {

class PartitionColumn;

// The members of mr_records that describe a CSV file.
struct CsvLayout {
  std::string_view head;
  char separator = ',';
  bool exact_width = false;
  CsvSpelling spelling = {};
};

// Parses lines into Arrow batches. Not thread-safe.
class TextColumns {
 public:
  // `declared` has passed CheckDeclarable(). Its names find the members of each row by the rule of
  // mr/detail/column_names.hpp, but must be exactly those of a CSV file's head (see FindSources()).
  static std::unique_ptr<TextColumns> ForJson(const Column& declared);
  // Errors: those of MatchColumns(), if the head lacks a column or CSV cannot hold its type.
  static Result<std::unique_ptr<TextColumns>> ForCsv(const Column& declared,
                                                     const CsvLayout& layout,
                                                     std::string_view path);
  // The same for columns whose types may be guesses. Check misfit() after each Parse().
  static std::unique_ptr<TextColumns> ForJson(const InputSchema& schema);
  static Result<std::unique_ptr<TextColumns>> ForCsv(const InputSchema& schema,
                                                     const CsvLayout& layout,
                                                     std::string_view path);
  virtual ~TextColumns() = default;

  // Only for JSON: a row that has no member for this declared column gets `value`, which must
  // outlive the parser.
  virtual void SetDefault(size_t /*column*/, const PartitionColumn& /*value*/) {}

  // `lines` are records of a RecordReader, without a CSV file's head. Returns a row for each, valid
  // until the next call. Sets `bad` to the bad rows, which hold placeholders, in ascending order.
  // As a RecordReader ensures, the 16 bytes after each line must be readable.
  virtual const ArrowArray& Parse(std::span<const mr_bytes> lines, std::vector<BadRow>& bad) = 0;

  // The first row that contradicts an inferred type. It must not be skipped like a bad row, because
  // the inference would then decide the result.
  const std::optional<BadRow>& misfit() const { return misfit_; }

 protected:
  std::optional<BadRow> misfit_;
};

// A column of nullable text for each name. Errors: kInvalidArgument if the head is malformed.
Result<Column> ColumnsOfCsvHead(const CsvLayout& layout, std::string_view path);

// The columns that a sample of a file's rows shows, in the order of their first appearance.
// Malformed rows are ignored. `csv` is null for JSON lines. A column with only nulls is
// Kind::kNull, and one with several kinds of JSON values is Kind::kOther.
Column InferColumns(std::span<const mr_bytes> lines, const CsvLayout* csv);

// How InferJsonColumns() treats strings that look like times.
enum class TimeStrings : uint8_t {
  kAreText,
  kAreTimes,   // if all strings of the column are times
  kMakeTimes,  // even among other values, and with nanoseconds: the job has declared a timestamp
};
// InferColumns() for the JSON members that `names` select, and with `adds_others` for all others
// too. A name that matches nothing gets no column.
Column InferJsonColumns(std::span<const mr_bytes> lines, std::span<const std::string> names,
                        bool adds_others, TimeStrings strings);

// Makes a column nullable at every depth, except for the keys of maps.
void AllowNulls(Column& column);

// MatchColumns() for a text file, of which `lines` are a sample. A column has the declared type if
// any of its values does, because the others are just bad rows. In CSV, the head decides which
// columns there are; in JSON lines, a sample without rows matches everything.
Result<std::vector<std::string>> MatchTextColumns(const Column& declared,
                                                  std::span<const mr_bytes> lines,
                                                  const CsvLayout* csv, std::string_view path);

}  // namespace mr::table
