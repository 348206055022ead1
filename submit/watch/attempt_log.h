// Fetches what an attempt's code wrote.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "submit/client/cluster.h"
#include "submit/watch/events.h"

namespace mr::submit {

// How far a log has been read.
struct LogPosition {
  uint64_t offset = 0;
  uint64_t line = 0;
  bool in_line = false;  // the last line is unfinished
};

// Returns the rest of an attempt's log after `read`, and moves `read` to its end. GapLine()
// replaces each part that was dropped. `attempt`: none means the newest. If the attempt has ended,
// waits a few seconds for what its worker has not sent yet; `events` end a pause early.
Result<wire::GetLogResponse> FetchLog(Cluster& cluster, EventSource& events, const TaskId& task,
                                      std::optional<uint32_t> attempt, LogPosition& read);

// Leaves an unfinished line at the end of `text` to the next fetch, which then returns all of it.
void LeaveOpenLine(std::string& text, LogPosition& read);

}  // namespace mr::submit
