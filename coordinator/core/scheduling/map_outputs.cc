#include "coordinator/core/scheduling/map_outputs.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/wire/diagnose.h"
#include "coordinator/core/components/can_run.h"

namespace mr::coordinator {
namespace {

// A live worker's output counts as lost after this many reduce attempts failed to fetch it.
constexpr size_t kFetchReports = 3;

// Whether the fetch may have failed only because the holder was restarting. The lease of a silent
// worker decides about its outputs, if its scratch directory can outlive it.
bool MayHaveBeenAway(CoreContext& core, const Worker& holder, const AttemptId& reduce) {
  if (reduce.epoch != core.options.epoch) return true;  // its start is unknown
  const bool was_away =
      (holder.returned_at && core.AttemptOf(reduce).assigned_at <= *holder.returned_at) ||
      (core.IsSilent(holder) && !holder.info.scratch_id.empty());
  const Time heard = holder.lease_until - core.options.lease;
  return was_away && core.health.ExcuseAbsence(holder.id, core.AttemptOf(reduce).assigned_at, heard,
                                               core.now.mono);
}

}  // namespace

// ---- outputs that reduces need ------------------------------------------------------------------

void MapOutputs::Hold(Worker& holder, const AttemptId& map) {
  CHECK(core_.JobOf(map.task.job).needs_map_outputs()) << ToString(map) << " feeds no reduce";
  DCHECK(core_.TaskOf(map.task).output_at == WorkerId{})
      << ToString(map) << ": another worker holds an output of the map";
  core_.TaskOf(map.task).output_at = holder.id;
  holder.map_outputs.insert(map);
  holder.uncopied.insert(map);
  core_.sources.Changed(map.task.job, map.task.index);
}

void MapOutputs::Adopt(Worker& holder, const AttemptId& map) {
  const JobEntry* job = core_.state().Find(map.task.job);
  if (job == nullptr || map.task.phase != Phase::kMap || !job->needs_map_outputs()) return;
  const TaskEntry* task = job->Find(map.task);
  JobRun& run = core_.RunOf(map.task.job);
  if (task == nullptr || !task->completion || task->completion->attempt != map) return;
  if (run.pool.unplaced().contains(map.task.index)) {
    run.pool.PlaceOutput(map.task.index, holder.id);
    holder.uncopied.insert(map);
  } else if (!task->copy.empty() && core_.TaskOf(map.task).output_at == WorkerId{}) {
    core_.TaskOf(map.task).output_at = holder.id;
  } else {
    return;
  }
  run.pool.At(map).worker_name = holder.info.name;
  holder.map_outputs.insert(map);
  if (NeedsCheck(holder, map)) holder.unchecked.insert(map);  // a drain may still be waiting
  core_.sources.Changed(run.id, map.task.index);
}

void MapOutputs::Lose(const AttemptId& map, const std::string& reason) {
  const JobEntry& job = core_.JobOf(map.task.job);
  DCHECK(job.needs_map_outputs()) << ToString(map) << " feeds no reduce";
  Task& task = core_.TaskOf(map.task);
  if (!job.At(map.task).copy.empty()) {
    RemoveFromHolder(map);
    task.output_at = {};
    task.fetch_reports.clear();
    return core_.sources.Changed(job.id, map.task.index);
  }
  // If the output was only in a copy, the loss is that of the worker that has made it.
  const Worker* holder = core_.workers.Find(task.output_at);
  const WorkerRef loser = holder != nullptr ? holder->ref() : core_.AttemptOf(map).worker;
  if (Worker* maker = core_.workers.FindByName(core_.AttemptOf(map).worker_name)) {
    std::erase_if(maker->lost_outputs,
                  [&](const auto& lost) { return !core_.active.contains(lost.first); });
    ++maker->lost_outputs[job.id];
  }
  JobRun& run = core_.RunOf(job.id);
  run.lost_work.OnMapLost(job, loser);
  run.last_loss_at = core_.now.mono;
  Withdraw(map, reason);
  core_.Commit(wire::MapOutputLost{map, reason});
  if (run.lost_work.KeepsLosingMaps(job)) BeginCopying(job, "the job keeps losing finished maps");
}

// The worker still has the output, and must not bring it back by registering again.
void MapOutputs::LoseUnfetchable(const AttemptId& map, const std::string& reason) {
  core_.RunOf(map.task.job).returns[map] = kMaxReturns;
  Lose(map, reason);
}

void MapOutputs::Abandon(const AttemptId& map, const std::string& reason) {
  JobRun& run = core_.RunOf(map.task.job);
  run.returns[map] = kMaxReturns;
  run.last_loss_at = core_.now.mono;
  Withdraw(map, reason);
  core_.Commit(wire::MapOutputLost{map, reason});
}

void MapOutputs::RemoveFromHolder(const AttemptId& map) {
  Worker* holder = core_.workers.Find(core_.TaskOf(map.task).output_at);
  if (holder == nullptr) return;
  holder->map_outputs.erase(map);
  holder->uncopied.erase(map);
  if (holder->alive) holder->drop_outputs.Add(map);
}

void MapOutputs::Discard(const TaskId& map, const std::string& reason) {
  const JobEntry& job = core_.JobOf(map.job);
  const TaskEntry& entry = job.At(map);
  const wire::Counters counters = entry.Latest() ? entry.Latest()->AllCounters() : wire::Counters();
  if (entry.completion) Withdraw(entry.completion->attempt, reason);
  if (!entry.copy.empty()) ++core_.supply;  // old workers may run a job without copies
  core_.Commit(wire::MapDiscarded{map});
  core_.RunOf(map.job).ForgetCounters(job, counters);
}

// Undoes the volatile part of a win. The caller then records that the map has no output.
void MapOutputs::Withdraw(const AttemptId& map, const std::string& reason) {
  JobRun& run = core_.RunOf(map.task.job);
  const JobEntry& job = core_.JobOf(map.task.job);
  const TaskEntry& entry = job.At(map.task);
  CHECK(entry.completion && entry.completion->attempt == map)
      << ToString(map) << " has not won, so it has no output to lose";
  RemoveFromHolder(map);
  run.UncountMap(job, map.task.index, *entry.completion);
  run.pool.LoseOutput(map);
  core_.sources.Changed(run.id, map.task.index);
  run.pool.At(map).cause = reason;
  run.Changed();
}

void MapOutputs::OnFetchFailure(const Worker& reader, const AttemptId& reduce,
                                const wire::Failure& failure) {
  // Only reduces fetch, and only from maps of their own job. Ignore anything else.
  if (!failure.failed_source || failure.failed_source->task.job != reduce.task.job) return;
  const AttemptId& source = *failure.failed_source;
  if (source.task.phase != Phase::kMap || reduce.task.phase != Phase::kReduce) return;
  const TaskEntry* entry = core_.state().Find(source.task);
  // The report is stale: the output was lost before.
  if (entry == nullptr || !entry->completion || entry->completion->attempt != source) return;
  JobRun& run = core_.RunOf(source.task.job);
  // The coordinator was restarted, and the holder may still return.
  if (run.pool.unplaced().contains(source.task.index)) return;
  Task& task = run.pool.At(source.task);
  const Worker* holder = core_.workers.Find(task.output_at);
  if (holder == nullptr) return;  // the reduce has not heard of the copy
  // The output is not there, or its bytes are damaged. A retry would not help.
  const bool denied = failure.type == ErrorCodeName(ErrorCode::kNotFound) ||
                      failure.type == ErrorCodeName(ErrorCode::kDataLoss);
  if (!denied && MayHaveBeenAway(core_, *holder, reduce)) return;
  if (std::ranges::find(task.fetch_reports, reduce) == task.fetch_reports.end())
    task.fetch_reports.push_back(reduce);
  const size_t reports = task.fetch_reports.size();
  if (denied || !holder->alive) {
    Lose(source, "its worker does not have it");
  } else if (reports >= kFetchReports) {
    LoseUnfetchable(source, StrCat(reports, " reduces could not fetch it"));
  }
  if (!denied && holder->alive && holder->id != reader.id) NoteUnreached(*holder, reader, run.id);
}

// If other workers cannot fetch from `source`, it is quarantined, and the job's maps run again
// elsewhere. Other jobs keep their outputs, because the fault may end before they fetch them.
void MapOutputs::NoteUnreached(const Worker& source, const Worker& reader, JobId job) {
  WorkerHealth& health = core_.health;
  const auto& all = core_.workers.workers();
  const auto others = std::count_if(all.begin(), all.end(), [&](const Worker& other) {
    return other.id != source.id && IsUsable(core_, other);
  });
  if (!health.Unreached(source.id, reader.info.name, static_cast<size_t>(others))) return;
  if (!IsUsable(core_, reader)) return;
  if (!IsDispensable(core_, source)) return;
  if (!health.IsQuarantined(source.id)) health.QuarantineUnreached(source, core_.now.mono);
  ++core_.supply;
  core_.WarnOfQuarantine(source, {job});
  const auto [first, last] = RangeOf(source.map_outputs, job);
  for (const AttemptId& output : std::set<AttemptId>(first, last))
    LoseUnfetchable(output, StrCat("worker ", source.info.name, " cannot be reached"));
}

// ---- outputs of failed and killed jobs ----------------------------------------------------------

void MapOutputs::Keep(const JobEntry& job) {
  if (job.map_only() || core_.options.keep_failed <= Duration{0}) return;
  for (const Worker& worker : core_.workers.workers()) {
    const auto [first, last] = RangeOf(worker.map_outputs, job.id);
    for (auto output = first; output != last; ++output) core_.takeovers.Keep(worker.id, *output);
  }
}

void MapOutputs::KeepOnly(Worker& worker, const std::vector<AttemptId>& inventory) {
  std::set<AttemptId> kept;
  for (const AttemptId& attempt : inventory) {
    const JobEntry* job = core_.state().Find(attempt.task.job);
    const TaskEntry* task = core_.state().Find(attempt.task);
    if (job == nullptr || task == nullptr || job->stage == JobStage::kActive || job->map_only())
      continue;
    const bool ended = job->stage == JobStage::kEnded;
    if (ended && job->success) continue;
    const bool is_output = attempt.task.phase == Phase::kMap && task->Latest() != nullptr &&
                           task->Latest()->attempt == attempt;
    const bool in_time =
        !ended || core_.now.mono < core_.history.EndOf(job->id) + core_.options.keep_failed;
    if (!is_output || !in_time || core_.options.keep_failed <= Duration{0}) continue;
    kept.insert(attempt);
    if (ended)
      worker.kept_jobs.Add(job->id);
    else
      worker.jobs.insert(job->id);
  }
  Release(core_.takeovers.KeepOnly(worker.id, std::move(kept)));
  // A job may have resumed these outputs' job before this worker, or this leader, was back.
  for (const JobId id : core_.active) {
    const JobEntry& job = core_.JobOf(id);
    if (job.stage != JobStage::kActive || worker.taken_out) continue;
    const auto reusable = core_.takeovers.Find(job.spec, job.plan, core_.state(), {worker.id});
    core_.takeovers.Reserve(id, reusable.maps, core_.RunOf(id).pool, core_.now.mono);
  }
}

void MapOutputs::Drop(Worker& worker, JobId job) {
  if (!core_.takeovers.Keeps(worker.id, job)) return;
  Release(core_.takeovers.Drop(worker.id, job));
  const JobEntry* entry = core_.state().Find(job);
  // While the job is finishing, no notice is needed: the worker gets one when the job ends.
  if (entry == nullptr || entry->stage != JobStage::kEnded) return;
  worker.kept_jobs.Remove(job);
  worker.ended_jobs.Add(job);
  core_.ShallowRunOf(job).Changed();
}

void MapOutputs::Drop(JobId job) {
  for (Worker& worker : core_.workers.workers()) Drop(worker, job);
}

void MapOutputs::DropAll(const Worker& worker) {
  const std::vector<TaskId> maps = core_.takeovers.Lose(worker.id);
  Release(maps);
  std::map<JobId, size_t> counts;
  for (const TaskId& map : maps) ++counts[map.job];
  for (const auto& [job, count] : counts) {
    core_.RunOf(job).Warn(
        wire::Diagnose<"kept-outputs-lost">(Counted(count, "map output"), worker.info.name));
  }
}

void MapOutputs::DropExpired() {
  for (Worker& worker : core_.workers.workers()) {
    for (const JobId job : core_.takeovers.JobsKeptBy(worker.id)) {
      if (core_.JobOf(job).stage != JobStage::kEnded) continue;
      if (core_.history.EndOf(job) + core_.options.keep_failed <= core_.now.mono) Drop(worker, job);
    }
  }
}

void MapOutputs::DropEarlier(const TaskId& map) {
  // The output outlives an aborted attempt. But its worker may abort every one.
  constexpr size_t kTakeoverTriesMax = 3;
  const Takeovers::Source* source = core_.takeovers.SourceOf(map);
  if (source == nullptr) return;
  const TaskEntry& entry = core_.state().At(map);
  if (!entry.completion) {
    const bool tries_again = core_.JobOf(map.job).stage == JobStage::kActive &&
                             entry.failures.empty() &&
                             core_.TaskOf(map).attempts.size() < kTakeoverTriesMax &&
                             core_.takeovers.KeptBy(source->holder).contains(source->attempt);
    const std::map<uint32_t, Takeovers::Source> again{{map.index, *source}};
    core_.takeovers.Unlink(map);
    if (tries_again)
      core_.takeovers.Reserve(map.job, again, core_.RunOf(map.job).pool, core_.now.mono);
    return;
  }
  const std::optional<Takeovers::Source> earlier = core_.takeovers.Finish(map);
  if (!earlier) return;
  Worker& holder = core_.workers.At(earlier->holder);
  holder.drop_outputs.Add(earlier->attempt);
  const JobId job = earlier->attempt.task.job;
  core_.ShallowRunOf(job).Changed();
  DCHECK(core_.JobOf(job).stage == JobStage::kEnded) << ToString(job) << " was resumed too early";
  if (core_.takeovers.Keeps(holder.id, job)) return;
  // That was the last output, so the worker can remove everything else of the job.
  holder.kept_jobs.Remove(job);
  holder.ended_jobs.Add(job);
}

// Maps that were reserved for a worker may now run anywhere.
void MapOutputs::Release(const std::vector<TaskId>& maps) {
  for (const TaskId& map : maps) core_.RunOf(map.job).pool.Release(map);
}

}  // namespace mr::coordinator
