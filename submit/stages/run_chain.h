// Runs the jobs of `run … --then PLUGIN`, one after the other.
#pragma once

#include "submit/stages/run_job.h"

namespace mr::submit {

// Returns the exit code of the command. `whole`: the user's options.
int RunChain(RunSite& site, const RunOptions& whole);

}  // namespace mr::submit
