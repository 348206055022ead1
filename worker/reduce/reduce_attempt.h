// One attempt of a reduce task: from the map outputs to the published part file.
#pragma once

#include "common/abi/mr_abi.h"
#include "worker/shuffle/segment_fetcher.h"
#include "worker/userjob/attempt_context.h"

namespace mr::worker {

// Runs in the calling thread, start to end: fetches, merges, reduces group by group, writes, waits
// for the commit, publishes. Counters: those of user code, and the engine's
// (common/wire/engine_counters.h).
//
// Failures: those of user code; kFetch with failed_source (a map output cannot be fetched, or is
// damaged); kBadOutput (an output has a bad name); kDiskFull, kIo, kCancelled.
//
// Memory: context.assignment.config.limits.task_memory_bytes, which ReduceMemory divides. A record
// larger than a block (128 KiB) takes extra memory, once for each segment that is at such a record.
//
// `options`: memory_bytes and parallel are ignored.
Attempted<wire::ReduceResult> RunReduceAttempt(AttemptContext& context, const mr_job_def& job,
                                               const wire::ReduceWork& work,
                                               const FetchOptions& options);

// The part of RunReduceAttempt() after the fetch.
Attempted<wire::ReduceResult> ReduceSegments(AttemptContext& context, const mr_job_def& job,
                                             const std::vector<Segment>& segments);

}  // namespace mr::worker
