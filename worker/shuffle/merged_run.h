// A merged run holds the unchanged segments of several maps, partition by partition, so one read
// gets all segments of a partition, and each keeps its map. Format: worker/run/FORMAT.md.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/io/env.h"

namespace mr::worker {

// Passes a merged run of these outputs of this worker to `append`, from front to back. They may be
// run files of any version, or parts of merged runs. Works in any process that can read
// `output_dirs`, and keeps up to one file open for each map. Errors: kInvalidArgument unless `maps`
// are attempts of different maps of one job; kNotFound, kDataLoss, kIo; those of `append`.
Status WriteMergedRun(Env& env, const std::vector<std::string>& output_dirs,
                      const std::vector<AttemptId>& maps,
                      const std::function<Status(std::string_view)>& append);

struct OpenRun;
// The same for outputs in one merged run, which is read in pieces of `read_bytes`. It must have the
// task indexes of `maps`, which must ascend.
Status WriteMergedRun(OpenRun source, size_t read_bytes, const std::vector<AttemptId>& maps,
                      const std::function<Status(std::string_view)>& append);

struct MergedSegment {
  AttemptId map;
  uint64_t offset = 0;  // in the file
  uint64_t bytes = 0;
};

}  // namespace mr::worker
