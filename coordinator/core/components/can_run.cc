#include "coordinator/core/components/can_run.h"

#include <algorithm>

#include "coordinator/core/live/plugin_abi.h"

namespace mr::coordinator {

Obstacle ObstacleFor(const CoreContext& core, const JobEntry& job, Phase phase,
                     const Worker& worker) {
  if (!worker.alive) return Obstacle::kGone;
  if (worker.draining || worker.told_to_leave) return Obstacle::kStopping;
  if (worker.taken_out) return Obstacle::kTakenOut;
  if (core.health.IsQuarantined(worker.id)) return Obstacle::kQuarantined;
  // A finish task needs neither plugin nor scratch space.
  if (phase != Phase::kFinish && !worker.trouble.empty()) return Obstacle::kTrouble;
  if (phase != Phase::kFinish && !Speaks(worker.info, job.spec.config.plugin_build))
    return Obstacle::kAbi;
  if (worker.info.slots < job.SlotsOf(phase)) return Obstacle::kSlots;
  return core.health.Excludes(job.id, worker.id) ? Obstacle::kExcluded : Obstacle::kNone;
}

bool AnotherCanRun(const CoreContext& core, const JobEntry& job, Phase phase, WorkerId but) {
  const auto& all = core.workers.workers();
  return std::any_of(all.begin(), all.end(), [&](const Worker& worker) {
    return worker.id != but && CanRun(core, job, phase, worker);
  });
}

bool AnotherMayReach(const CoreContext& core, const JobEntry& job, const TaskId& task,
                     const Worker& worker) {
  const TaskEntry& entry = job.At(task);
  const auto unreached = std::count_if(
      entry.failures.begin(), entry.failures.end(),
      [](const FailedAttempt& failed) { return MayBeOutOfReach(failed.failure.cause); });
  const auto& all = core.workers.workers();
  return unreached == 1 && std::any_of(all.begin(), all.end(), [&](const Worker& other) {
           return other.id != worker.id && CanRun(core, job, task.phase, other) &&
                  !entry.FailedOn(other.info.name);
         });
}

bool HasWork(const CoreContext& core, const JobEntry& job, const JobRun& run) {
  const uint32_t limit = job.spec.config.max_running;
  if (job.paused() || (limit > 0 && run.pool.attempt_count() >= limit)) return false;
  return run.pool.has_pending() || core.takeovers.HasReserved(job.id) ||
         core.backups.straggler_count(job.id) > 0 || run.pool.MayStartEarly();
}

bool IsUsable(const CoreContext& core, const Worker& worker) {
  return worker.takes_tasks() && !core.health.IsQuarantined(worker.id);
}

bool IsDispensable(const CoreContext& core, const Worker& worker) {
  const auto& all = core.workers.workers();
  const bool another_is_usable = std::any_of(all.begin(), all.end(), [&](const Worker& other) {
    return other.id != worker.id && IsUsable(core, other) && other.trouble.empty();
  });
  return another_is_usable && std::none_of(core.active.begin(), core.active.end(), [&](JobId id) {
           const JobEntry& job = core.JobOf(id);
           const Phase phase = WaitingPhase(job);
           const bool could = worker.info.slots >= job.SlotsOf(phase) &&
                              Speaks(worker.info, job.spec.config.plugin_build);
           return could && HasWork(core, job, core.RunOf(id)) &&
                  !AnotherCanRun(core, job, phase, worker.id);
         });
}

}  // namespace mr::coordinator
