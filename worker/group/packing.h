// Which jobs may have packed runs. Maps and reduces must agree on it.
#pragma once

#include "common/abi/mr_abi.h"
#include "common/wire/job.h"
#include "worker/run/pack.h"

namespace mr::worker {

inline bool MayBePacked(const wire::JobConfig& config, const mr_job_def& job) {
  return config.plan.pack_shuffle && config.shuffle.reducers <= kMaxPackedPartitions &&
         job.partition_kind != MR_PARTITION_RANGE;
}

}  // namespace mr::worker
