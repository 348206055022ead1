// What a job's own page shows beyond the list of jobs. Pure.
#pragma once

#include <vector>

#include "common/wire/views.h"
#include "coordinator/core/components/core_context.h"

namespace mr::coordinator {

// The largest partitions of the map output, largest first, with the frequent keys in them.
std::vector<wire::PartitionView> LargestPartitions(const JobEntry& job, const JobRun& run);

// The view for a client that watches the job. `details`: with the fields that otherwise stay empty.
wire::JobView WatchedView(CoreContext& core, JobId job, bool details);

}  // namespace mr::coordinator
