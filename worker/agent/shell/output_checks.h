// Finds map outputs whose files are missing or damaged, on helper threads. Feeds OutputsDamaged.
#pragma once

#include <string>
#include <vector>

#include "common/io/env.h"
#include "worker/agent/core/agent_config.h"
#include "worker/agent/shell/agent_loop.h"

namespace mr::worker {

// Reads the outputs in full. FoundOutputsVerified follows. For both functions, `loop`, `env` and
// `output_dirs` must outlive the helper threads.
void VerifyFoundOutputs(const AgentLoop& loop, Env& env,
                        const std::vector<std::string>& output_dirs,
                        const std::vector<FoundOutput>& found);

// Reads only the end of each file.
void CheckOutputsExist(const AgentLoop& loop, Env& env, const std::vector<std::string>& output_dirs,
                       const std::vector<AttemptId>& maps);

}  // namespace mr::worker
