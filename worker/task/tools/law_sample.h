// Reads the first records of input files into memory, for `mrtask test`.
#pragma once

#include <cstdint>
#include <map>
#include <mr/test/records.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr::worker {

// Where a row of a converted input is.
struct RowPlace {
  uint64_t text_offset = 0;  // in test::Input::text
  uint64_t file_offset = 0;
  uint64_t row = 0;  // in a Parquet file, from 1; otherwise 0
};

struct InputSample {
  std::vector<mr::test::Input> inputs;
  uint64_t bytes = 0;
  // By path, for the inputs whose text is not that of their file.
  std::map<std::string, std::vector<RowPlace>> converted;
};

// With ReadingConfig::column, a line-reading job gets a value as one record, with its line breaks.
// So the test host must end its records at this delimiter, which no UTF-8 text contains.
inline constexpr char kValueFormat[] = "delimited:\\xff\\xff";
// What follows each value of ReadingConfig::column in the sample.
inline std::string_view EndOfValue(const wire::ReadingConfig& reading) {
  return reading.input_format == wire::InputFormat::kBlocks ? "\n" : "\xff\xff";
}

struct InputSampleLimits {
  uint64_t file_bytes = 0;   // of each file
  uint64_t total_bytes = 0;  // shared evenly
};

// Takes whole records (from blocks: whole lines) until the total is reached, but at least one from
// each file. Each text is the decompressed beginning of its file, so offsets are the same in both.
// Only the last line may have another end: always "\n".
//
// The test host knows only text. So a table is converted to the values of ReadingConfig::column, if
// that is set, and otherwise Parquet to JSON lines with the columns that `job` needs. So is text,
// unless wire::HasOwnRows(). Errors: those of RecordReader and TableReader.
Result<InputSample> SampleInputs(Env& env, const wire::JobConfig& config,
                                 const std::vector<wire::InputFile>& files,
                                 const InputSampleLimits& limits, const mr_job_def* job = nullptr);

}  // namespace mr::worker
