// Rebuilds the coordinator's state from the records of earlier processes.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "coordinator/core/state/state.h"

namespace mr::sim {

// Applies the encoded `records` to `snapshot` (from EncodeState; empty if there is none). `where`
// names their source in errors. Errors: kUnsupported, naming the record; never kDataLoss, because
// the checksums have been verified already.
Result<coordinator::State> ReplayRecords(std::string_view snapshot,
                                         std::span<const std::string> records,
                                         const std::string& where);

}  // namespace mr::sim
