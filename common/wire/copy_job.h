// The job of the bundled plugin `copy`, with which a pipeline copies the last round of a loop.
#pragma once

#include "common/wire/job.h"

namespace mr::wire {

inline constexpr char kCopyJobName[] = "mr.copy";

// Each task of such a job reads one file, and writes one file of the same name instead of a part of
// its own. The input's tag is the number of its records.
inline bool IsCopyJob(const JobConfig& config) {
  return config.code.job_name == kCopyJobName && config.splits.per_file;
}

}  // namespace mr::wire
