// Recognises programs whose messages have layout 1 (coordinator/migration/FORMAT.md). They claim
// protocol 1 too, but their requests lack Request::minor and their responses Response::members, so
// neither side can decode the other. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace mr::net {

struct OldRequestRefusal {
  std::string_view program;  // the sender: "mrsubmit" or "mrworker"
  std::string response;      // asks for an upgrade; in layout 1, which the sender can decode
};
// None unless `request` has layout 1.
std::optional<OldRequestRefusal> RefuseOldRequest(std::string_view request);

// An error that says to upgrade the coordinator at `endpoint`. None unless `response` has layout 1.
std::optional<Error> OldCoordinatorError(std::string_view response, std::string_view endpoint);

}  // namespace mr::net
