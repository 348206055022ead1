// Counts the work that a job loses with its workers, to detect a lack of progress. Volatile. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "common/base/ids.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

class LostWork {
 public:
  // A finished map of the job is about to lose its output, which `holder` stored.
  void OnMapLost(const JobEntry& job, const WorkerRef& holder);
  // A map lost its output under an earlier coordinator. All such losses count as one worker's.
  void OnEarlierLoss();
  // An attempt was lost with its worker while the job had `running` attempts.
  void OnAttemptLost(uint32_t running);
  void OnCompleted(Phase phase);

  // Whether several workers have lost outputs, and the losses cost more than copies would.
  bool KeepsLosingMaps(const JobEntry& job) const;
  // Whether the job has lost more finished maps than it ever had at once, with no net progress.
  bool RepeatsMaps(const JobEntry& job) const;
  // Whether the running attempts have been lost more than twice over since a task last completed.
  bool RepeatsAttempts() const { return attempts_ > 2 * uint64_t{most_running_}; }

  uint64_t maps() const { return maps_; }
  uint32_t most_finished() const { return most_finished_; }
  uint64_t attempts() const { return attempts_; }

 private:
  uint64_t maps_ = 0;
  uint64_t maps_since_reduce_ = 0;  // a completed reduce is progress that cannot be lost
  uint32_t most_finished_ = 0;      // the most maps that were finished at any loss
  uint32_t holders_ = 0;            // workers that have lost map outputs
  std::optional<WorkerRef> last_holder_;
  uint64_t attempts_ = 0;  // lost since a task last completed, which also resets most_running_
  uint32_t most_running_ = 0;
};

}  // namespace mr::coordinator
