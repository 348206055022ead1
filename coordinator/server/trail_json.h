// The lines of --audit-file.
#pragma once

#include <cstdint>
#include <string>

#include "coordinator/core/state/events.h"

namespace mr::coordinator {

// {"v":1,"t":"…Z","epoch":7,"index":812,"who":"alice","from":"10.0.0.7","request":"kill",
// "target":"j42","verdict":"refused","why":"…"}. `is_certain`: false if no one knows whether the
// change was saved.
std::string TrailJson(const TrailLine& line, int64_t unix_ms, uint64_t epoch, uint64_t index,
                      bool is_certain);

}  // namespace mr::coordinator
