// run --skip-damaged-files: the job that checks the inputs of a job or a chain.
#pragma once

#include "submit/pipeline/damaged_files.h"
#include "submit/stages/run_job.h"

namespace mr::submit {

// Runs the check and removes the damaged files from `inputs`, if `options` ask for that. The
// check's own output is temporary.
Step<DamagedFiles> LeaveOutDamagedFiles(RunSite& site, const RunOptions& options,
                                        JobInputs& inputs);

}  // namespace mr::submit
