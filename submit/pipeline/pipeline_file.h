// Finds and reads a pipeline file. docs/reference/pipelines.md describes the format.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"
#include "submit/config/settings.h"
#include "submit/pipeline/pipeline.h"

namespace mr::submit {

// Takes a path as it is, and also looks for a bare name among the bundled pipelines, which are
// NAME.toml in the plugin directories of `program_directory`. Errors: kNotFound listing the places
// searched.
Result<std::string> FindPipeline(Env& env, const std::string& pipeline,
                                 const std::string& program_directory);

// Reads the pipeline of a command, and checks all that needs no plugin; ConnectPipeline() checks
// the rest. `arguments`: PIPELINE INPUT… `settings`: the command line and the configured defaults.
// Errors: kUsage for the command line; others begin with the file and the line.
Result<Pipeline> ReadPipeline(Env& env, const Settings& settings,
                              const std::vector<std::string>& arguments,
                              const std::string& program_directory);

}  // namespace mr::submit
