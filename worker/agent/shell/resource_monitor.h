// Takes a sample of the worker's resources about once a second, and feeds it to the core for its
// next report. One thread; a helper thread reads /proc.
#pragma once

#include <optional>

#include "worker/agent/shell/agent_loop.h"
#include "worker/agent/shell/output_memory.h"
#include "worker/agent/shell/resource_reader.h"
#include "worker/agent/shell/scratch_files.h"

namespace mr::worker {

class ResourceMonitor {
 public:
  // The arguments must outlive this object.
  ResourceMonitor(const AgentLoop& loop, const ScratchFiles& scratch, const OutputMemory& memory);

  void Observe(Time now);  // ResourcesMeasured follows if a sample is due
  const std::optional<wire::ResourceSample>& latest() const { return latest_; }

 private:
  void OnRead(wire::ResourceSample sample);

  const AgentLoop& loop_;
  const ScratchFiles& scratch_;
  const OutputMemory& memory_;
  ResourceReader reader_;  // only for the helper thread
  Time due_;
  bool has_baseline_ = false;
  std::optional<wire::ResourceSample> latest_;
};

}  // namespace mr::worker
