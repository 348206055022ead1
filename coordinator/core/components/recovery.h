// What happens after a restart of the coordinator. Pure; one thread.
//
// The records contain the jobs and what they have completed. Which worker runs which attempt
// and holds which map output is not recorded: workers report it when they register again,
// within one lease.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "coordinator/core/live/job_run.h"
#include "coordinator/core/state/events.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

// Rebuilds a job's run from its records.
JobRun RecoverRun(const JobEntry& job, uint64_t epoch);

// The shallow run of an ended job: its counts, without reading any of its tasks.
JobRun RecoverShallowRun(const JobEntry& job, uint64_t epoch);

// Whether a worker may continue an attempt that was started before the restart.
bool MayAdopt(const State& state, uint64_t epoch, const AttemptId& attempt);

// How long the coordinator waits for workers. At first, no recovered task starts, because a worker
// may already be running it: the cluster settles. After that, new attempts start. Publishing
// attempts and map outputs that no worker has reported are given up after one lease.
class Recovery {
 public:
  // `jobs`: the active jobs. Without any, the coordinator does not wait.
  void Begin(std::set<JobId> jobs, const CoreOptions& options, Time now);
  // If as many workers are alive as expected, the cluster has settled. `expected`: 0 = unknown.
  void CountWorkers(uint32_t alive, uint32_t expected, Time now);

  // The coordinator has stalled from `since` on. If workers could still return then, they have at
  // least until `until`.
  void ForgiveStall(Time since, Time until);

  // Until when workers may return, even if no job was active at the start.
  Time return_by() const { return return_by_; }
  bool settling() const { return settle_by_.has_value(); }
  // Workers that have attempts or outputs of the job may still return.
  bool Awaits(JobId job) const { return jobs_.contains(job); }
  // When that wait ends; `now` if the job awaits no worker.
  Time AwaitsUntil(JobId job, Time now) const;
  // The job's commit may have started before the restart, so it is too late to kill the job.
  bool MayHaveCommitted(JobId job) const { return committing_.contains(job); }
  void NoteCommit(JobId job) { committing_.insert(job); }

  // True once, when the cluster has settled.
  bool TakeSettled(Time now);
  // Returns the waiting jobs once, when one lease has passed. Otherwise empty.
  std::set<JobId> TakeOverdue(Time now);
  Time next_deadline() const;

  void Forget(JobId job);

 private:
  std::set<JobId> jobs_;
  std::set<JobId> committing_;
  std::optional<Time> settle_by_;
  Time return_by_{};
  std::optional<Time> recover_by_;  // return_by_, while jobs wait
};

}  // namespace mr::coordinator
