// A counter that was never counted is 0, so a misspelt name is no error. These functions return a
// warning, or none, for a name that is probably wrong. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/counter_values.h"

namespace mr::submit {

// For a loop that `until_zero` has ended after its first round, which has `counters`. If a wrong
// name has ended it too early, the right one is among them, however different it is.
std::vector<std::string> WarningsOfUntilZero(std::string_view stage, const std::string& until_zero,
                                             const StoredCounters& counters);

// For the reference @STAGE#name. Such counters are often absent, so only a similar name is suspect.
std::vector<std::string> WarningsOfCounterReference(const std::string& name,
                                                    const StoredCounters& counters);

}  // namespace mr::submit
