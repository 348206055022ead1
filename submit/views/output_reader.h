// Reads a job's output: the part files of a directory in order, decompressed by their names.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"
#include "common/output/part_reader.h"
#include "common/wire/job.h"
#include "submit/request/table_tool.h"

namespace mr::submit {

inline constexpr std::string_view kMainOutput = "part";

// The files part-r-00000 …, or part-m-… of a map-only job, also in partitions. Only those of one
// task if `part` is given; `path` itself if it is a file. `name`: of a named output instead.
// Errors: kNotFound if there is no such output.
Result<std::vector<std::string>> OutputParts(Env& env, const std::string& path,
                                             std::optional<uint64_t> part,
                                             std::string_view name = kMainOutput);

// The names of the other outputs in a job's directory, sorted: "errors" for errors-r-00003.
std::vector<std::string> NamedOutputs(Env& env, const std::string& directory);

struct OutputReading {
  std::string columns = {};  // only these, with commas between them; all parts must be tables
  std::optional<uint64_t> lines_max = {};
  bool ends_lines = false;      // a part that does not end with a line end gets one
  wire::JobConfig config = {};  // the stores, and how to read CSV
};
// ReadOutputFile() for all parts, but the rows of Parquet files become JSON lines. Errors: also
// those of ReadTables().
Status ReadOutput(Env& env, const std::vector<std::string>& parts, const OutputReading& reading,
                  const ByteSink& sink);

// The first row in which two Parquet files differ. `config` has the stores.
Result<std::optional<RowDifference>> CompareParquet(const wire::JobConfig& config,
                                                    const std::string& first,
                                                    const std::string& second);

}  // namespace mr::submit
