// Encodes the index at the end of a run file. Format: FORMAT.md.
#pragma once

#include <span>
#include <string>

#include "worker/run/segment.h"

namespace mr::worker {

inline constexpr uint32_t kMaxPartitions = 1u << 20;  // per job
inline constexpr uint32_t kRunVersion = 2;

// Appends the index entry of a partition. `extents`: its adjacent segments, one for each map.
void AppendIndexEntry(uint32_t partition, std::span<const PartitionExtent> extents,
                      std::string& out);
// Appends what follows the last entry. `maps`: those of a merged run, by task index; else empty.
void AppendRunTail(uint64_t index_offset, uint32_t partitions, std::span<const AttemptId> maps,
                   std::string& out);

// The bytes that follow the blocks of a merged run.
uint64_t MergedIndexBytes(uint32_t partitions, size_t maps);

// The whole index of a run that is not merged, for a file with `index_offset` bytes of blocks.
// `version`: 1 or 2.
std::string EncodeRunIndex(std::span<const PartitionExtent> extents, uint64_t index_offset,
                           uint32_t version);

}  // namespace mr::worker
