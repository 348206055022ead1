// How long ended jobs are remembered: limited by their number and their age. Their tasks, which
// take most of the memory, may be forgotten earlier. Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "coordinator/core/state/events.h"
#include "coordinator/core/state/job_memory.h"

namespace mr::coordinator {

class History {
 public:
  void Began(JobId job);
  // After a restart, `now` is the time of the restart: the wall clock may have jumped since the job
  // ended.
  void Ended(JobId job, Time now, const JobMemory& memory);
  void Forgot(JobId job);

  // The oldest ended job, if there are too many, it is too old, or the options and inputs of all
  // need more than --state-memory and more than kSpecBytes.
  static constexpr uint64_t kSpecBytes = 256u << 20;
  std::optional<JobId> NextToForget(const CoreOptions& options, Time now) const;
  // The oldest ended job that has tasks, if those of ended jobs need too much memory.
  std::optional<JobId> NextToForgetTasks(const CoreOptions& options) const;
  void ForgotTasks(JobId job);
  const JobMemory& memory() const { return memory_; }  // of ended jobs
  // The job must have ended.
  Time EndOf(JobId job) const;

 private:
  struct Job {
    JobMemory memory;
    std::optional<Time> ended_at;
  };
  std::map<JobId, Job> jobs_;  // in the order of submission
  size_t ended_ = 0;
  JobMemory memory_;  // of these jobs
};

}  // namespace mr::coordinator
