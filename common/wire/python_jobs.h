// What the engine knows about the jobs of python.so (apps/python).
#pragma once

#include <string_view>

#include "common/wire/job_spec.h"

namespace mr::wire {

// Whether the job's class has map_batch(). The parameter is "0" if it has no batch size.
inline bool MapsBatches(const JobConfig& config) {
  const auto size = config.params.find("mr_batch_size");
  return size != config.params.end() && !size->second.empty();
}

// The name by which the job's author knows `function`, which is that of a Failure.
inline std::string_view ShownFunction(std::string_view function, bool maps_batches) {
  return maps_batches && function == "map" ? "map_batch" : function;
}

}  // namespace mr::wire
