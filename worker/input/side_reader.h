// Passes the rows of a side table to user code: mr_task.read_side.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/abi/mr_abi.h"
#include "worker/userjob/attempt_context.h"

namespace mr::worker {

// Returns MR_OK, or the value with which the callback has ended the reading. Options that describe
// the job's inputs, such as --skip-header and --skip-bad-records, do not apply to a side table.
Attempted<int> ReadSideTable(AttemptContext& context, const mr_job_def& job, std::string_view name,
                             uint32_t part, const mr_side_callback& callback);

}  // namespace mr::worker
