// Examines what a dead task left (worker/diagnosis/autopsy.h) in a separate process, so that no
// symbol name, input file or network disk can hang this one or use up its memory.
#pragma once

#include <string>
#include <vector>

#include "common/base/clock.h"
#include "common/wire/task_link.h"

namespace mr::worker {

inline constexpr Duration kAutopsyTime = std::chrono::seconds(2);

// `program`: mrtask. Blocks for at most kAutopsyTime and returns what has been found by then.
wire::AutopsyFindings AskForAutopsy(const std::string& program,
                                    const wire::AutopsyRequest& request);

}  // namespace mr::worker
