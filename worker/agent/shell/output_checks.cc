#include "worker/agent/shell/output_checks.h"

#include <map>
#include <memory>

#include "worker/shuffle/run_files.h"

namespace mr::worker {
namespace {

// Other errors, such as a lack of file descriptors, prove nothing about the output.
Chores::Sequel ReportIfDamaged(const AgentLoop& loop, const AttemptId& map, const Error& error) {
  if (error.code != ErrorCode::kDataLoss && error.code != ErrorCode::kNotFound) return {};
  return [&loop, map, why = error.text] { loop.feed(OutputsDamaged{{map}, why}); };
}

}  // namespace

void VerifyFoundOutputs(const AgentLoop& loop, Env& env,
                        const std::vector<std::string>& output_dirs,
                        const std::vector<FoundOutput>& found) {
  if (found.empty()) return;
  // A merged run has a name for each of its maps, but is read only once.
  const auto verdicts = std::make_shared<std::map<std::vector<AttemptId>, Status>>();
  for (const FoundOutput& output : found) {
    loop.chores.AddUnhurried(
        [&loop, &env, &output_dirs, verdicts, map = output.attempt]() -> Chores::Sequel {
          const Result<OpenRun> run = OpenRunFile(env, output_dirs, map);
          if (!run) return ReportIfDamaged(loop, map, run.error());
          const auto [known, is_new] = verdicts->try_emplace(run->index.maps());
          Status& verdict = known->second;
          if (is_new || !run->index.is_merged())
            verdict = VerifyBlocks(env, *run, [&loop] { return loop.chores.stopping(); });
          return verdict ? Chores::Sequel() : ReportIfDamaged(loop, map, verdict.error());
        },
        Chores::kMerges);
  }
  loop.chores.AddUnhurried(
      [&loop]() -> Chores::Sequel { return [&loop] { loop.feed(FoundOutputsVerified{}); }; },
      Chores::kMerges);
}

// Uses the work queue that moves outputs, so that a move cannot look like a loss.
void CheckOutputsExist(const AgentLoop& loop, Env& env, const std::vector<std::string>& output_dirs,
                       const std::vector<AttemptId>& maps) {
  for (const AttemptId& map : maps) {
    loop.chores.AddUnhurried([&loop, &env, &output_dirs, map]() -> Chores::Sequel {
      const Result<OpenRun> run = OpenRunFile(env, output_dirs, map);
      return run ? Chores::Sequel() : ReportIfDamaged(loop, map, run.error());
    });
  }
}

}  // namespace mr::worker
