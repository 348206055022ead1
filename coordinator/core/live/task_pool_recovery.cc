// The task pool after a restart of the coordinator: restores the recorded attempts, and adopts
// those that workers still run.
#include <algorithm>
#include <utility>

#include "common/base/logging.h"
#include "coordinator/core/live/task_pool.h"

namespace mr::coordinator {
namespace {

constexpr const char* kUnknown = "started before a coordinator restart; its outcome is unknown";

}  // namespace

// Adds placeholders for attempt numbers that may have been used before the restart.
void TaskPool::FillUp(Task& task, const TaskId& id, uint32_t count) {
  while (task.attempts.size() < count) {
    Attempt attempt;
    attempt.id = {id, static_cast<uint32_t>(task.attempts.size()), 0};
    attempt.state = wire::AttemptState::kAborted;
    attempt.acknowledged = true;
    attempt.cause = kUnknown;
    task.attempts.push_back(std::move(attempt));
  }
}

void TaskPool::Restore(const TaskId& id, std::vector<Attempt> attempts, bool completed, bool wait) {
  Task* task = Find(id);
  CHECK(task != nullptr && task->attempts.empty()) << ToString(id);
  DCHECK(!completed || !wait) << ToString(id) << " has a winner, so no attempt can be publishing";
  std::stable_sort(attempts.begin(), attempts.end(),
                   [](const Attempt& a, const Attempt& b) { return a.id.number < b.id.number; });
  for (Attempt& attempt : attempts) {
    FillUp(*task, id, attempt.id.number);
    // Attempts from before and after a restart may have the same number. The newer one counts.
    if (attempt.id.number < task->attempts.size()) task->attempts.pop_back();
    task->attempts.push_back(std::move(attempt));
  }
  if (!task->attempts.empty())
    Of(id.phase).retried += static_cast<uint32_t>(task->attempts.size() - 1);
  if (!completed && !wait) return;
  Of(id.phase).pending.erase(id.index);
  task->state = completed ? wire::TaskState::kCompleted : wire::TaskState::kPending;
  if (completed) ++Of(id.phase).completed;
}

void TaskPool::RestoreCounts(Phase phase, const wire::PhaseSummary& known) {
  DCHECK(stopped_) << "these counts are final";
  Of(phase).retried = known.retried;
  Of(phase).backups_started = known.backups;
  Of(phase).backups_won = known.backups_won;
}

void TaskPool::RestoreSettled(Phase phase, uint32_t completed, uint32_t given_up) {
  DCHECK(stopped_ && Of(phase).tasks.empty()) << "restored tasks count themselves";
  Of(phase).completed = completed;
  Of(phase).given_up = given_up;
}

bool TaskPool::Adopt(const AttemptId& id, WorkerRef worker, const std::string& worker_name,
                     const Now& now) {
  Task* task = Find(id.task);
  if (task == nullptr || !task->running.empty() || id.number < task->attempts.size()) return false;
  if (task->state != wire::TaskState::kPending && task->state != wire::TaskState::kBlocked)
    return false;
  // No task has this many attempts, so the number is invalid.
  if (id.number > task->attempts.size() + 10'000) return false;
  FillUp(*task, id.task, id.number);
  Of(id.task.phase).pending.erase(id.task.index);
  std::erase_if(delayed_, [&](const auto& delayed) { return delayed.second == id.task; });
  Append(id.task, id.number, id.epoch, worker, worker_name, now).acknowledged = true;
  return true;
}

bool TaskPool::Revive(const AttemptId& id, WorkerRef worker, const std::string& worker_name,
                      const Now& now) {
  Task* task = Find(id.task);
  if (task == nullptr || task->state != wire::TaskState::kPending || !task->running.empty() ||
      task->attempts.empty())
    return false;
  const Attempt& newest = task->attempts.back();
  if (newest.id != id || newest.state != wire::AttemptState::kAborted) return false;
  task->attempts.pop_back();
  return Adopt(id, worker, worker_name, now);
}

void TaskPool::ReleaseGrant(const AttemptId& id) {
  Task* task = Find(id.task);
  CHECK(task != nullptr && task->running.empty()) << ToString(id);
  FillUp(*task, id.task, id.number + 1);
  MakePending(id.task);
}

void TaskPool::PlaceOutput(uint32_t map, WorkerId worker) {
  CHECK_EQ(unplaced_.erase(map), 1u) << "map " << map << " is not waited for";
  DCHECK(Of(Phase::kMap).tasks[map].state == wire::TaskState::kCompleted) << "map " << map;
  DCHECK(Of(Phase::kMap).tasks[map].output_at == WorkerId{}) << "map " << map << " has a holder";
  Of(Phase::kMap).tasks[map].output_at = worker;
  StartableChanged();
}

}  // namespace mr::coordinator
