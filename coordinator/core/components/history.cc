#include "coordinator/core/components/history.h"

#include <algorithm>
#include <utility>

#include "common/base/logging.h"

namespace mr::coordinator {

void History::Began(JobId job) {
  CHECK(jobs_.emplace(job, Job{}).second) << ToString(job) << " begins twice";
}

void History::Ended(JobId job, Time now, const JobMemory& memory) {
  const auto found = jobs_.find(job);
  CHECK(found != jobs_.end() && !found->second.ended_at) << ToString(job) << " is not active";
  found->second = {memory, now};
  ++ended_;
  memory_ += memory;
}

void History::Forgot(JobId job) {
  const auto found = jobs_.find(job);
  CHECK(found != jobs_.end() && found->second.ended_at) << ToString(job) << " has not ended";
  memory_ -= found->second.memory;
  --ended_;
  jobs_.erase(found);
  DCHECK(!jobs_.empty() || (ended_ == 0 && memory_.total() == 0))
      << "the sums do not match the jobs";
}

std::optional<JobId> History::NextToForget(const CoreOptions& options, Time now) const {
  if (ended_ == 0) return std::nullopt;
  const auto oldest = std::find_if(jobs_.begin(), jobs_.end(),
                                   [](const auto& job) { return job.second.ended_at.has_value(); });
  DCHECK(oldest != jobs_.end()) << "none of " << ended_ << " ended jobs is in the list";
  const size_t keep = std::max<size_t>(options.history, 1);
  const bool too_many =
      ended_ > keep || (ended_ > 1 && memory_.spec > std::max(options.state_memory, kSpecBytes));
  const bool too_old =
      options.history_age && *oldest->second.ended_at + *options.history_age <= now;
  return too_many || too_old ? std::optional(oldest->first) : std::nullopt;
}

std::optional<JobId> History::NextToForgetTasks(const CoreOptions& options) const {
  if (memory_.tasks + memory_.segments <= options.state_memory) return std::nullopt;
  const auto oldest = std::find_if(jobs_.begin(), jobs_.end(), [](const auto& job) {
    return job.second.ended_at.has_value() && job.second.memory.tasks > 0;
  });
  return oldest == jobs_.end() ? std::nullopt : std::optional(oldest->first);
}

void History::ForgotTasks(JobId job) {
  const auto found = jobs_.find(job);
  CHECK(found != jobs_.end() && found->second.ended_at) << ToString(job) << " has not ended";
  JobMemory& memory = found->second.memory;
  memory_ -= {std::exchange(memory.tasks, 0), std::exchange(memory.segments, 0), 0};
}

Time History::EndOf(JobId job) const {
  const auto found = jobs_.find(job);
  CHECK(found != jobs_.end() && found->second.ended_at) << ToString(job) << " has not ended";
  return *found->second.ended_at;
}

}  // namespace mr::coordinator
