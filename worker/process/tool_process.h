// Lets mrtask answer one request in a process of its own, so that what it reads can neither hang
// this process nor use up its memory.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "common/base/clock.h"
#include "common/wire/task_link.h"

namespace mr::worker {

inline constexpr size_t kAnswerBytesMax = 128u << 10;  // encoded; longer ones are ignored

struct ToolCall {
  std::string program;                     // mrtask
  std::string tool;                        // its subcommand; the link is its standard input
  std::vector<wire::ToTaskMessage> order;  // what it gets
  Duration limit{};
  std::function<bool()> stopped = {};  // asked several times a second; may be empty
};

// Passes each answer to `take`, until it returns false. Then ends the process, as it does after
// `limit`, or when `stopped` returns true. Without a process, there are no answers. Blocks.
void CallTool(const ToolCall& call, const std::function<bool(wire::FromTaskMessage)>& take);

}  // namespace mr::worker
