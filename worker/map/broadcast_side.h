// The small side of a broadcast join (common/wire/broadcast.h), in one map attempt.
#pragma once

#include <memory>

#include "common/wire/broadcast.h"
#include "worker/map/map_input.h"

namespace mr::worker {

// Returns `work` without the splits of a broadcast side.
wire::MapWork OwnSplitsOf(const wire::JobConfig& config, wire::MapWork work);

// Gives the job memory for its table, and passes it all rows of the small side. Returns that
// memory, which must outlive the job's last call. Only the first map task counts these rows.
Attempted<std::shared_ptr<void>> LoadBroadcastSide(AttemptContext& context,
                                                   const wire::Broadcast& plan,
                                                   const MapInput::Target& target);

}  // namespace mr::worker
