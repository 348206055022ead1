#include "coordinator/core/components/path_probes.h"

#include <algorithm>

#include "common/base/strings.h"
#include "coordinator/core/state/split_planner.h"

namespace mr::coordinator {
namespace {

constexpr size_t kMaxOpen = 100;
constexpr size_t kMaxProblemBytes = 300;

// Whether the file is one that mrsubmit writes for a probe.
bool IsProbeFile(const std::string& path) {
  return path.starts_with('/') && path.size() <= kMaxPathBytes &&
         std::string_view(path).substr(path.rfind('/') + 1).starts_with(wire::kProbePrefix);
}

}  // namespace

Status PathProbes::Begin(const wire::PathProbe& probe, Time now) {
  std::erase_if(open_, [now](const auto& entry) { return entry.second.until <= now; });
  if (open_.contains(probe.id)) return {};
  if (!IsProbeFile(probe.file)) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(Printable(probe.file), " was not written by mrsubmit doctor --paths"));
  }
  if (open_.size() >= kMaxOpen)
    return Fail(ErrorCode::kUnavailable, "too many path checks are running; try again later");
  open_[probe.id] = {probe, now + kLifetime, {}};
  return {};
}

std::vector<wire::PathProbe> PathProbes::OpenFor(WorkerId worker, Time now) const {
  std::vector<wire::PathProbe> probes;
  for (const auto& [id, open] : open_) {
    if (now < open.until && !open.answers.contains(worker)) probes.push_back(open.probe);
  }
  return probes;
}

void PathProbes::Answered(WorkerId worker, const std::vector<wire::SeenFile>& seen) {
  for (const wire::SeenFile& file : seen) {
    const auto open = open_.find(file.probe);
    if (open == open_.end()) continue;
    wire::SeenFile& answer = open->second.answers[worker];
    answer = file;
    answer.text.resize(std::min(file.text.size(), wire::kMaxProbeTextBytes));
    answer.problem = Printable(file.problem, kMaxProblemBytes);
  }
}

wire::ProbePathResponse PathProbes::Collect(uint64_t probe, const WorkerTable& workers) const {
  wire::ProbePathResponse response;
  const auto open = open_.find(probe);
  if (open == open_.end()) return response;
  for (const Worker& worker : workers.workers()) {
    if (!worker.alive) continue;
    const auto answer = open->second.answers.find(worker.id);
    if (answer == open->second.answers.end())
      response.awaited.push_back(worker.info.name);
    else
      response.workers.push_back({worker.info.name, answer->second});
  }
  return response;
}

}  // namespace mr::coordinator
