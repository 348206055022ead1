// What a small cluster could answer about two jobs: j43 crashed, and j44 ran the same again with
// other options. Every field has a value, as far as that is possible at the same time.
#pragma once

#include <cstdint>
#include <vector>

#include "common/wire/control.h"
#include "coordinator/core/state/state.h"
#include "submit/config/settings.h"
#include "submit/request/leftovers.h"

namespace mr::sample {

inline constexpr int64_t kNow = 1'764'580'460'000;  // 2025-12-01T09:14:20Z

wire::JobView RunningJob();    // j43
wire::JobView FailedJob();     // j43, later
wire::JobView SucceededJob();  // j44
coordinator::JobEntry SucceededEntry();
wire::TaskView Task();
wire::ClusterResponse Cluster();

wire::ExplainResponse Explanation();
wire::GetLogResponse Log();
wire::JobEvent Event();
wire::SubmitJobResponse Plan();
wire::GcResponse Freed();
std::vector<submit::Leftover> Leftovers();
submit::Settings Settings();

}  // namespace mr::sample
