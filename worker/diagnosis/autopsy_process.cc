#include "worker/diagnosis/autopsy_process.h"

#include <utility>

#include "worker/diagnosis/autopsy.h"
#include "worker/process/tool_process.h"

namespace mr::worker {

wire::AutopsyFindings AskForAutopsy(const std::string& program,
                                    const wire::AutopsyRequest& request) {
  wire::AutopsyFindings findings;
  for (const std::string& frame : request.frames)
    findings.stack.push_back(PlainFrame(frame, request.plugin_name));
  if (request.frames.empty() && !request.input) return findings;
  CallTool({program, "autopsy", {{request}}, kAutopsyTime}, [&](wire::FromTaskMessage message) {
    auto* found = std::get_if<wire::AutopsyFindings>(&message.body);
    if (found == nullptr) return false;
    findings = std::move(*found);
    return true;
  });
  return findings;
}

}  // namespace mr::worker
