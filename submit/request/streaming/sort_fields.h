// The order that --sort-fields describes, in the words of sort(1).
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"

namespace mr::submit {

// Reads "-k2,2nr -k1,1" and returns what the plugin "stream" understands: "2,2nr 1,1", that is, for
// each field FIRST,LAST and its letters, where LAST 0 is the end of the line. Errors:
// kInvalidArgument.
Result<std::string> ReadSortFields(std::string_view text);

}  // namespace mr::submit
