// Which workers can run a job, by their versions of the plugin ABI and of the protocol. Pure.
#pragma once

#include <string>

#include "common/base/result.h"
#include "coordinator/core/live/worker_table.h"

namespace mr::coordinator {

// True if the major versions are equal and the worker's minor version is not older. Also true if
// either side did not report its version.
bool Speaks(const wire::RegisterRequest& worker, const wire::PluginBuild& plugin);
// The same for the job's plugin. The worker must also know the protocol that the job needs, and
// have the Parquet module if the job needs that.
bool Speaks(const wire::RegisterRequest& worker, const wire::JobConfig& job);
// The oldest protocol 1.MINOR with which a worker can run the job's maps and reduces.
uint32_t MinorForTasks(const wire::JobConfig& job);
// The oldest protocol 1.MINOR with which a worker can finish the job, or clean up after it.
uint32_t MinorForFinish(const wire::JobConfig& job);

// Whether the job has a field or an enumerator for tables. A program of protocol 1.0 would misread
// its configuration, or could not decode the message that has it.
bool HasTableFields(const wire::JobConfig& job);
// Checks that a client of protocol 1.`minor` can read the configuration. Errors: kUnsupported.
Status CheckReadableBy(uint32_t minor, const wire::JobConfig& job);

// Checks that every live worker knows the protocol that the job needs. Errors: kUnsupported.
Status CheckProtocol(const wire::PlanResults& job, const WorkerTable& workers);

// Checks that every live worker can load the plugin. Otherwise, the job would run or wait
// depending on which workers are connected. Errors: kUnsupported, naming the plugin, its ABI,
// and the workers with theirs.
Status CheckAbi(const std::string& plugin_name, const wire::PluginBuild& plugin,
                const WorkerTable& workers);

std::string AbiText(const wire::PluginBuild& plugin);  // "2.0"

}  // namespace mr::coordinator
