// Tasks that may have killed their workers. Pure; one thread.
//
// When a worker process dies without signing off, its death is recorded (State::deaths) and counts
// against every task whose user code was running in it. After two deaths, a task is a suspect.
// Suspects of one job and phase that have seen the same deaths form a cohort. A worker runs at most
// half of a cohort, so each further death narrows down the cause, while its other slots take other
// tasks. Innocent tasks are cleared when they complete. Trials decides when a suspect runs alone,
// and when it fails.
//
// A queued attempt is never blamed, although it may have begun since its worker's last report. So
// while such a death may concern a job, none of its tasks is queued: the next death then names the
// right one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "common/base/ids.h"
#include "coordinator/core/live/task_pool.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

// Whether the attempt may have run user code. A reduce runs none before it has all map outputs, and
// the finish task has none.
bool MayHaveRunUserCode(const JobEntry& job, const TaskPool& pool, const AttemptId& attempt);

class Suspects {
 public:
  struct Entry {
    size_t deaths = 0;
    TaskId cohort;  // its first task
    // Half of the cohort's size at its last death. It does not shrink when tasks complete, or the
    // last healthy tasks would run one by one.
    size_t max_per_worker = 1;
  };

  // Call this whenever State::deaths may have changed.
  void Update(const State& state);
  bool empty() const { return tasks_.empty(); }
  bool Contains(const TaskId& task) const { return !tasks_.empty() && tasks_.contains(task); }
  const std::map<TaskId, Entry>& tasks() const { return tasks_; }
  // Whether `task` is a suspect, and a worker that has the attempts `running` may not run more of
  // its cohort.
  bool IsCohortAtLimit(const TaskId& task, const std::set<AttemptId>& running) const;

  // ---- assignments that were taken back from a silent worker
  // If the worker turns out to be dead, the attempt may have killed it before it could acknowledge
  // the assignment.
  void TookBack(WorkerId worker, const AttemptId& attempt) { taken_back_[worker].insert(attempt); }
  // The worker is alive.
  void Heard(WorkerId worker) { taken_back_.erase(worker); }
  // The worker is dead. Returns the attempts that may have killed it.
  std::set<AttemptId> ExtractTakenBack(WorkerId worker);
  // The task may already have killed a worker, so it should not start elsewhere before its present
  // worker's lease has expired.
  bool IsDoubtful(const TaskId& task, const State& state) const;

  // ---- attempts that were queued on a worker which has died or fallen silent
  void MayHaveBegun(const TaskId& task) { unseen_.insert(task); }
  // Whether an open task of the job may have killed a worker.
  bool MayConcern(JobId job, const State& state);

  // ---- workers reserved for suspects
  // On a busy cluster, there might never be an empty worker. So a suspect that must run alone has a
  // worker reserved, which gets no other tasks until it is empty. Calls `choose` only if the
  // suspects or `supply` have changed.
  using Choose = std::function<std::optional<WorkerId>(const TaskId&)>;
  void ReserveWorkers(uint64_t supply, const Choose& choose);
  const std::map<TaskId, WorkerId>& reserved() const { return reserved_; }

 private:
  std::map<TaskId, Entry> tasks_;
  std::map<WorkerId, std::set<AttemptId>> taken_back_;
  std::set<TaskId> unseen_;
  std::map<TaskId, WorkerId> reserved_;
  uint64_t reserved_for_supply_ = 0;  // 0: the suspects have changed
};

}  // namespace mr::coordinator
