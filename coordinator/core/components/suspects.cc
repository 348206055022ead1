#include "coordinator/core/components/suspects.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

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
  using Deaths = std::vector<size_t>;  // indexes into state.deaths
  std::map<TaskId, Deaths> deaths_by_task;
  for (size_t i = 0; i < state.deaths.size(); ++i) {
    for (const TaskId& task : state.deaths[i].tasks) deaths_by_task[task].push_back(i);
  }
  // Cohorts do not span phases, or a reduce could block the map for which it waits.
  std::map<std::tuple<JobId, Phase, Deaths>, std::vector<TaskId>> cohorts;
  for (const auto& [task, deaths] : deaths_by_task) {
    CHECK(state.IsOpen(task)) << ToString(task) << " is closed, but deaths still count against it";
    // With a limit of one death, the next death already decides.
    const bool strict = state.At(task.job).spec.config.faults.max_worker_deaths == 1;
    if (deaths.size() >= (strict ? 1 : kDeathsOfASuspect))
      cohorts[{task.job, task.phase, deaths}].push_back(task);
  }
  const std::map<TaskId, Entry> before = std::exchange(tasks_, {});
  for (const auto& [key, cohort] : cohorts) {
    Entry entry{std::get<Deaths>(key).size(), cohort.front(), (cohort.size() + 1) / 2};
    const auto known = before.find(cohort.front());
    if (known != before.end() && known->second.deaths == entry.deaths)
      entry.max_per_worker = known->second.max_per_worker;
    for (const TaskId& task : cohort) tasks_[task] = entry;
  }
  reserved_for_supply_ = 0;
}

bool Suspects::IsCohortAtLimit(const TaskId& task, const std::set<AttemptId>& running) const {
  if (!Contains(task)) return false;
  const Entry& entry = tasks_.at(task);
  const auto count = std::ranges::count_if(running, [&](const AttemptId& id) {
    return Contains(id.task) && tasks_.at(id.task).cohort == entry.cohort;
  });
  return static_cast<size_t>(count) >= entry.max_per_worker;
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
  for (const auto& [task, entry] : tasks_) {
    if (const std::optional<WorkerId> worker = choose(task)) reserved_[task] = *worker;
  }
}

}  // namespace mr::coordinator
