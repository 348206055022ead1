// Bounds tasks by control groups, and says so when one fails because of that.
#pragma once

#include <cstdint>

#include "common/wire/job.h"
#include "worker/diagnosis/death.h"
#include "worker/sandbox/task_groups.h"

namespace mr::worker {

class GroupLimits {
 public:
  // `groups`: null if this worker has none; then all functions do nothing. `output_memory`: the
  // kernel charges a map output in memory to the task that has written it, as long as it exists.
  GroupLimits(TaskGroups* groups, uint64_t output_memory)
      : groups_(groups), output_memory_(output_memory) {}

  void Add(uint64_t id);  // before the process is started
  void Limit(uint64_t id, uint64_t memory_bytes, uint32_t slots);
  // At the end of each attempt: `outcome` may be a consequence of a limit.
  void Judge(uint64_t id, wire::AttemptOutcome& outcome);
  // When the process and all that it started have ended.
  GroupVerdict End(uint64_t id);

 private:
  TaskGroups* groups_;
  const uint64_t output_memory_;
};

}  // namespace mr::worker
