// Finds the first record in which the outputs of two attempts of a map differ. They may be large,
// so mrworker lets `mrtask compare` read them, which gets 20 seconds and little memory.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "common/base/clock.h"
#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/map_difference.h"
#include "common/wire/task_link.h"
#include "worker/process/task_link.h"

namespace mr::worker {

inline constexpr Duration kComparisonTime = std::chrono::seconds(20);

// Reads both outputs as a reduce does: from this worker's directories, or from the worker that has
// them. `worker`: this worker's directories, endpoint and keys. Returns nullopt if the records are
// the same. Errors: kUnavailable if an output cannot be fetched; kDataLoss, kIo.
Result<std::optional<wire::RecordDifference>> CompareMaps(Env& env, const wire::TaskHello& worker,
                                                          const wire::MapComparison& question);

// The body of `mrtask compare`: limits this process, then answers the one request on the link.
Status ServeComparison(Env& env, FrameSocket& link);

// Asks `mrtask compare`. Blocks for at most kComparisonTime, and only until `stopped` returns true.
wire::ComparedMaps AskForComparison(const std::string& program, const wire::TaskHello& worker,
                                    const wire::MapComparison& question,
                                    std::function<bool()> stopped);

}  // namespace mr::worker
