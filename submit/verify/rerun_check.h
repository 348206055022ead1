// Runs tasks of a job again and compares their output with what they wrote then. A deterministic
// job writes the same each time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/json/json.h"
#include "common/wire/capsule.h"
#include "common/wire/control.h"
#include "submit/replay/rerun.h"
#include "submit/views/console.h"

namespace mr::submit {

// The result of running one task again.
struct RerunTask {
  TaskId task;
  std::vector<uint32_t> partitions;  // of a map: those of the bands that differ
  std::string problem;               // one clause; empty = the same output
  std::string left_out;              // why the task was not compared; empty = it was
  // Between two runs here, if a map was repeated to find it.
  std::optional<wire::RecordDifference> record = {};
  friend bool operator==(const RerunTask&, const RerunTask&) = default;
};

// `count` different numbers below `total`, in order. The same seed draws the same numbers.
std::vector<uint32_t> DrawTasks(uint32_t count, uint32_t total, uint64_t seed);

// Compares the results of two attempts. Pure.
RerunTask CompareResults(const TaskId& task, const wire::AttemptResult& before,
                         const wire::AttemptOutcome& now);

// Runs the whole attempt, and discards what its code prints. For a reduce, first runs the maps
// whose outputs no longer exist. A task with changed or missing inputs is left out. Errors:
// kNoSpace; those of connecting to the cluster.
Result<RerunTask> CheckTask(const RerunSite& site, const TaskId& task);

// Why another run cannot be compared with what the task wrote in its job; empty if it can.
std::string WhyNotCompared(Env& env, const wire::GetTaskResponse& task);

// Compares a replay of a whole task with its result in the job. If the records of a map differ,
// runs it a second time, to find a record that changes from run to run. `capsule`: of the replay,
// which passed with `now`. Errors: those of RunCapsule.
Result<RerunTask> CheckReplay(const RerunSite& site, const Capsule& capsule,
                              const wire::AttemptResult& before, const wire::AttemptOutcome& now);
// Adds what the second run shows to a task whose records differ. Pure.
void AddSecondRun(const wire::CapsuleOutcome& second, RerunTask& task);

// "✓ 8 of 412 map tasks wrote the same output again", and a line for each other task.
std::string RenderReruns(const std::vector<RerunTask>& tasks, Phase phase, uint32_t total,
                         const Style& style);
// The same for one task that was replayed.
std::string RenderReplayCheck(const RerunTask& task, const Style& style);
Json RerunsJson(const std::vector<RerunTask>& tasks);

}  // namespace mr::submit
