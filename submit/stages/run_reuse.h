// run --reuse: a job does not run if its output is up to date.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/wire/job.h"
#include "submit/request/job_request.h"
#include "submit/request/plugin/plugin_copy.h"
#include "submit/request/plugin/plugin_info.h"
#include "submit/stages/invocation.h"

namespace mr::submit {

// Why --reuse cannot be combined with these options; empty if it can.
std::string WhyNotReusable(const RunOptions& options);

// Returns the exit code if the command ends here, because the output is up to date or must not be
// replaced. Otherwise prepares `options` for a job with exactly this plugin and these inputs. Call
// it before the output is checked and before a cluster is started. `inputs` is moved into the
// recipe, and restored unless the command ends.
std::optional<int> ReuseOutput(Invocation& invocation, RunOptions& options,
                               const PluginCopy& plugin, const PluginJob& job,
                               std::vector<wire::InputFile>& inputs);

}  // namespace mr::submit
