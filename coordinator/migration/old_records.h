// Reads records of layout 1. FORMAT.md lists how they differ from those of layout 2. Pure.
#pragma once

#include <string_view>

#include "common/base/result.h"
#include "common/wire/records.h"

namespace mr::coordinator::migration {

// Whether the record begins with an id that has no nonce. False for the records of plugins, which
// both layouts encode alike.
bool IsOldRecord(std::string_view bytes);

// Decodes a record for which IsOldRecord holds. The job of a JobSubmitted gets the nonce of its
// output directory; all other nonces are 0. Errors: kInvalidArgument, kUnsupported.
Result<wire::Record> DecodeOldRecord(std::string_view bytes);

}  // namespace mr::coordinator::migration
