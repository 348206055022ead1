#include "worker/process/tool_process.h"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "common/wire/codec.h"
#include "worker/process/start_program.h"
#include "worker/process/task_link.h"

namespace mr::worker {
namespace {

constexpr Duration kReapTime = std::chrono::milliseconds(500);
constexpr std::chrono::milliseconds kStopPoll{100};

// `link` becomes the program's standard input. Returns -1 if it cannot be started.
int StartTool(const ToolCall& call, int link) {
  ProgramStart start;
  start.arguments = {call.program, call.tool, "--parent", std::to_string(::getpid())};
  start.input = link;
  start.own_group = true;
  return StartProgram(start);
}

void ReadAnswers(FrameSocket& link, const ToolCall& call,
                 const std::function<bool(wire::FromTaskMessage)>& take) {
  const SystemClock clock;
  const Time deadline = clock.Read().mono + call.limit;
  while (const auto bytes = link.Next()) {
    if (*bytes) {
      if ((*bytes)->size() > kAnswerBytesMax) return;
      auto message = wire::Decode<wire::FromTaskMessage>(**bytes);
      if (!message || !take(std::move(*message))) return;
      continue;
    }
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - clock.Read().mono);
    if (left.count() <= 0 || !link.Flush() || (call.stopped && call.stopped())) return;
    pollfd waiting{link.descriptor(),
                   static_cast<short>(link.has_pending() ? POLLIN | POLLOUT : POLLIN), 0};
    ::poll(&waiting, 1, static_cast<int>(std::min(left, call.stopped ? kStopPoll : left).count()));
  }
}

// A dead disk can block a process in the kernel, where SIGKILL does not end it. Such a process is
// abandoned after kReapTime.
void EndTool(int pid) {
  // includes what it has started; the group id stays the child's until waitpid() reaps it
  ::kill(-pid, SIGKILL);
  const SystemClock clock;
  const Time deadline = clock.Read().mono + kReapTime;
  while (::waitpid(pid, nullptr, WNOHANG) == 0 && clock.Read().mono < deadline) ::usleep(500);
}

}  // namespace

void CallTool(const ToolCall& call, const std::function<bool(wire::FromTaskMessage)>& take) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return;
  FrameSocket link(ends[0]);
  const int pid = StartTool(call, ends[1]);
  ::close(ends[1]);
  if (pid < 0) return;
  const bool sent = std::all_of(call.order.begin(), call.order.end(), [&](const auto& message) {
    return link.Queue(wire::Encode(message)).has_value();
  });
  if (sent) ReadAnswers(link, call, take);
  EndTool(pid);
}

}  // namespace mr::worker
