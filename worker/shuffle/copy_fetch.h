// Reads the segments of one partition from copies of map outputs (common/output/copy_place.h).
#pragma once

#include <cstdint>
#include <vector>

#include "worker/shuffle/copy_file.h"
#include "worker/shuffle/fetched_source.h"
#include "worker/shuffle/segment_store.h"
#include "worker/userjob/attempt_context.h"

namespace mr::worker {

// Fills the segments of these sources from their copies, several files at a time, and marks them as
// fetched. Its buffer and `files` each take at most a sixteenth of the task's memory. After a
// failure, each source is either fetched or untouched. The caller finishes `store`. Failures:
// kFetch with failed_source and failed_copy, and in also_lost one map of each further copy that is
// missing or cut; kDiskFull, kIo.
Attempted<void> FetchCopies(AttemptContext& context, uint32_t partition,
                            const std::vector<FetchedSource*>& sources, SegmentStore& store,
                            CopyFiles& files);

}  // namespace mr::worker
