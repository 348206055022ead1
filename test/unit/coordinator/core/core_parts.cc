#include "test/unit/coordinator/core/core_parts.h"

#include <utility>

#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator::test {

CoreParts::CoreParts(CoreOptions options, State recovered)
    : core(std::move(options), clock.Read(), std::move(recovered)) {
  core.Commit(wire::PluginStored{PluginHash(), 10});
}

CoreParts CoreParts::AfterRestartOf(const CoreParts& before) {
  CoreOptions options = before.core.options;
  ++options.epoch;
  return CoreParts(std::move(options), before.core.state());
}

void CoreParts::Advance(Duration step) {
  clock.Advance(step);
  core.now = clock.Read();
}

JobId CoreParts::Submit(const wire::JobSpec& spec) {
  const uint64_t nonce = 100 + core.state().last_job;
  return lifecycle.Create({"asker", kClient, ++last_request}, {spec, false, nonce}, {});
}

WorkerId CoreParts::Register(const std::string& name, uint32_t slots) {
  wire::RegisterRequest request;
  request.name = name;
  request.scratch_id = name;
  request.slots = slots;
  request.data_endpoint = "tcp://" + name;
  const uint64_t process = 1000 + last_request;  // a new one each time
  return Send<wire::RegisterResponse>(request, process).worker.worker;
}

std::optional<AttemptId> CoreParts::Ask(WorkerId id) {
  const Worker& asking = worker(id);
  wire::WorkRequest request;
  request.worker = asking.ref();
  request.free_slots = asking.info.slots - asking.busy_slots;
  request.hold_ms = 0;
  const auto answer = Send<wire::WorkResponse>(request, asking.register_client);
  if (answer.assignments.empty()) return std::nullopt;
  const AttemptId attempt = answer.assignments.front().attempt;
  core.AttemptOf(attempt).acknowledged = true;
  return attempt;
}

AttemptId CoreParts::BackUp(const TaskId& task, WorkerId on) {
  Worker& runner = worker(on);
  const Attempt& backup =
      core.RunOf(task.job).pool.StartBackup(task, runner.ref(), runner.info.name, core.now);
  runner.running.insert(backup.id);
  runner.busy_slots += core.JobOf(task.job).SlotsOf(task.phase);
  return backup.id;
}

void CoreParts::Succeed(const AttemptId& attempt) {
  const JobEntry& job = core.JobOf(attempt.task.job);
  Worker& runner = worker(core.AttemptOf(attempt).worker.worker);
  if (job.publishes(attempt.task.phase))
    core.Commit(wire::CommitGrantedRecord{attempt, runner.ref()});
  lifecycle.OnOutcome(runner, MakeSuccess(attempt, job.spec.config.shuffle.reducers));
}

void CoreParts::Fail(const AttemptId& attempt, wire::FailureCause cause,
                     const std::string& message) {
  Worker& runner = worker(core.AttemptOf(attempt).worker.worker);
  lifecycle.OnOutcome(runner, MakeFailure(attempt, cause, message));
}

}  // namespace mr::coordinator::test
