// A new plugin for a job that has not ended. The coordinator decides whether it is compatible with
// the work that the job has already done.
#pragma once

#include "common/wire/job.h"
#include "submit/request/plugin/plugin_info.h"

namespace mr::submit {

// Checks `plugin` as a submission does, with the job's name and parameters. Returns the description
// for the coordinator. Errors: kInvalidArgument, kNotFound.
Result<wire::PluginBuild> CheckNewPlugin(const wire::JobConfig& config, const PluginCopy& plugin);

}  // namespace mr::submit
