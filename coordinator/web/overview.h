// Whether the cluster is healthy and busy. Pure.
#pragma once

#include <cstdint>

#include "common/json/json.h"
#include "coordinator/web/web_snapshot.h"

namespace mr::coordinator {

// /api/v1/overview. Its size does not depend on the number of workers, jobs or users.
// `blocked_s` is how long the main loop has failed to publish a snapshot, or 0 if it is healthy.
Json OverviewAnswer(const WebSnapshot& snapshot, int64_t blocked_s = 0);

}  // namespace mr::coordinator
