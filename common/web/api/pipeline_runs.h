// Reconstructs the runs of pipelines and chains from the jobs that the coordinator remembers. Any
// client can send any labels, so they are treated as untrusted input. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/web/api/pipeline_report.h"
#include "common/wire/views.h"

namespace mr::api {

// A run counts as stalled after this long without a job. Shorter gaps between jobs are normal.
inline constexpr int64_t kStalledAfterMs = 20'000;

// The jobs of one command.
struct RunJobs {
  std::string id;
  std::vector<const wire::JobView*> jobs;  // oldest first; at least one
};

// The runs, with the one that has the newest job first. They point into `jobs`, which may be in any
// order. Older clients do not name their runs: for them, a new run begins when a job repeats a
// stage, a round or a batch.
std::vector<RunJobs> GroupRuns(std::span<const wire::JobView> jobs);
// Finds a run by its id or by the id of one of its jobs. Returns null if there is none.
const RunJobs* FindRun(std::span<const RunJobs> runs, std::string_view id);

enum class RunState : uint8_t {
  kRunning,
  kSucceeded,
  kFailed,
  kStopped,  // the command was interrupted, or one of its jobs was killed
  kStalled,  // no job runs, and the command has not said that it has ended
  // The rest is only for stages.
  kWaiting,
  kReused,
  kSkipped,  // it will not run
  kUnknown,  // reused or forgotten
};
inline constexpr std::string_view kRunStateNames[] = {"running", "succeeded", "failed",
                                                      "stopped", "stalled",   "waiting",
                                                      "reused",  "skipped",   "unknown"};
inline std::string_view NameOf(RunState state) {
  return kRunStateNames[static_cast<size_t>(state)];
}

struct RunStage {
  StageReport totals;  // including the jobs that the report has not counted
  RunState state = RunState::kWaiting;
  std::string reason = {};
  std::vector<const wire::JobView*> jobs = {};  // those that are remembered, oldest first
};

struct PipelineRun {
  RunState state = RunState::kRunning;
  std::string reason;
  bool is_reported = false;  // otherwise, only stages that jobs name are known
  std::optional<uint64_t> exit_code;
  uint64_t stages_omitted = 0;
  int64_t started_unix_ms = 0;
  int64_t active_unix_ms = 0;  // when its last job has ended; now, if one runs
  std::vector<RunStage> stages;
};

// `all`: the jobs from which `run` was made.
PipelineRun DescribeRun(const RunJobs& run, std::span<const wire::JobView> all,
                        int64_t now_unix_ms);

// Returns the job's round in a loop, or 0 if the job is not a round.
uint64_t RoundOf(const wire::JobView& job);

}  // namespace mr::api
