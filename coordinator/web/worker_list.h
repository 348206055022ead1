// The list of workers: filtered, sorted, and in pages. Pure.
#pragma once

#include "common/base/result.h"
#include "common/json/json.h"
#include "common/web/api/query.h"
#include "common/wire/control.h"

namespace mr::coordinator {

// /api/v1/workers. Parameters: text, state, sort, offset, limit. By default it lists all.
// Errors: kInvalidArgument if one has a wrong value.
Result<Json> WorkersPage(const wire::ClusterResponse& cluster, const api::Query& query);

}  // namespace mr::coordinator
