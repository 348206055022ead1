// Which of this coordinator's jobs an output directory belongs to. Jobs of other coordinators and
// local runs are kept out by the claim in the directory itself (common/output/claim.h). Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "common/base/result.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

// Between two stages of a chain, a client needs a few seconds to list the output of one and prepare
// the other. The chain keeps its output directory for this long.
inline constexpr int64_t kBetweenStagesMs = 30'000;

// Whether a job with this configuration may be submitted. Errors: kAlreadyExists, naming the job or
// the chain that writes to its output directory. For a stage of a chain, that is the directory of
// the whole chain.
Status CheckOutputIsFree(const State& state, const wire::JobConfig& config, int64_t now_unix_ms);

// The newest job that has written the output directory of `config` or, for a stage of a chain, one
// in the same chain's directory. Null if there is none, or it has been forgotten.
const JobEntry* LastWriter(const State& state, const wire::JobConfig& config);

// The nonces of ended jobs that wrote to the output directory of `job` and were cleaned up.
std::vector<uint64_t> EarlierWriters(const State& state, const JobEntry& job);

}  // namespace mr::coordinator
