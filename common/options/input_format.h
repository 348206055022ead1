// How the files of a job become records, as users and plugins write it: --input-format and
// mr_job_def::input_format. Pure.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/wire/job.h"

namespace mr {

// Sets input_format, record_bytes and delimiter from "lines", "blocks", "csv", "stanzas",
// "delimited:SEP", "whole", "fixed:N" or "file". SEP may contain \0 \t \n \r \\ and \xHH. Errors:
// kInvalidArgument.
Status ParseInputFormat(std::string_view text, wire::JobConfig& config);
// The reverse. Empty if this version does not know the format.
std::string InputFormatText(const wire::JobConfig& config);

// Checks that the format and the options for it fit together. Errors: kInvalidArgument.
Status CheckInputFormat(const wire::JobConfig& config);

// Whether the engine cuts the files into records. For the others, one call of map() gets the file.
constexpr bool HasRecords(wire::InputFormat format) {
  return format != wire::InputFormat::kWhole && format != wire::InputFormat::kFile;
}

// The largest header that --skip-header leaves out of a file that several tasks read.
inline constexpr uint64_t kHeaderBytesMax = 1u << 20;

// Whether several tasks may each read a part of the file. `has_data_begin`: the end of its header
// is known.
bool CanBeCut(const wire::JobConfig& config, wire::Compression compression, bool has_data_begin);
inline bool CanBeCut(const wire::JobConfig& config, const wire::InputFile& file) {
  return CanBeCut(config, file.compression, file.data_begin > 0);
}

}  // namespace mr
