// Gives all parts of an output in a file system the same schema, before any of them is published.
#pragma once

#include <functional>

#include "common/io/env.h"
#include "common/wire/job.h"
#include "worker/output/output_layout.h"

namespace mr::worker {

// Returns `work` with the complete receipt. Each part that had to be rewritten has its new size and
// checksum, and waits in a directory like that of an attempt. All runs, also concurrent ones,
// return the same. Errors: those of OutputTables and Env.
Result<wire::FinishWork> UnifyPartSchemas(Env& env, const OutputLayout& layout,
                                          const wire::JobConfig& config,
                                          const wire::FinishWork& work,
                                          const std::function<void()>& on_progress);

}  // namespace mr::worker
