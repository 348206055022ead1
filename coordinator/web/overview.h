// Whether the cluster is healthy and busy. Pure.
#pragma once

#include "common/json/json.h"
#include "coordinator/web/web_snapshot.h"

namespace mr::coordinator {

// /api/v1/overview. Its size does not depend on the number of workers, jobs or users.
Json OverviewAnswer(const WebSnapshot& snapshot);

}  // namespace mr::coordinator
