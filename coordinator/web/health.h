// The answers to health probes. Pure.
#pragma once

#include "common/base/clock.h"
#include "common/web/http/http_message.h"
#include "coordinator/web/web_snapshot.h"

namespace mr::coordinator {

// `age`: how long ago the main loop published the snapshot.

// /healthz: whether this process works. If not, it should be restarted.
http::Response Health(Duration age, const WebSnapshot& snapshot);
// /readyz: whether requests to this member make sense now.
http::Response Readiness(Duration age, const WebSnapshot& snapshot);

}  // namespace mr::coordinator
