// /api/v1/workers/{worker}/activity: what a worker runs, and what it has used lately. Pure.
#pragma once

#include <cstdint>

#include "common/base/result.h"
#include "common/json/json.h"
#include "common/web/api/query.h"
#include "common/wire/control.h"

namespace mr::api {

// The parameter `since` leaves out the samples up to that time, which a client already has.
Result<Json> WorkerActivity(const wire::GetWorkerResponse& details, const Query& query,
                            int64_t now_unix_ms);

}  // namespace mr::api
