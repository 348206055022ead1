// What the coordinator learns about the partitions of a map output.
#pragma once

#include <vector>

#include "common/wire/job.h"
#include "worker/run/segment.h"

namespace mr::worker {

// Sets the bytes and records of each partition, and the digest of each band. Pure.
void SetPartitions(const std::vector<PartitionExtent>& extents, wire::MapResult& result);

}  // namespace mr::worker
