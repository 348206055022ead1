// The jobs and outcomes that script.h offers to scripts and tests.
#include "common/base/strings.h"
#include "common/wire/contract.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator::test {

std::string PluginHash() {
  std::string hash(64, 'a');
  return hash;
}

wire::JobSpec MakeSpec(uint32_t maps, uint32_t reducers, const std::string& output_dir) {
  wire::JobSpec spec;
  spec.config.name = "count";
  spec.config.user = "ada";
  spec.config.code.plugin_sha256 = PluginHash();
  spec.config.code.plugin_name = "count.so";
  spec.config.code.plugin_build.contract = {{wire::term::kKeys, "string"}};
  spec.config.writing.output_dir = output_dir;
  spec.config.shuffle.reducers = reducers;
  spec.config.splits.split_bytes = 100;
  spec.inputs.push_back({"/in", "", 100ull * maps, 1, wire::Compression::kNone});
  return spec;
}

wire::AttemptOutcome MakeSuccess(const AttemptId& attempt, uint32_t reducers) {
  wire::AttemptOutcome outcome;
  outcome.attempt = attempt;
  if (attempt.task.phase == Phase::kMap) {
    wire::MapResult result;
    result.output_bytes = uint64_t{10} * reducers;
    result.partition_bytes = std::vector<uint64_t>(reducers, 10);
    result.partition_records = std::vector<uint64_t>(reducers, 1);
    result.partition_digests.assign(reducers, 7);
    if (reducers == 0)
      result.files.push_back({StrCat("part-m-0000", attempt.task.index), 10, 1, 7});
    outcome.result = result;
  } else if (attempt.task.phase == Phase::kReduce) {
    outcome.result =
        wire::ReduceResult{{{StrCat("part-r-0000", attempt.task.index), 10, 1, 7}}, {}};
  } else {
    outcome.result = wire::FinishResult{};
  }
  outcome.counters = {{"records", 5}};
  return outcome;
}

wire::AttemptOutcome MakeFailure(const AttemptId& attempt, wire::FailureCause cause,
                                 const std::string& message) {
  wire::AttemptOutcome outcome;
  outcome.attempt = attempt;
  wire::Failure failure;
  failure.cause = cause;
  failure.message = message;
  outcome.failure = failure;
  return outcome;
}

}  // namespace mr::coordinator::test
