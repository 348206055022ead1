// What a member that does not lead answers: it sends viewers to the leader. Pure.
#pragma once

#include <optional>

#include "common/web/http/http_message.h"
#include "coordinator/web/web_snapshot.h"

namespace mr::coordinator {

// None if this member leads, so that it can answer by itself. 307 to the same page of the leader;
// 503 if none is known, if it has no page, or if its page is open only to its own machine while the
// viewer is on another one.
std::optional<http::Response> SendToLeader(const http::Request& request,
                                           const WebSnapshot& snapshot);

}  // namespace mr::coordinator
