// Asks `mrtask table` about tables: Parquet, JSON lines and CSV. Only mrtask loads Apache Arrow.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/json/json.h"
#include "common/wire/diagnostic.h"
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
  // Merges the result for a subset of the inputs, prefixing its warnings with `which`.
  void Add(const TableCheck& part, const std::string& which) {
    for (const wire::Diagnostic& warning : part.warnings)
      warnings.push_back(wire::Prefixed(which, warning));
    parquet_bytes += part.parquet_bytes;
    reads_partitions |= part.reads_partitions;
    has_guesses |= part.has_guesses;
    sampled_names.insert(part.sampled_names.begin(), part.sampled_names.end());
  }

  wire::Diagnostics warnings;
  uint64_t parquet_bytes = 0;     // files that were not opened are judged by their names
  bool reads_partitions = false;  // a declared column is a partition column
  std::map<std::string, std::string> sampled_names = {};  // see wire::PlanResults
  // For a job that declares no columns.
  std::string input_schema = {};
  bool has_guesses = false;  // a type was inferred from a sample of text
};
// Compares the declared columns with the first 300 files. `columns_json`: "input_columns" of
// `mrtask describe`; ignored with --columns. Without either, infers the job's schema from about 300
// files spread over all inputs. Errors: kInvalidArgument if the files do not fit the columns.
Result<TableCheck> CheckTables(const wire::JobSpec& spec, const std::string& columns_json);

struct ConditionReport {
  wire::Diagnostics warnings;
  std::vector<std::string> overridden;  // partition columns that the files also have, so no pruning
  std::vector<std::string> text_columns;  // partition columns that the files also have, as text
  std::string types;                      // an entry of where::TypesByTag
};
// Compares config.reading.where with the inputs (worker/task/tools/table_conditions.h).
Result<ConditionReport> CheckConditions(wire::JobSpec spec);

// About how many rows or lines the inputs have; 0 if that cannot be found out.
uint64_t EstimateRows(const wire::JobSpec& spec);
// Sets InputFile::cuts if the job has wire::SplitsByRows(). Returns the rows between two cuts, or
// 0.
Result<uint64_t> FindRowCuts(wire::JobSpec& spec);
// Returns {"files", "rest"}: how many inputs hold the first ReadingConfig::limit rows, and how much
// of the limit remains for the last of these inputs.
Result<Json> FindFirstRows(const wire::JobSpec& spec);

// An array with an object for each group of files that have the same format and columns
// (worker/task/tools/table_inspect.h). config.name names the struct. With `may_sample`, about 300
// files stand for all.
Result<Json> DescribeTables(wire::JobSpec spec, bool may_sample = false);

// Streams the rows to `sink` as JSON lines until it returns false. `columns`: comma-separated
// names; empty for all. If the output format is kParquet, the rows are encoded as in
// worker/task/tools/table_pieces.h, and `columns` is the output's entry in its receipt.
Status ReadTables(const wire::JobSpec& spec, const std::string& columns,
                  std::optional<uint64_t> rows_max,
                  const std::function<bool(std::string_view)>& sink);
// Passes TSV or JSON lines to `sink` as worker/table/text/result_table.h describes.
Status ReadTextPieces(const wire::JobSpec& spec, const Json& table,
                      const std::function<bool(std::string_view)>& sink);

struct RowDifference {
  uint64_t row = 0;           // from 1
  std::string first, second;  // as JSON; empty if the file has no such row
};
// The first row in which two Parquet files differ.
Result<std::optional<RowDifference>> CompareTables(const wire::JobSpec& spec);

// Fails if --members matches nothing, and warns of an unused pattern. Gives up on large archives.
Result<TableCheck> CheckMembersMatch(const wire::JobSpec& spec);

}  // namespace mr::submit
