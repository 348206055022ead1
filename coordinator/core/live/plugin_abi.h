// Which workers can load a job's plugin, by its ABI version. Pure.
#pragma once

#include <string>

#include "common/base/result.h"
#include "coordinator/core/live/worker_table.h"

namespace mr::coordinator {

// True if the major versions are equal and the worker's minor version is not older. Also true if
// either side did not report its version.
bool Speaks(const wire::RegisterRequest& worker, const wire::PluginBuild& plugin);

// Checks that every live worker can load the plugin. Otherwise, the job would run or wait
// depending on which workers are connected. Errors: kUnsupported, naming the plugin, its ABI,
// and the workers with theirs.
Status CheckAbi(const std::string& plugin_name, const wire::PluginBuild& plugin,
                const WorkerTable& workers);

std::string AbiText(const wire::PluginBuild& plugin);  // "2.0"

}  // namespace mr::coordinator
