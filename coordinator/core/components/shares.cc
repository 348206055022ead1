#include "coordinator/core/components/shares.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "coordinator/core/components/can_run.h"

#include "common/base/logging.h"

namespace mr::coordinator {
namespace {

struct User {
  uint64_t slots = 0;
  uint64_t weight = 1;
  uint64_t last_turn = 0;
  JobId oldest;
  size_t place = 0;  // among all users; 0 comes first
};
using Users = std::map<std::string_view, User>;

// `jobs`: oldest first.
Users UsersOf(const std::vector<Contender>& jobs, const CoreOptions& options) {
  Users users;
  for (const Contender& job : jobs) {
    const auto [found, added] = users.try_emplace(job.user);
    User& user = found->second;
    user.slots += job.slots;
    user.last_turn = std::max(user.last_turn, job.last_turn);
    if (!added) continue;
    user.oldest = job.job;
    const auto weight = options.user_weights.find(std::string(job.user));
    if (weight != options.user_weights.end()) user.weight = std::max(weight->second, 1u);
  }
  return users;
}

void PlaceByShare(Users& users) {
  std::vector<User*> order;
  for (auto& [name, user] : users) order.push_back(&user);
  std::sort(order.begin(), order.end(), [](const User* a, const User* b) {
    return std::tuple(a->slots * b->weight, a->last_turn, a->oldest) <
           std::tuple(b->slots * a->weight, b->last_turn, b->oldest);
  });
  for (size_t i = 0; i < order.size(); ++i) order[i]->place = i;
}

uint32_t SlotsOf(const JobEntry& job, const TaskPool& pool) {
  const uint32_t finishing = pool.attempt_count(Phase::kFinish);
  return (pool.attempt_count() - pool.queued_count() - finishing) * job.SlotsOf(Phase::kMap) +
         finishing * job.SlotsOf(Phase::kFinish);
}

// `limit`: the slots that one user may occupy; 0 = any number.
std::vector<JobId> OrderByShare(const std::vector<Contender>& jobs, const CoreOptions& options,
                                uint64_t limit) {
  const bool fair = options.scheduling == Scheduling::kFair;
  Users users = UsersOf(jobs, options);
  if (fair) PlaceByShare(users);
  using wire::Priority;
  std::vector<std::tuple<bool, size_t, int, uint32_t, uint64_t, JobId>> turns;
  for (const Contender& job : jobs) {
    const User& user = users.at(job.user);
    if (job.needs == 0 || (limit > 0 && user.slots + job.needs > limit)) continue;
    turns.emplace_back(job.priority != Priority::kUrgent, user.place,
                       -static_cast<int>(job.priority), fair ? job.slots : 0,
                       fair ? job.last_turn : 0, job.job);
  }
  std::sort(turns.begin(), turns.end());
  std::vector<JobId> order;
  for (const auto& turn : turns) order.push_back(std::get<JobId>(turn));
  return order;
}

}  // namespace

std::vector<Contender> ContendersOf(const CoreContext& core) {
  std::vector<Contender> jobs;
  jobs.reserve(core.active.size());
  for (const JobId id : core.active) {
    const JobEntry& job = core.JobOf(id);
    const JobRun& run = core.RunOf(id);
    // A finish task is short and ends its job, so it wins ties.
    const uint64_t last_turn = job.stage == JobStage::kActive ? run.last_turn : 0;
    jobs.push_back({id, SubmitterOf(job), job.spec.config.limits.priority, SlotsOf(job, run.pool),
                    HasWork(core, job, run) ? job.SlotsOf(WaitingPhase(job)) : 0, last_turn});
    if (const wire::GpuNeed need = GpusFor(job); need.devices > 0)
      jobs.back().gpu_milli = run.pool.attempt_count() * need.total_milli();
  }
  return jobs;
}

std::vector<JobId> OrderByTurn(const std::vector<Contender>& jobs, const CoreOptions& options) {
  std::vector<JobId> order = OrderByShare(jobs, options, options.max_slots_per_user);
  // Otherwise, a user who has many slots for other jobs would never get a GPU.
  std::vector<Contender> rivals;
  for (Contender job : jobs) {
    if (!job.gpu_milli) continue;
    job.slots = *job.gpu_milli;
    if (std::ranges::count(order, job.job) == 0) job.needs = 0;
    rivals.push_back(job);
  }
  if (rivals.size() < 2) return order;
  const std::vector<JobId> by_gpus = OrderByShare(rivals, options, 0);
  // Each of these jobs has a place in `order`, because the others have no needs.
  auto next = by_gpus.begin();
  for (JobId& place : order) {
    if (std::ranges::count(by_gpus, place) > 0) place = *next++;
  }
  DCHECK(next == by_gpus.end()) << "a job with GPUs has a turn, but no place";
  return order;
}

std::vector<JobId> TurnsOf(const CoreContext& core) {
  const bool any_work = std::any_of(core.active.begin(), core.active.end(), [&](JobId id) {
    return HasWork(core, core.JobOf(id), core.RunOf(id));
  });
  return any_work ? OrderByTurn(ContendersOf(core), core.options) : std::vector<JobId>();
}

const std::string& SubmitterOf(const JobEntry& job) {
  return job.owner.empty() ? job.spec.config.user : job.owner;
}

UserShare ShareOf(const CoreContext& core, std::string_view name, uint32_t all_slots) {
  const Users users = UsersOf(ContendersOf(core), core.options);
  uint64_t weights = 0;
  for (const auto& [each, user] : users) weights += user.weight;
  const auto found = users.find(name);
  if (found == users.end()) return {};
  const User& user = found->second;
  const uint64_t fair = (all_slots * user.weight + weights / 2) / weights;
  return {static_cast<uint32_t>(user.slots), static_cast<uint32_t>(std::max<uint64_t>(fair, 1)),
          static_cast<uint32_t>(users.size())};
}

}  // namespace mr::coordinator
