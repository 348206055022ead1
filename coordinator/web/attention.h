// What in the cluster needs an operator's attention. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/json/json.h"
#include "coordinator/web/web_snapshot.h"

namespace mr::coordinator {

inline constexpr size_t kExamplesOfProblem = 3;

// The `attention` of /api/v1/overview: one entry for each kind of problem that there is, worst
// first. An entry counts all cases, and names the first kExamplesOfProblem.
// `blocked_s`: see overview.h.
Json AttentionJson(const WebSnapshot& snapshot, int64_t blocked_s);

}  // namespace mr::coordinator
