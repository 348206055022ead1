// Decodes what a client or worker has sent. Pure.
#pragma once

#include <string_view>

#include "common/base/result.h"
#include "common/wire/control.h"
#include "common/wire/principal.h"

namespace mr::coordinator {

// Does not read a long request of a sender who may only ask questions. Errors: kPermission for
// that; kInvalidArgument; kUnsupported, which names both versions if the sender is newer.
Result<wire::Request> ReadRequest(std::string_view bytes, const wire::Principal& sender);

}  // namespace mr::coordinator
