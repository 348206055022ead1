// The directories NAME=VALUE of an output in a file system. A link among them may lead to the
// output of another job, so none is followed.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"

namespace mr {

// `names` are entries of `out`. Replaces each directory NAME=VALUE by the paths of all that it
// holds, unless it is empty or cannot be listed. The result is sorted.
std::vector<std::string> ExpandPartitions(Env& env, const std::string& out,
                                          std::vector<std::string> names);

// Whether one of the directories in `name`, a path below `out`, is a link.
bool LeadsThroughLink(Env& env, const std::string& out, std::string_view name);

// Removes the empty parent directories of `name`, a path below `out`, innermost first.
void RemoveEmptyPartitions(Env& env, const std::string& out, std::string_view name);

}  // namespace mr
