// Finds the columns of tables from their footers and first rows, for `mrtask table`.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"
#include "common/json/json.h"
#include "common/wire/job.h"
#include "worker/input/input_iterator.h"

namespace mr::worker {

struct TableFiles {
  // Opens a file for the rows that begin in its first `bytes`. Looks up its size if that is 0.
  Result<std::unique_ptr<TableReader>> Open(size_t index, uint64_t bytes = UINT64_MAX) const;
  // Replaces the archives by some of their members: see InputIterator::Sample().
  Result<TableFiles> Sample(bool inspects_inputs = false) const {
    MR_ASSIGN_OR_RETURN(StreamSample sample,
                        InputIterator::Sample(env, files, config, inspects_inputs));
    return TableFiles{*sample.env, config, std::move(sample.files), sample.has_all_members,
                      sample.env};
  }

  Env& env;
  wire::JobConfig config;
  std::vector<wire::InputFile> files;
  bool has_all_members = true;
  std::shared_ptr<Env> own_env = nullptr;  // of a sample
};

// Compares the files with config.reading.column, or else with `declared`: "input_columns" of
// DescribeJson(). Returns {"warnings": [...], "parquet_bytes", "reads_partitions", "has_optional",
// "lacks_optional": whether a file may lack an optional column}. Errors: kInvalidArgument for the
// first file that does not fit; those of TableReader.
//
// For a job without such columns, `declared` is {"has_all_files": BOOL}: whether these are all of
// its inputs. It may have "has_all_outputs": the others belong to the same outputs of jobs. The
// files, their receipts and the job's table::ColumnRequest then decide the columns, and the result
// also has "input_schema" for JobConfig, and "has_guesses": whether sampled text has decided a
// type.
Result<Json> CheckTableFiles(const TableFiles& tables, std::string_view declared);

// With SplitConfig::split_lines, returns {"cuts", "step"}: InputFile::cuts of each file, and the
// rows between two cuts. Otherwise, returns {"rows", "bytes"} of a sample: all of each Parquet
// file, and the beginning of each text. Files that cannot be cut are left out of both.
Result<Json> MeasureRows(const TableFiles& tables);

// Returns {"tables": [...]}, with an object for the files of each format and set of columns:
//   {"path" (of the first one), "format": wire::Format::name, "files", "size_bytes",
//    "rows", "row_groups", "created_by" (null if unknown), "columns", "struct"}
// With `skips_others`, leaves out files that are not tables. `name`: of the struct. With
// ReadingConfig::where, it counts the rows that pass.
Result<Json> DescribeTableFiles(const TableFiles& tables, std::string_view name, bool skips_others);

}  // namespace mr::worker
