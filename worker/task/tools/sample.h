// Samples the keys that a job's map emits for a few places of its input. A job with total order
// needs them to choose its range bounds.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/io/env.h"
#include "common/wire/job.h"
#include "worker/plugin/app_library.h"
#include "worker/userjob/attempt_context.h"

namespace mr::worker {

struct SampleLimits {
  uint64_t records_per_split = 1000;
  // Each time the sample grows beyond this, every other key is dropped.
  size_t keys_max = kMaxSampledKeys;
  size_t key_bytes_max = kMaxSampledKeyBytes;  // of all kept keys together
  // How much of a Parquet file is read, at most, to choose the records of one split.
  uint64_t parquet_rows_per_split = 256u << 10;
  uint64_t parquet_bytes_per_split = 2u << 20;
};

struct SampledKeys {
  std::vector<std::string> keys;         // sorted
  std::optional<wire::Failure> failure;  // the first one of user code
};

// Runs map() over the first records of each split of `assignment` (a MapWork), or over as many rows
// from all over a Parquet file. Leaves out bad rows, and records
// at which user code fails: the job itself skips or reports them. Deterministic. Fails if the input
// cannot be read.
Attempted<SampledKeys> SampleKeys(Env& env, const mr_job_def& job,
                                  const wire::Assignment& assignment,
                                  const std::string& scratch_dir, const SampleLimits& limits);

}  // namespace mr::worker
