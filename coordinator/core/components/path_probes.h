// Questions to all workers about a shared directory (common/wire/path_probe.h). Pure; one thread.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/wire/path_probe.h"
#include "coordinator/core/live/worker_table.h"

namespace mr::coordinator {

class PathProbes {
 public:
  static constexpr Duration kLifetime = std::chrono::seconds(10);

  // Starts the probe, unless it is known. Errors: kInvalidArgument if workers must not look at this
  // file, kUnavailable if too many probes are open.
  Status Begin(const wire::PathProbe& probe, Time now);
  // The probes that this worker has not answered.
  std::vector<wire::PathProbe> OpenFor(WorkerId worker, Time now) const;
  void Answered(WorkerId worker, const std::vector<wire::SeenFile>& seen);
  // The answers so far, of workers that are alive.
  wire::ProbePathResponse Collect(uint64_t probe, const WorkerTable& workers) const;

 private:
  struct Open {
    wire::PathProbe probe;
    Time until;
    std::map<WorkerId, wire::SeenFile> answers;
  };
  std::map<uint64_t, Open> open_;  // by id
};

}  // namespace mr::coordinator
