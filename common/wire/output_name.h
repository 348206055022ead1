// Names of the files that tasks publish.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/wire/job.h"

namespace mr::wire {

// What the name of a file says about its content. kText stands for anything else, also JSON lines.
enum class PartFormat : uint8_t { kText, kParquet, kCsv, kTsv };

// "part-r-00003", "errors-m-00120.gz", "part-m-00001.csv.zst". `compression` does not apply to
// Parquet: "part-r-00003.parquet".
std::string OutputFileName(std::string_view output, const TaskId& task, Compression compression,
                           PartFormat format = PartFormat::kText);

// The format of every task's main file. None: the job may keep rows of its input, so each task
// chooses.
std::optional<PartFormat> MainPartFormat(const JobConfig& config);

}  // namespace mr::wire
