// The counters by which a job remembers what audit.h has found. They are part of a map's recorded
// completion, so they outlive the coordinator and reach the receipt. Pure.
#pragma once

#include "common/wire/job.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

// Maps that ran again, and wrote other records than before.
inline constexpr char kDifferingMapsCounter[] = "mr.differing_maps";
// Differing maps whose two outputs may both be in the result. Only jobs of release 0.2.0 have any.
inline constexpr char kMixedMapsCounter[] = "mr.mixed_maps";

// Sets both counters for the next completion of `map`, keeping earlier findings. The worker's
// values are ignored, because they may come from another job (--resume).
inline void SetAuditCounters(const TaskEntry& map, bool differs, wire::Counters& counters) {
  const Completion* earlier = map.Latest();
  const auto set = [&](const char* name, bool is_found) {
    counters.erase(name);
    if (is_found || (earlier != nullptr && earlier->counters.contains(name))) counters[name] = 1;
  };
  set(kDifferingMapsCounter, differs);
  set(kMixedMapsCounter, false);
}

}  // namespace mr::coordinator
