// Decides which of a worker's map outputs become one merged run, and when. Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "common/base/ids.h"

namespace mr::worker {

struct MergeBatch {
  std::vector<AttemptId> maps;  // different ones, of one job
  uint64_t bytes = 0;           // of their files
};

class MergePlanner {
 public:
  static constexpr size_t kFullBatch = 64;
  static constexpr size_t kLeastBatch = 4;
  // A batch needs as much space again while it is merged.
  static constexpr uint64_t kFullBatchBytes = uint64_t{8} << 30;
  // Up to this size, the system calls for a segment cost more than a copy of its bytes. Larger
  // segments gain only if they have to be read from a disk.
  static constexpr uint64_t kTinySegmentBytes = 16u << 10;

  // `memory_bytes`: outputs of one job beyond this size are not all in the page cache.
  explicit MergePlanner(uint64_t memory_bytes) : memory_bytes_(memory_bytes) {}

  void AddOutput(const AttemptId& map, uint64_t file_bytes, uint32_t partitions);
  // Allows partial batches, because few maps finish once the job's reduces have begun.
  void ReducesBegin(JobId job);
  void Stop(JobId job);  // no more of its outputs are merged
  void Forget(JobId job) { jobs_.erase(job); }

  // Each output is in at most one batch.
  std::optional<MergeBatch> NextBatch();

 private:
  struct Output {
    AttemptId map;
    uint64_t bytes = 0;
  };
  struct JobOutputs {
    std::deque<Output> waiting;
    std::vector<Output> deferred;  // until the job has outgrown the memory
    uint64_t bytes = 0;            // of all of its outputs
    bool reduces = false;
    bool stopped = false;
  };
  static std::optional<MergeBatch> TakeBatch(JobOutputs& job);

  const uint64_t memory_bytes_;
  std::map<JobId, JobOutputs> jobs_;
};

}  // namespace mr::worker
