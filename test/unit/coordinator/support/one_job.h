// One job with its records, its run and its workers, for tests of the core's components.
#pragma once

#include <string>

#include "common/base/clock.h"
#include "common/wire/records.h"
#include "coordinator/core/live/job_run.h"
#include "coordinator/core/live/worker_table.h"
#include "coordinator/core/state/state.h"
#include "test/support/manual_clock.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator::test {

struct OneJob {
  static constexpr JobId kId{1, 7};

  explicit OneJob(const wire::JobSpec& spec);
  OneJob(uint32_t maps, uint32_t reducers) : OneJob(MakeSpec(maps, reducers)) {}

  const JobEntry& job() const { return state.At(kId); }
  JobRun& run() { return runs.at(kId); }
  Worker& worker(WorkerId id) { return workers.At(id); }
  static TaskId Map(uint32_t index) { return {kId, Phase::kMap, index}; }
  static TaskId Reduce(uint32_t index) { return {kId, Phase::kReduce, index}; }

  // Applies a record, which must be valid.
  void Record(wire::RecordBody body);
  WorkerId AddWorker(const std::string& name);
  // Starts an attempt that the worker has acknowledged.
  AttemptId Start(const TaskId& task, WorkerId on);
  // Completes a map attempt that ran for `took`. Its output stays on its worker.
  void CompleteMap(const AttemptId& map, Duration took = std::chrono::seconds(1));

  ManualClock clock;
  State state;
  JobRuns runs;
  WorkerTable workers;
};

}  // namespace mr::coordinator::test
