// The files that a job brings with its plugin (common/io/shipped_files.h), on their way to its
// tasks.
#pragma once

#include <string>

#include "common/io/env.h"

namespace mr::worker {

// Writes the files behind `plugin` to `directory`, once for all attempts of the job on this worker.
// Several processes may do so at the same time. Returns false if there are none. Errors: those of
// Env; kInvalidArgument if the plugin's list of files is damaged.
Result<bool> UnpackJobFiles(Env& env, const std::string& plugin, const std::string& directory);

// Makes a link in the working directory to each entry of `directory`. An entry that exists already
// stays.
Status LinkJobFiles(Env& env, const std::string& directory);

}  // namespace mr::worker
