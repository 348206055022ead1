// Map outputs that one worker process leaves in its scratch directories for the next. The name of a
// run file identifies its attempt, so there is no list of them.
#pragma once

#include <set>
#include <vector>

#include "common/io/env.h"
#include "worker/agent/core/agent_config.h"
#include "worker/agent/shell/scratch.h"

namespace mr::worker {

// Stores the outcome of a map in the `first` scratch directory, because its run file may move.
Status SaveOutcome(Env& env, const ScratchPaths& first, const wire::AttemptOutcome& outcome);

// Lists the run files without reading them. An output that was being merged may be listed twice.
std::vector<FoundOutput> FindOutputs(Env& env, const std::vector<ScratchPaths>& scratch);

// Removes all files of jobs, except the map outputs `kept` and their outcomes. Names that no job
// uses stay, because they are not this worker's.
Status ClearScratch(Env& env, const ScratchPaths& paths, const std::set<AttemptId>& kept);

}  // namespace mr::worker
