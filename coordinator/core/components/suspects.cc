#include "coordinator/core/components/suspects.h"

#include <algorithm>
#include <utility>

#include "common/base/logging.h"

namespace mr::coordinator {
namespace {

constexpr uint32_t kDeathsOfASuspect = 2;

}  // namespace

bool MayHaveRunUserCode(const JobEntry& job, const TaskPool& pool, const AttemptId& id) {
  const Attempt& attempt = pool.At(id);
  if (job.stage != JobStage::kActive || attempt.cancelling || !attempt.begun) return false;
  if (id.task.phase == Phase::kReduce) return !attempt.awaits_sources || pool.maps_done();
  return id.task.phase == Phase::kMap;
}

void Suspects::Update(const State& state) {
  std::map<TaskId, uint32_t> deaths;
  for (const WorkerDeath& death : state.deaths) {
    for (const TaskId& task : death.tasks) ++deaths[task];
  }
  tasks_.clear();
  for (const auto& [task, count] : deaths) {
    CHECK(state.IsOpen(task)) << ToString(task) << " is closed, but deaths still count against it";
    // With a limit of one death, the next death already decides.
    const bool strict = state.At(task.job).spec.config.faults.max_worker_deaths == 1;
    if (count >= (strict ? 1 : kDeathsOfASuspect)) tasks_.insert(task);
  }
  reserved_for_supply_ = 0;
}

std::set<AttemptId> Suspects::ExtractTakenBack(WorkerId worker) {
  auto found = taken_back_.extract(worker);
  return found.empty() ? std::set<AttemptId>{} : std::move(found.mapped());
}

bool Suspects::IsDoubtful(const TaskId& task, const State& state) const {
  const bool taken_back =
      std::any_of(taken_back_.begin(), taken_back_.end(), [&](const auto& each) {
        return std::any_of(each.second.begin(), each.second.end(),
                           [&](const AttemptId& id) { return id.task == task; });
      });
  return taken_back || state.TollOf(task).deaths > 0;
}

bool Suspects::MayConcern(JobId job, const State& state) {
  const auto is_of_job = [job](const TaskId& task) { return task.job == job; };
  std::erase_if(unseen_, [&](const TaskId& task) { return !state.IsOpen(task); });
  return std::any_of(unseen_.begin(), unseen_.end(), is_of_job) ||
         std::any_of(state.deaths.begin(), state.deaths.end(), [&](const WorkerDeath& death) {
           return std::any_of(death.tasks.begin(), death.tasks.end(), is_of_job);
         });
}

void Suspects::ReserveWorkers(uint64_t supply, const Choose& choose) {
  CHECK_NE(supply, 0u) << "0 means that nothing was chosen yet";
  DCHECK_LE(reserved_for_supply_, supply) << "an old number would hide a change of supply";
  if (tasks_.empty()) return reserved_.clear();
  if (reserved_for_supply_ == supply) return;
  reserved_for_supply_ = supply;
  reserved_.clear();
  for (const TaskId& task : tasks_) {
    if (const std::optional<WorkerId> worker = choose(task)) reserved_[task] = *worker;
  }
}

}  // namespace mr::coordinator
