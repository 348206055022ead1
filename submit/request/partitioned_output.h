// Decides whether a job writes directories NAME=VALUE, and checks that as far as the client can.
#pragma once

#include "common/base/result.h"
#include "common/wire/job.h"
#include "submit/request/job_request.h"

namespace mr::submit {

// Sets PlanResults::keeps_partitions, and checks --partition-by. Call it after InputFile::partition
// has been set. Errors: kInvalidArgument.
Status SetOutputPartitions(const RunOptions& options, const PluginJob& job, wire::JobSpec& spec);

}  // namespace mr::submit
