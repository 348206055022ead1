#include "submit/pipeline/next_step.h"

#include <algorithm>
#include <optional>

#include "common/base/logging.h"

namespace mr::submit {
namespace {

size_t CountUnitJobs(const StageProgress& stage, UnitJob job) {
  return static_cast<size_t>(
      std::ranges::count_if(stage.units, [&](const auto& each) { return each.second.job == job; }));
}

template <class Predicate>
std::optional<uint32_t> FirstUnitWith(const StageProgress& stage, Predicate predicate) {
  for (const auto& [number, unit] : stage.units) {
    if (predicate(number, unit)) return number;
  }
  return std::nullopt;
}

// A plain stage is like an incremental one with a single batch.
std::optional<StageAction> StepOfBatches(size_t index, const StageProgress& stage, bool dry_run) {
  const size_t running = CountUnitJobs(stage, UnitJob::kWatched);
  if (CountUnitJobs(stage, UnitJob::kFailed) > 0)
    return running > 0 ? std::nullopt : std::optional(StageAction{ActionKind::kFail, index});
  const std::optional<uint32_t> missing = FirstUnitWith(stage, [](uint32_t, const StageUnit& unit) {
    return unit.output != UnitOutput::kCurrent && unit.job == UnitJob::kNone;
  });
  if (missing && running < kBatchesAtOnce)
    return StageAction{dry_run ? ActionKind::kForecast : ActionKind::kSubmit, index, *missing};
  if (running > 0) return std::nullopt;
  return StageAction{ActionKind::kComplete, index};
}

// The highest up-to-date round that does not exceed rounds_max, or 0.
uint32_t NewestRoundOf(const StageNode& node, const StageProgress& stage) {
  uint32_t newest = 0;
  for (const auto& [number, unit] : stage.units) {
    if (unit.output == UnitOutput::kCurrent && number <= node.rounds_max) newest = number;
  }
  return newest;
}

std::optional<StageAction> StepOfLoop(size_t index, const StageNode& node,
                                      const StageProgress& stage, bool dry_run) {
  DCHECK_GT(node.rounds_max, 0u);
  const bool is_idle = CountUnitJobs(stage, UnitJob::kWatched) == 0;
  if (CountUnitJobs(stage, UnitJob::kFailed) > 0)
    return is_idle ? std::optional(StageAction{ActionKind::kFail, index}) : std::nullopt;
  const uint32_t newest = NewestRoundOf(node, stage);
  const bool converged = newest > 0 && stage.units.at(newest).converged;
  const bool is_over = converged || newest == node.rounds_max;
  // Obsolete rounds and rounds above the newest are removed before another round starts. So the
  // stored rounds always belong to one run of the loop, even if this command is killed.
  const std::optional<uint32_t> foreign =
      FirstUnitWith(stage, [&](uint32_t number, const StageUnit& unit) {
        return unit.output == UnitOutput::kObsolete ||
               (unit.output == UnitOutput::kCurrent && number > newest);
      });
  if (is_idle && foreign && !dry_run) return StageAction{ActionKind::kRemove, index, *foreign};
  if (is_idle && !is_over)
    return StageAction{dry_run ? ActionKind::kForecast : ActionKind::kSubmit, index, newest + 1};
  // No job reads the older rounds, so the next round need not wait for their removal.
  const std::optional<uint32_t> old = FirstUnitWith(stage, [&](uint32_t number,
                                                               const StageUnit& unit) {
    return unit.output == UnitOutput::kCurrent && unit.job == UnitJob::kNone && number + 1 < newest;
  });
  if (old && !dry_run) return StageAction{ActionKind::kRemove, index, *old};
  if (!is_idle) return std::nullopt;
  const bool gives_up = node.must_converge && !converged;
  if (gives_up && dry_run) return StageAction{ActionKind::kForecast, index, newest + 1};
  return StageAction{gives_up ? ActionKind::kGiveUp : ActionKind::kComplete, index, newest};
}

std::optional<StageAction> StepOfWaitingStage(size_t index, const StageNode& node,
                                              std::span<const StageProgress> progress) {
  bool is_ready = true;
  for (const size_t earlier : node.after) {
    CHECK_LT(earlier, index);
    if (progress[earlier].phase == StagePhase::kForecast)
      return StageAction{ActionKind::kForecast, index};
    is_ready = is_ready && progress[earlier].phase == StagePhase::kDone;
  }
  return is_ready ? std::optional(StageAction{ActionKind::kExamine, index}) : std::nullopt;
}

std::optional<StageAction> StepOfExaminedStage(size_t index, const StageNode& node,
                                               const StageProgress& stage, bool dry_run) {
  const std::optional<uint32_t> found = FirstUnitWith(
      stage, [](uint32_t, const StageUnit& unit) { return unit.job == UnitJob::kFound; });
  if (found)
    return StageAction{dry_run ? ActionKind::kForecast : ActionKind::kAttach, index, *found};
  return node.rounds_max > 0 ? StepOfLoop(index, node, stage, dry_run)
                             : StepOfBatches(index, stage, dry_run);
}

}  // namespace

StageAction NextStep(std::span<const StageNode> graph, std::span<const StageProgress> progress,
                     RunMode mode) {
  CHECK_EQ(graph.size(), progress.size());
  bool has_failed = false, watches = false;
  for (const StageProgress& stage : progress) {
    has_failed |= stage.phase == StagePhase::kFailed || CountUnitJobs(stage, UnitJob::kFailed) > 0;
    watches |= CountUnitJobs(stage, UnitJob::kWatched) > 0;
  }
  for (size_t index = 0; index < graph.size() && mode != RunMode::kInterrupted; ++index) {
    const StageProgress& stage = progress[index];
    const bool may_begin = graph[index].is_wanted && !has_failed;
    const bool goes_on = stage.phase == StagePhase::kBegun ||
                         (stage.phase == StagePhase::kExamined &&
                          (may_begin || CountUnitJobs(stage, UnitJob::kFailed) > 0));
    std::optional<StageAction> action;
    if (stage.phase == StagePhase::kUnknown && may_begin)
      action = StepOfWaitingStage(index, graph[index], progress);
    else if (goes_on)
      action = StepOfExaminedStage(index, graph[index], stage, mode == RunMode::kDryRun);
    if (action) return *action;
  }
  return StageAction{watches ? ActionKind::kWait : ActionKind::kEnd};
}

void KeepOnlyUntil(size_t last, std::span<StageNode> graph) {
  CHECK_LT(last, graph.size());
  for (size_t index = 0; index < graph.size(); ++index) graph[index].is_wanted = index == last;
  for (size_t index = last + 1; index-- > 0;) {
    if (!graph[index].is_wanted) continue;
    for (const size_t earlier : graph[index].after) graph[earlier].is_wanted = true;
  }
}

}  // namespace mr::submit
