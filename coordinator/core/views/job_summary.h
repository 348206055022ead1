// The durable summary of a job (wire::JobSummary). Pure.
#pragma once

#include "common/wire/records.h"
#include "coordinator/core/components/core_context.h"

namespace mr::coordinator {

// For a job that is about to end.
wire::JobSummary Summarize(const CoreContext& core, JobId job);

}  // namespace mr::coordinator
