// Writes and removes the files in OUT/_bad. Like all steps of finish_job.cc, both are idempotent.
#pragma once

#include <vector>

#include "worker/output/output_layout.h"

namespace mr::worker {

// Call it after all old content has been moved away. A file with the same text counts as written.
Status WriteBadRecords(Env& env, const OutputLayout& layout,
                       const std::vector<wire::BadRecordFile>& files);

// Keeps any file whose content differs from that in `files`.
Status RemoveBadRecords(Env& env, const OutputLayout& layout,
                        const std::vector<wire::BadRecordFile>& files);

}  // namespace mr::worker
