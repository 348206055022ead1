// Names that users choose and others see in lists: of jobs, workers and labels.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace mr {

inline constexpr size_t kMaxShownNameBytes = 255;

// Errors: kInvalidArgument if the name is too long, is not UTF-8, or has characters that Printable
// would escape. `what` says whose name it is: "the job's --name".
Status CheckShownName(std::string_view what, std::string_view name);
// The same for each name and value.
Status CheckLabels(std::string_view what, const std::map<std::string, std::string>& labels);

// Whether only Millrace may give a job this label. They are those of common/output/labels.h: a
// false one would make a stale output look up to date.
bool IsReservedLabel(std::string_view name);

}  // namespace mr
