// Keeps a job from mixing two runs of one map.
//
// A map whose output was lost may write other records when it runs again, for example with random
// keys. The reduces that may have read the lost records are then stale, and run again. So each
// reduce that counts has read the records of each map's latest output.
#include <algorithm>
#include <set>
#include <utility>

#include "common/base/strings.h"
#include "common/wire/diagnose.h"
#include "coordinator/core/scheduling/lifecycle.h"

namespace mr::coordinator {
namespace {

// A coordinator does not know all attempts that its predecessors have started.
bool MayHaveStartedReduces(const CoreContext& core, const JobEntry& job) {
  if (job.submitted_event.epoch != core.options.epoch) return true;
  const PackedList<Task>& reduces = core.RunOf(job.id).pool.tasks(Phase::kReduce);
  return std::any_of(reduces.begin(), reduces.end(),
                     [](const Task& reduce) { return !reduce.attempts.empty(); });
}

bool CanDiscardReduces(const CoreContext& core) {
  return core.state().minor >= wire::ReducesDiscarded::kMinor &&
         std::ranges::any_of(core.workers.workers(), [](const Worker& worker) {
           return worker.alive && worker.info.minor >= wire::ReducesDiscarded::kMinor;
         });
}

}  // namespace

// Call this before the map's result is recorded, so that after a crash in between, the next leader
// can still compare with the lost output. Returns false if it has failed the job.
bool Lifecycle::DiscardStaleReduces(const TaskId& map, const wire::MapResult& result) {
  const JobEntry& job = core_.JobOf(map.job);
  // Reduces are not told about a map that may have guessed a wrong first row.
  if (!core_.RunOf(job.id).row_starts.IsConfirmed(map)) return true;
  const std::vector<uint32_t> changed = ChangedPartitions(job.At(map), result);
  if (changed.empty() || !MayHaveStartedReduces(core_, job)) return true;
  const std::string cause = StrCat(ToString(map), " ran again and wrote different records");
  if (!job.reduces_discarded && !CanDiscardReduces(core_)) {
    FailJob(job.id, map,
            StrCat(cause, ", so the reduce tasks must run again, which needs protocol ",
                   wire::ProtocolText(wire::ReducesDiscarded::kMinor),
                   ". Upgrade all coordinators and workers, or make the map deterministic"));
    return false;
  }
  wire::ReducesDiscarded record{job.id, {}};
  size_t stale = 0;
  const std::vector<uint32_t> owners = job.ReducesByPartition();
  std::set<uint32_t> reduces;
  for (const uint32_t partition : changed) reduces.insert(owners[partition]);
  for (const uint32_t index : reduces) {
    const TaskId reduce{job.id, Phase::kReduce, index};
    const bool was_running = AbortStaleAttempts(reduce, cause);
    const bool is_granted = job.At(reduce).granted.has_value();
    if (was_running || is_granted) ++stale;
    if (!is_granted) continue;
    WithdrawReduce(reduce, cause);
    record.partitions.push_back(index);
  }
  if (!job.reduces_discarded || !record.partitions.empty()) core_.Commit(std::move(record));
  ++core_.supply;  // older workers can no longer run the job's tasks
  if (stale == 0) return true;
  core_.RunOf(job.id).Warn(wire::Diagnose<"reduces-redone">(cause, Counted(stale, "reduce task")));
  // Otherwise, a job on short-lived workers would start its reduces afresh for ever.
  outputs_.BeginCopying(job, "each lost map output makes reduce tasks run again");
  return true;
}

// No reduce becomes stale: all that count have read the records of the map's latest output.
void Lifecycle::RestoreOutput(Worker& worker, const AttemptId& map) {
  const TaskEntry* entry = core_.state().Find(map.task);
  if (entry == nullptr || entry->lost.empty() || entry->lost.front().attempt != map) return;
  const JobEntry& job = core_.JobOf(map.task.job);
  if (!job.needs_map_outputs() || !core_.RunOf(job.id).MayReturn(map)) return;
  const Completion won = entry->lost.front();  // copied, because the record clears the original
  AbortOthers(map, "the lost output of the map is back");
  core_.Commit(wire::MapCompleted{map,
                                  worker.ref(),
                                  std::get<wire::MapResult>(won.result),
                                  won.AllCounters(),
                                  won.times,
                                  {},
                                  worker.info.name});
  JobRun& run = core_.RunOf(job.id);
  ++run.returns[map];
  run.pool.MarkCompleted(map.task);
  run.CountMapAgain(job, map.task.index, won);
  Attempt& attempt = run.pool.At(map);
  attempt.state = wire::AttemptState::kCompleted;
  attempt.cause.clear();
  run.Changed();
  outputs_.Hold(worker, map);
  if (uint32_t& lost = worker.lost_outputs[job.id]; lost > 0) --lost;
  OnSettled(map.task);
}

// Returns whether it aborted any attempt. An attempt that was assigned after the job last lost a
// map output cannot have read a lost output.
bool Lifecycle::AbortStaleAttempts(const TaskId& reduce, const std::string& cause) {
  const JobRun& run = core_.RunOf(reduce.job);
  bool any = false;
  for (const Attempt* attempt : run.pool.At(reduce).Running()) {
    const AttemptId id = attempt->id;
    const bool is_fresh =
        id.epoch == core_.options.epoch && attempt->assigned_at > run.last_loss_at;
    if (is_fresh && core_.state().At(reduce).granted != id) continue;
    core_.backups.Lost(id, attempt->worker.worker);
    Abort(id, cause);
    any = true;
  }
  return any;
}

// Undoes the volatile effects of a grant or a completion. No attempt of the reduce is running.
void Lifecycle::WithdrawReduce(const TaskId& reduce, const std::string& cause) {
  const JobEntry& job = core_.JobOf(reduce.job);
  JobRun& run = core_.RunOf(reduce.job);
  const TaskEntry& entry = job.At(reduce);
  if (!entry.completion) {
    // The granted attempt's worker has not returned since the coordinator's restart.
    if (entry.granted) run.pool.ReleaseGrant(*entry.granted);
    return;
  }
  run.UncountReduce(job, *entry.completion);
  run.pool.LoseOutput(entry.completion->attempt);
  run.pool.At(entry.completion->attempt).cause = cause;
}

}  // namespace mr::coordinator
