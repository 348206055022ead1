// Side files that are in stores. User code can only open paths, so it gets copies.
#pragma once

#include <map>
#include <string>

#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr::worker {

// Returns the path of a copy for each side file that is in a store, by the side file's name. All
// tasks of the job on this worker share the copies, which are in `directory`, the job's own.
// Errors: those of Env.
Result<std::map<std::string, std::string>> CopySideFiles(Env& env, const wire::JobConfig& config,
                                                         const std::string& directory);

}  // namespace mr::worker
