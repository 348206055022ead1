#include "worker/run/map_result.h"

#include "common/wire/bands.h"

namespace mr::worker {

void SetPartitions(const std::vector<PartitionExtent>& extents, wire::MapResult& result) {
  std::vector<uint64_t> bytes, records, digests;
  for (const PartitionExtent& extent : extents) {
    bytes.push_back(extent.bytes);
    records.push_back(extent.records);
    digests.push_back(extent.digest);
  }
  result.partition_bytes = bytes;
  result.partition_records = records;
  result.partition_digests = wire::DigestsOfBands(digests);
  result.banded_partitions = 0;
}

}  // namespace mr::worker
