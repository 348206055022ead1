// Reads the first records of input files into memory, for `mrtask test`.
#pragma once

#include <cstdint>
#include <mr/test/records.hpp>
#include <vector>

#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr::worker {

struct InputSample {
  std::vector<mr::test::Input> inputs;
  uint64_t bytes = 0;
};

struct InputSampleLimits {
  uint64_t file_bytes = 0;   // of each file
  uint64_t total_bytes = 0;  // shared evenly
};

// Takes whole records (from blocks: whole lines) until the total is reached, but at least one from
// each file. Each text is the decompressed beginning of its file, so offsets are the same in both.
// Only the last line may have another end: always "\n". Errors: those of RecordReader.
Result<InputSample> SampleInputs(Env& env, const wire::JobConfig& config,
                                 const std::vector<wire::InputFile>& files,
                                 const InputSampleLimits& limits);

}  // namespace mr::worker
