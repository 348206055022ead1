// Asks `mrtask table` about tables: Parquet, JSON lines and CSV. Only mrtask loads Apache Arrow.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/json/json.h"
#include "common/wire/job.h"
#include "submit/config/settings.h"

namespace mr::submit {

// Whether the file is Parquet by its content, or should be by its name. False if it is unreadable.
bool IsParquetFile(Env& env, const std::string& path);

// `format`: of a column, in the Arrow C Data Interface.
bool IsIntegerFormat(std::string_view format);

// For commands that read tables without a job: the stores, --where and the options for CSV.
// Errors: kUsage.
Result<wire::JobConfig> TableSettings(const Settings& settings);

// All of the following read spec.inputs, with the stores and the options for text of spec.config.
// Their errors are those of reading the files.

struct TableCheck {
  // Takes in the check of some of the inputs. `which` precedes its warnings.
  void Add(const TableCheck& part, const std::string& which) {
    for (const std::string& warning : part.warnings) warnings.push_back(which + warning);
    parquet_bytes += part.parquet_bytes;
    reads_partitions |= part.reads_partitions;
    has_guesses |= part.has_guesses;
  }

  std::vector<std::string> warnings;
  uint64_t parquet_bytes = 0;     // of the files that are not opened, names decide
  bool reads_partitions = false;  // a directory gives one of the declared columns
  // For a job that declares no columns.
  std::string input_schema = {};
  bool has_guesses = false;  // a sample of text has decided a type
};
// Compares the declared columns with the first 300 files. `columns_json`: "input_columns" of
// `mrtask describe`; ignored if config.reading.column is set. Without either, it decides the job's schema
// from about as many files, spread over all inputs. Errors: kInvalidArgument if they do not fit.
Result<TableCheck> CheckTables(const wire::JobSpec& spec, const std::string& columns_json);

struct ConditionReport {
  std::vector<std::string> warnings;
  std::vector<std::string> overridden;  // columns whose directories must not be skipped
};
// Compares config.reading.where with the inputs (worker/task/tools/table_conditions.h).
Result<ConditionReport> CheckConditions(wire::JobSpec spec);

// About how many rows or lines the inputs have; 0 if that cannot be found out.
uint64_t EstimateRows(const wire::JobSpec& spec);
// Sets InputFile::cuts if the job has wire::SplitsByRows().
Status FindRowCuts(wire::JobSpec& spec);

// An array with an object for each group of files that have the same format and columns
// (worker/task/tools/table_inspect.h). config.name names the struct.
Result<Json> DescribeTables(const wire::JobSpec& spec);

// Passes the rows to `sink` as JSON lines, piece by piece, until it returns false. `columns`: names
// with commas between them; empty for all. If config.writing.output_format is kParquet, it passes them
// as worker/task/tools/table_pieces.h describes, and `columns` is the output's entry in its
// receipt.
Status ReadTables(const wire::JobSpec& spec, const std::string& columns,
                  std::optional<uint64_t> rows_max,
                  const std::function<bool(std::string_view)>& sink);

struct RowDifference {
  uint64_t row = 0;           // from 1
  std::string first, second;  // as JSON; empty if the file has no such row
};
// The first row in which two Parquet files differ.
Result<std::optional<RowDifference>> CompareTables(const wire::JobSpec& spec);

}  // namespace mr::submit
