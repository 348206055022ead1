// Finds members of a line of JSON without converting them.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace mr::table {

// Sets `values` to the JSON text that `line` has for each name; empty if it has no such member.
// Errors: kInvalidArgument if the line is not an object.
Status FindJsonMembers(std::string_view line, std::span<const std::string> names,
                       std::vector<std::string_view>& values);

}  // namespace mr::table
