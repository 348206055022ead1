#include "coordinator/core/state/output_owners.h"

#include <algorithm>
#include <string>

#include "common/base/strings.h"
#include "common/wire/chain_output.h"

namespace mr::coordinator {
namespace {

using wire::IsInnerStage;
using wire::WholeOutput;

// One directory may have several names, so the resolved paths are compared too.
bool SameOutput(const wire::JobConfig& a, const wire::JobConfig& b) {
  return a.writing.output_dir == b.writing.output_dir ||
         (!a.plan.output_real_dir.empty() && a.plan.output_real_dir == b.plan.output_real_dir);
}

bool SameWholeOutput(const wire::JobConfig& a, const wire::JobConfig& b) {
  const bool same_real =
      !a.plan.output_real_dir.empty() && !b.plan.output_real_dir.empty() &&
      WholeOutput(a, a.plan.output_real_dir) == WholeOutput(b, b.plan.output_real_dir);
  return same_real || WholeOutput(a, a.writing.output_dir) == WholeOutput(b, b.writing.output_dir);
}

}  // namespace

Status CheckOutputIsFree(const State& state, const wire::JobConfig& config, int64_t now_unix_ms) {
  const std::string output = WholeOutput(config, config.writing.output_dir);
  const JobEntry* newest = nullptr;
  for (const auto& [id, job] : state.jobs) {
    if (!SameOutput(job.spec.config, config) && !SameWholeOutput(job.spec.config, config)) continue;
    if (job.stage != JobStage::kEnded) {
      return Fail(ErrorCode::kAlreadyExists,
                  StrCat("job ", ToString(id), " is writing to ", output,
                         "; choose another output directory or wait until it ends"));
    }
    newest = &job;
  }
  // A new chain begins with its first stage, so a later one continues the chain that has the
  // directory.
  if (newest == nullptr || config.stage > 1) return {};
  const wire::JobConfig& last = newest->spec.config;
  const int64_t idle_ms = now_unix_ms - newest->ended_unix_ms;
  const bool continues =
      newest->success && IsInnerStage(last) && idle_ms >= 0 && idle_ms < kBetweenStagesMs;
  if (!continues) return {};
  return Fail(ErrorCode::kAlreadyExists,
              StrCat("a chain is writing to ", output, ": job ", ToString(newest->id),
                     " was stage ", last.stage, " of ", last.stages,
                     ", and the next stage follows. Choose another output directory or wait until "
                     "the chain ends; if it was interrupted, the directory is free in ",
                     (kBetweenStagesMs - idle_ms + 999) / 1000, " s"));
}

const JobEntry* LastWriter(const State& state, const wire::JobConfig& config) {
  const auto found = std::find_if(state.jobs.rbegin(), state.jobs.rend(), [&](const auto& entry) {
    const JobEntry& job = entry.second;
    return job.success &&
           (SameOutput(job.spec.config, config) || SameWholeOutput(job.spec.config, config));
  });
  return found == state.jobs.rend() ? nullptr : &found->second;
}

std::vector<uint64_t> EarlierWriters(const State& state, const JobEntry& job) {
  std::vector<uint64_t> nonces;
  for (const auto& [id, other] : state.jobs) {
    if (other.stage != JobStage::kEnded || !other.left_behind.empty() || id.nonce == job.id.nonce)
      continue;
    if (SameOutput(other.spec.config, job.spec.config)) nonces.push_back(id.nonce);
  }
  return nonces;
}

}  // namespace mr::coordinator
