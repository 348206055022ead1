// Another build of the plugin for a replay: does it fix the failure?
#pragma once

#include <string>
#include <vector>

#include "common/io/env.h"
#include "common/wire/job.h"
#include "submit/request/plugin/plugin_copy.h"

namespace mr::submit {

struct NewPlugin {
  PluginCopy copy;
  std::vector<std::string> notes;  // one sentence for each parameter that is new
};

// Finds the plugin as `run` does, and changes `code` to it. The new plugin must have the same
// job, with equal types of keys and values and equal groups, and take all of the job's parameters.
// Errors: kInvalidArgument naming the difference, kNotFound.
Result<NewPlugin> ChangePlugin(Env& env, const std::string& plugin, wire::JobCode& code);

}  // namespace mr::submit
