// Maps that guess their first row of a CSV file (coordinator/core/live/row_starts.h).
//
// The result of an unconfirmed map is recorded like any other, so no task waits for another. But
// reduces do not hear of it, and its files stay unpublished, so it can be discarded. Its failures
// do not count. A confirmed map has only attempts and results that begin at the right row. So when
// all maps are completed, all are confirmed, by induction from the first map of each file.
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "common/base/strings.h"
#include "coordinator/core/scheduling/lifecycle.h"

namespace mr::coordinator {
namespace {

constexpr const char* kWrongGuess = "it began within a CSV row, and runs again from the right one";
constexpr uint32_t kMaxGuessDoublings = 12;
constexpr int kStalledGuessHeartbeats = 4;

}  // namespace

// Call this before the result is recorded, so that a crash in between leaves no confirmed map with
// a wrong result.
void Lifecycle::ConfirmFollowers(const TaskId& winner, wire::RowBounds bounds) {
  const JobEntry& job = core_.JobOf(winner.job);
  JobRun& run = core_.RunOf(winner.job);
  RowStarts& starts = run.row_starts;
  if (!starts.IsConfirmed(winner)) return;
  for (uint32_t map = winner.index + 1; !starts.IsConfirmed(map); ++map) {
    const TaskId task{job.id, Phase::kMap, map};
    starts.Confirm(map, bounds);
    if (starts.IsMisguessed(map)) AbortOthers({task, 0, 0}, kWrongGuess);  // no attempt has epoch 0
    // A map that has never started may be delayed for another reason: a worker has its output.
    if (!std::as_const(run.pool).At(task).attempts.empty()) run.pool.Release(task);
    const wire::MapResult* result = job.maps[map].LatestMapResult();
    const bool is_wrong = result ? starts.Refutes(map, result->rows) : starts.IsMisguessed(map);
    if (is_wrong) return outputs_.Discard(task, kWrongGuess);
    if (result == nullptr) return;
    bounds = result->rows;
    core_.sources.Changed(job.id, map);
  }
}

// Returns whether it discarded any result. Misparsed rows may have created spurious counters.
bool Lifecycle::DiscardUnconfirmed(JobId id) {
  const JobEntry& job = core_.JobOf(id);
  bool any = false;
  for (uint32_t map = 0; map < job.maps.size(); ++map) {
    if (core_.RunOf(id).row_starts.IsConfirmed(map) || !job.maps[map].LatestMapResult()) continue;
    outputs_.Discard({id, Phase::kMap, map}, "its counters may come from a wrong CSV row");
    any = true;
  }
  return any;
}

// Aborts the attempt if its result begins at a wrong row, and returns whether it did.
bool Lifecycle::RejectWrongGuess(const AttemptId& id, const wire::AttemptResult& reported) {
  const auto* result = std::get_if<wire::MapResult>(&reported);
  if (result == nullptr || id.task.phase != Phase::kMap ||
      !core_.RunOf(id.task.job).row_starts.Refutes(id.task.index, result->rows))
    return false;
  Abort(id, kWrongGuess);
  return true;
}

// The map runs again once it is confirmed. The failure may be unrelated to the guess, so the map is
// also retried after a back-off. Otherwise, a faulty worker would make the maps run one by one.
void Lifecycle::Postpone(const AttemptId& id, const wire::Failure& failure) {
  const bool is_harmful = failure.cause == wire::FailureCause::kKilledWorker;
  const uint32_t doublings =
      is_harmful ? kMaxGuessDoublings : std::min(id.number, kMaxGuessDoublings);
  Abort(id,
        StrCat("it guessed its first CSV row, so this does not count: ", DescribeFailure(failure)),
        core_.now.mono + std::chrono::seconds(int64_t{1} << doublings));
}

// Only a confirmed map can show that a guess was wrong, and it may be waiting for a slot.
void Lifecycle::PreemptStalledGuess(JobId id) {
  const JobEntry& job = core_.JobOf(id);
  const JobRun& run = core_.RunOf(id);
  if (!job.spec.config.plan.split_csv || job.stage != JobStage::kActive || job.paused() ||
      run.pool.held() || run.pool.NoneWaits(Phase::kMap))
    return;
  const Time limit = core_.now.mono - kStalledGuessHeartbeats * core_.options.heartbeat;
  std::optional<AttemptId> stalled;
  for (const TaskId& task : run.pool.running_tasks()) {
    for (const Attempt* attempt : run.pool.At(task).Running()) {
      if (task.phase != Phase::kMap || !attempt->begun) continue;
      if (run.row_starts.IsConfirmed(task)) return;
      if (attempt->advanced_at <= limit) stalled = attempt->id;
    }
  }
  if (!stalled) return;
  wire::Failure failure;
  failure.message = "it made no progress, and an earlier map needs its slot";
  Postpone(*stalled, failure);
}

}  // namespace mr::coordinator
