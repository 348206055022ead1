#include "coordinator/web/load.h"

#include <algorithm>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "coordinator/core/components/shares.h"
#include "coordinator/core/coordinator_core.h"

namespace mr::coordinator {
namespace {

double InSeconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

// Never negative, although progress decreases when a worker is lost with its map outputs.
uint64_t Growth(uint64_t before, uint64_t after) { return after - std::min(before, after); }

}  // namespace

std::vector<UserLoad> UserLoadsOf(const CoordinatorCore& core) {
  std::map<std::string_view, UserLoad> by_name;
  for (const Contender& job : core.Contenders()) {
    const TaskPool& pool = core.runs().at(job.job).pool;
    UserLoad& user = by_name[job.user];
    ++user.jobs;
    user.slots += job.slots;
    user.tasks_waiting += pool.startable_count() + pool.queued_count();
  }
  const CoreOptions& options = core.options();
  std::vector<UserLoad> users;
  for (auto& [name, user] : by_name) {
    user.name = name;
    user.max_slots = options.max_slots_per_user;
    if (options.scheduling == Scheduling::kFair) {
      const auto weight = options.user_weights.find(user.name);
      user.weight = weight == options.user_weights.end() ? 1 : std::max(weight->second, 1u);
    }
    users.push_back(std::move(user));
  }
  return users;
}

LoadLevels LevelsOf(const std::vector<wire::WorkerView>& workers,
                    const std::vector<UserLoad>& users) {
  const wire::LiveWorkers live = wire::CountLive(workers);
  LoadLevels levels{.slots_busy = live.slots_busy, .slots_total = live.slots_total};
  for (const UserLoad& user : users) levels.tasks_waiting += user.tasks_waiting;
  std::unordered_set<std::string_view> hosts;
  for (const wire::WorkerView& worker : workers) {
    if (!worker.alive || !worker.resources) continue;
    const wire::ResourceSample& sample = *worker.resources;
    if (!hosts.insert(worker.host).second) continue;
    if (sample.host_cpu_millicores && sample.host_cpu_total_millicores) {
      levels.cpu_millicores += *sample.host_cpu_millicores;
      levels.cpu_total_millicores += *sample.host_cpu_total_millicores;
    }
    if (sample.host_memory_bytes && sample.host_memory_total_bytes) {
      levels.memory_bytes += *sample.host_memory_bytes;
      levels.memory_total_bytes += *sample.host_memory_total_bytes;
    }
  }
  return levels;
}

void LoadHistory::Add(Now now, const LoadLevels& levels, const std::vector<wire::JobView>& jobs) {
  Follow(now.mono, levels, jobs);
  if (!std::exchange(has_begun_, true)) last_ = interval_began_ = now.mono;
  const double seconds = InSeconds(now.mono - std::exchange(last_, now.mono));
  const auto add = [seconds](double& sum, uint64_t level) {
    sum += static_cast<double>(level) * seconds;
  };
  add(sums_.slots_busy, levels.slots_busy);
  add(sums_.slots_total, levels.slots_total);
  add(sums_.tasks_waiting, levels.tasks_waiting);
  add(sums_.cpu_millicores, levels.cpu_millicores);
  add(sums_.cpu_total_millicores, levels.cpu_total_millicores);
  add(sums_.memory_bytes, levels.memory_bytes);
  add(sums_.memory_total_bytes, levels.memory_total_bytes);
  if (now.mono - interval_began_ < kInterval) return;

  const double length = InSeconds(now.mono - std::exchange(interval_began_, now.mono));
  LoadSample sample = std::exchange(sums_, {});
  sample.unix_ms = now.unix_ms;
  for (double* sum :
       {&sample.slots_busy, &sample.slots_total, &sample.tasks_waiting, &sample.cpu_millicores,
        &sample.cpu_total_millicores, &sample.memory_bytes, &sample.memory_total_bytes,
        &sample.input_bps, &sample.shuffle_bps, &sample.tasks_per_s})
    *sum /= length;
  if (samples_.size() == kSamples) samples_.erase(samples_.begin());
  samples_.push_back(sample);
}

// Tracks progress per job, because a sum over all jobs shrinks when a job is forgotten.
void LoadHistory::Follow(Time now, const LoadLevels& levels,
                         const std::vector<wire::JobView>& jobs) {
  const bool is_full = levels.slots_busy >= levels.slots_total;
  std::map<JobId, FollowedJob> followed;
  for (const wire::JobView& job : jobs) {
    const Progress progress{job.map.bytes_done, job.shuffle.bytes_done, job.reduce.bytes_done,
                            uint64_t{job.map.done} + job.reduce.done, job.state};
    const auto known = jobs_.find(job.id);
    const FollowedJob before =
        known != jobs_.end() ? known->second : FollowedJob{has_begun_ ? Progress() : progress, now};
    const uint64_t read = Growth(before.progress.input_bytes, progress.input_bytes);
    input_bytes_ += read;
    sums_.input_bps += static_cast<double>(read);
    sums_.shuffle_bps +=
        static_cast<double>(Growth(before.progress.shuffle_bytes, progress.shuffle_bytes));
    sums_.tasks_per_s += static_cast<double>(Growth(before.progress.tasks, progress.tasks));
    const bool waits_its_turn = is_full && job.map.running + job.reduce.running == 0;
    const bool stands_still = progress == before.progress && !waits_its_turn;
    followed[job.id] = {progress, stands_still ? before.since : now};
  }
  jobs_ = std::move(followed);
}

std::map<JobId, Duration> LoadHistory::Stalled() const {
  std::map<JobId, Duration> stalled;
  for (const auto& [id, job] : jobs_) {
    const wire::JobState state = job.progress.state;
    if (wire::IsEnded(state) || state == wire::JobState::kPaused) continue;
    if (last_ - job.since >= kStalledAfter) stalled[id] = last_ - job.since;
  }
  return stalled;
}

}  // namespace mr::coordinator
