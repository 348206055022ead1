// One attempt of a map task: from its splits to the published run file or, if the job is map-only,
// to its published output files.
#pragma once

#include "common/abi/mr_abi.h"
#include "worker/userjob/attempt_context.h"

namespace mr::worker {

// Runs in the calling thread, start to end. Counters: those of user code, and the engine's
// (common/wire/engine_counters.h).
//
// Failures: those of user code; kBadInput (an input file is missing, unreadable, damaged or
// changed); kBadRecord (a row does not have the declared types); kBadParameter (the job and its
// configuration do not fit together, or a page of Parquet exceeds the memory); kBadOutput;
// kDiskFull, kIo, kCancelled.
//
// Memory: at most context.assignment.config.limits.task_memory_bytes (see MapMemory), except for
// records larger than 1 MiB, which are held whole.
Attempted<wire::MapResult> RunMapAttempt(AttemptContext& context, const mr_job_def& job,
                                         const wire::MapWork& work);

}  // namespace mr::worker
