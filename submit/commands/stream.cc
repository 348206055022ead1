// stream: runs any commands as map and reduce.
#include <chrono>

#include "common/base/strings.h"
#include "submit/commands/commands.h"
#include "submit/local/child_process.h"
#include "submit/request/streaming/stream_request.h"

namespace mr::submit {
namespace {

constexpr Duration kCommandLookupTime = std::chrono::seconds(5);

// Whether a shell here knows the program, the builtin or the keyword. True if that cannot be found
// out.
bool IsKnownHere(const std::string& program) {
  const Result<CapturedRun> run =
      RunCaptured({"/bin/sh", "-c", "command -v \"$1\"", "sh", program}, kCommandLookupTime);
  return !run || run->exit_code == 0;
}

}  // namespace

int StreamCommand(Invocation& invocation) {
  const Result<StreamPlan> plan = ToRunSettings(invocation.settings, invocation.arguments);
  if (!plan) return UsageStop(invocation, plan.error());
  for (const std::string& note : plan->notes) invocation.console.Note(note);
  for (const std::string& program : plan->programs) {
    if (!IsKnownHere(program))
      invocation.console.Note(StrCat("there is no program ", program,
                                     " here, so the tasks may not find it, either; --ship PATH "
                                     "sends a file with the job"));
  }
  invocation.arguments.insert(invocation.arguments.begin(), plan->plugin);
  return RunCommand(invocation);
}

}  // namespace mr::submit
