// Decides what a pipeline does next. Pure: the caller carries out the action, updates the progress
// with what it has learned from receipts and jobs, and asks again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "common/base/ids.h"

namespace mr::submit {

// One more than the cluster needs, so that it has work while a batch commits.
inline constexpr size_t kBatchesAtOnce = 2;

struct StageNode {
  std::vector<size_t> after = {};  // the stages that it refers to; they precede it
  uint32_t rounds_max = 0;         // 0: it is not a loop
  bool must_converge = false;      // the loop has `until-zero`
  bool is_wanted = true;           // false: --until leaves it out
};

enum class UnitOutput : uint8_t {
  kMissing,  // a job has to write it, and may replace a stale one
  kCurrent,
  kObsolete,  // a round of another run of the loop, or a damaged one
};

enum class UnitJob : uint8_t {
  kNone,
  kFound,  // a job with its recipe runs, but this command does not watch it yet
  kWatched,
  kFailed,  // the job has failed or was refused
};

// An output that one job writes: that of a plain stage, a round or a batch.
struct StageUnit {
  UnitOutput output = UnitOutput::kMissing;
  UnitJob job = UnitJob::kNone;
  bool converged = false;  // a current round whose counter is zero
  JobId found = {};        // with UnitJob::kFound
  friend bool operator==(const StageUnit&, const StageUnit&) = default;
};

enum class StagePhase : uint8_t {
  kUnknown,
  kExamined,  // its units are known
  kBegun,     // this command has watched one of its jobs
  kDone,
  kFailed,
  kForecast,  // a dry run has reported that it would run
};

struct StageProgress {
  StagePhase phase = StagePhase::kUnknown;
  std::map<uint32_t, StageUnit> units = {};  // rounds by their number, from 1
};

enum class RunMode : uint8_t {
  kRun,
  kDryRun,
  kInterrupted,  // only wait for the watched jobs
};

enum class ActionKind : uint8_t {
  kExamine,  // compute the stage's recipe, and find its units and their jobs
  kSubmit,   // a round may have no unit yet
  kAttach,
  kRemove,
  kComplete,  // the stage has its result; in a loop, `unit` is the last round
  kFail,      // one of its jobs has failed, and the others have ended
  kGiveUp,    // the loop has had `at-most` rounds without converging
  kForecast,  // report that the stage would run; in a loop, from the round `unit`
  kWait,      // until a watched job ends
  kEnd,
};

struct StageAction {
  ActionKind kind = ActionKind::kEnd;
  size_t stage = 0;
  uint32_t unit = 0;
  friend bool operator==(const StageAction&, const StageAction&) = default;
};

// Stages run as soon as their dependencies are done. After a failure, the stages that have begun
// finish, and no other begins. `progress` has an entry for each node.
StageAction NextStep(std::span<const StageNode> graph, std::span<const StageProgress> progress,
                     RunMode mode);

// Leaves out all stages but `last` and those that it depends on.
void KeepOnlyUntil(size_t last, std::span<StageNode> graph);

}  // namespace mr::submit
