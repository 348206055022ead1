// Reads the kernel's counters for the worker's processes and for its host, and turns two readings
// into a wire::ResourceSample. proc(5) and the kernel's iostats.rst describe the files.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/clock.h"
#include "common/io/env.h"
#include "common/wire/resources.h"

namespace mr::worker {

// One thread at a time.
class ResourceReader {
 public:
  // `processes` lists the worker's processes, parents before their children.
  ResourceReader(Env& env, std::function<std::vector<int>()> processes)
      : env_(env), list_processes_(std::move(processes)) {}

  // Rates are means since the previous call, so the first call has none. Does not set the timestamp
  // or the scratch space.
  wire::ResourceSample Read(Time now);

 private:
  struct ProcessTicks {
    uint64_t own = 0;
    uint64_t reaped = 0;  // of the children that it has waited for
  };
  using ProcessId = std::pair<int, uint64_t>;  // the pid, and when the process started

  void ReadLimits();
  void ReadProcesses(wire::ResourceSample& sample);
  void ReadHostCpu(wire::ResourceSample& sample);
  void ReadHostMemory(wire::ResourceSample& sample);
  void ReadDisks(wire::ResourceSample& sample);
  void ReadNetwork(wire::ResourceSample& sample);
  bool IsHardware(const std::string& directory);
  std::optional<uint64_t> Rate(const std::string& counter, uint64_t value);

  Env& env_;
  const std::function<std::vector<int>()> list_processes_;
  std::optional<Time> read_at_;
  double seconds_ = 0;  // between the last two readings; 0: there was only one

  // These seldom change, so they are read once a minute.
  Time limits_until_{};
  uint64_t cpu_limit_millicores_ = 0;
  std::optional<uint64_t> group_memory_bytes_;
  std::map<std::string, bool> is_hardware_;

  std::map<ProcessId, ProcessTicks> processes_;
  uint64_t unreaped_ticks_ = 0;  // of exited processes, not yet added to their parents
  std::map<std::string, uint64_t> counters_, previous_counters_;
};

// This process and all its descendants.
std::vector<int> OwnProcessTree();

}  // namespace mr::worker
