// The Prometheus text of /metrics. Pure.
//
// No label is a job, a task, a user or a key: their number has no limit, and Prometheus keeps a
// time series for each. Such numbers are in the JSON API.
#pragma once

#include <cstdint>
#include <string>

#include "common/web/http/request_counts.h"
#include "coordinator/web/web_snapshot.h"

namespace mr::coordinator {

// A member that does not lead knows nothing about jobs and workers, and leaves their families out.
// `open_files`: of this process.
std::string MetricsText(const WebSnapshot& snapshot, const http::RequestTotals& requests = {},
                        uint64_t open_files = 0);

}  // namespace mr::coordinator
