#include "coordinator/core/state/describe.h"

#include "common/base/strings.h"

namespace mr::coordinator {
namespace {

std::string PhaseText(const wire::PhaseProgress& phase) {
  std::string text = StrCat(phase.done, "/", phase.total);
  if (phase.failed > 0) text += StrCat(" (", phase.failed, " given up)");
  if (phase.running > 0) text += StrCat(" (", phase.running, " running)");
  return text;
}

}  // namespace

std::string Brief(const wire::JobView& job) {
  std::string text = StrCat(ToString(job.id), " ", StateName(job.state), ": map ",
                            PhaseText(job.map), " reduce ", PhaseText(job.reduce));
  if (!job.reason.empty()) text += StrCat("; ", job.reason);
  for (const std::string& warning : job.warnings) text += StrCat("\n    warning: ", warning);
  return text;
}

}  // namespace mr::coordinator
