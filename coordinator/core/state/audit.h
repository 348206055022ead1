// Checks that maps are deterministic: a map task that runs twice must write the same records.
// Otherwise the job's result depends on which attempt each reduce has read. Compares only tasks
// that run twice anyway: beside a backup attempt, or after their output was lost. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/wire/job.h"
#include "common/wire/map_difference.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

// Two attempts of a map that wrote different records.
struct MapDifference {
  AttemptId before;
  AttemptId now;
  std::vector<wire::PartitionDifference> partitions;  // at least one
};

// Whether the job's map outputs can be compared with each other and with later ones. They cannot if
// the plugin was replaced, or if outputs were taken over (--resume): these may come from another
// plugin.
bool AllMapsRanTheSameCode(const JobEntry& job);

// Compares a map attempt with an earlier one of its task. nullopt if the records are the same, or
// if there is nothing to compare. Call it before the attempt's completion is recorded.
std::optional<MapDifference> AuditMap(const JobEntry& job, const AttemptId& attempt,
                                      const wire::MapResult& result);

// The warning for users. `record`: the first one that differs; none: it says how to find it.
std::string WarningOf(const MapDifference& difference,
                      const std::optional<wire::RecordDifference>& record);

}  // namespace mr::coordinator
