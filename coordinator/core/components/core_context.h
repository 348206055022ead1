// The data that all parts of the core share: the durable state, the workers, the running jobs, and
// the records and replies of the current step.
//
// The parts that act on it are listed in coordinator_core.h. Components keep the state of one
// feature each. The parts report events to them and query them. A component never writes a record,
// sends a reply or changes a task.
//
// Pure; one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/wire/control.h"
#include "common/wire/records.h"
#include "coordinator/core/components/backups.h"
#include "coordinator/core/components/copy_orders.h"
#include "coordinator/core/components/history.h"
#include "coordinator/core/components/input_uploads.h"
#include "coordinator/core/components/map_comparisons.h"
#include "coordinator/core/components/path_probes.h"
#include "coordinator/core/components/plugin_use.h"
#include "coordinator/core/components/recovery.h"
#include "coordinator/core/components/source_feed.h"
#include "coordinator/core/components/suspects.h"
#include "coordinator/core/components/takeovers.h"
#include "coordinator/core/components/trials.h"
#include "coordinator/core/components/worker_health.h"
#include "coordinator/core/live/attempt_logs.h"
#include "coordinator/core/live/event_log.h"
#include "coordinator/core/live/job_run.h"
#include "coordinator/core/live/totals.h"
#include "coordinator/core/live/worker_table.h"
#include "coordinator/core/state/events.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

struct CoreContext {
  // `recovered`: the state from before the restart; empty on the first start.
  CoreContext(CoreOptions options, Now now, State recovered);

  // ---- lookups of things that must exist: a CHECK names what is missing
  const JobEntry& JobOf(JobId job) const { return state_.At(job); }
  JobRun& RunOf(JobId job);
  const JobRun& RunOf(JobId job) const;
  Task& TaskOf(const TaskId& task) { return RunOf(task.job).pool.At(task); }
  Attempt& AttemptOf(const AttemptId& attempt) { return RunOf(attempt.task.job).pool.At(attempt); }
  // Null if there is no such job, or it has left the history.
  JobRun* FindRun(JobId job);
  const JobRun* FindRun(JobId job) const;
  // A job that ended before this life began has only its counts and its version at first, so that a
  // long history does not delay a new leader. The lookups above rebuild its tasks; this one does
  // not. References to the run stay valid either way.
  JobRun& ShallowRunOf(JobId job) { return runs.at(job); }
  const JobRun& ShallowRunOf(JobId job) const { return runs.at(job); }

  // ---- durable state, which only Commit changes
  const State& state() const { return state_; }
  // Validates, applies and queues a record. The record must be valid.
  void Commit(wire::RecordBody body);

  // ---- events, for users. Commit adds those that follow from records.
  // The events of a job, or for job 0 those of the cluster. Null if there is no such job.
  EventLog* FindEvents(JobId job);
  // Adds an event that happens now, if these events exist.
  void Note(JobId job, wire::JobEvent event);
  // Adds what has happened to a worker to the events of the cluster and of the jobs that it
  // concerns.
  void NoteWorker(const Worker& worker, wire::EventKind kind, const std::string& text,
                  const std::set<JobId>& jobs);
  void WarnOfQuarantine(const Worker& worker, const std::set<JobId>& jobs);

  // Memory that the active jobs need; an estimate.
  JobMemory ActiveMemory() const;
  // The worker has missed several heartbeats, so its process may be dead.
  bool IsSilent(const Worker& worker) const;
  bool MustRunAlone(const TaskId& task) const {
    return trials.MustRunAlone(task, state_, suspects, options.heartbeat);
  }
  // Neither a member of the coordinator nor a worker is too old for copies of map outputs. Once the
  // job has copies, old workers get none of its tasks.
  bool CanCopy(const JobEntry& job) const;
  // After a restart, delays the maps whose outputs a worker may have kept for this job, until that
  // worker registers or is overdue.
  void AwaitKeptOutputs(JobId id);

  // ---- replies
  void Answer(const Asker& asker, wire::ResponseBody body);
  void AnswerError(const Asker& asker, Error error);
  // Answers the worker's held request for work, if there is one.
  void AnswerHeld(Worker& worker, wire::ResponseBody body);
  void AnswerHeld(Worker& worker, wire::WorkVerdict verdict);
  void DropHeld(Worker& worker);  // the worker is gone, or has sent a newer request

  // The job has left the history.
  void Forget(JobId job);

  CoreOptions options;
  const Time began;  // when this life of the coordinator began
  Now now;
  Actions actions;  // of the current step

  // ---- volatile
  WorkerTable workers;
  EventLog events;         // of the cluster
  mutable JobRuns runs;    // one for each job in the state; some may be shallow
  std::set<JobId> active;  // jobs that have not ended, in submission order
  // Incremented whenever the answer to "which worker can run which job?" may have changed, to
  // invalidate caches.
  uint64_t supply = 1;
  std::set<WorkerId> ask_again;  // waiting workers that have freed a slot in this step
  Time idle_since;               // when the last active job ended
  std::optional<Time> leave_by;  // set while idle workers are asked to exit

  // ---- components
  AttemptLogs logs;            // what attempts print
  Backups backups;             // second attempts of stragglers
  MapComparisons comparisons;  // of maps that are not deterministic
  CopyOrders copies;           // of map outputs, which workers are writing
  History history;             // how long ended jobs are kept
  InputUploads uploads;        // pages of inputs that wait for their job
  PathProbes probes;           // questions to all workers about shared directories
  PluginUse plugins;           // which stored plugins are still needed
  Recovery recovery;           // how long workers may take to return after a restart
  SourceFeed sources;          // news about map outputs for running reduces
  Suspects suspects;           // tasks that may have killed their workers
  Takeovers takeovers;         // what --resume reuses
  Totals totals;               // for metrics
  Trials trials;               // whether suspects really kill their workers
  WorkerHealth health;         // excluded and quarantined workers

 private:
  void RecoverJob(const JobEntry& job);
  void ShowDrained(const std::string& worker);
  wire::EventNumber NextEvent() { return {options.epoch, ++event_count_}; }

  State state_;
  uint64_t event_count_ = 0;
};

}  // namespace mr::coordinator
