// Copies of map outputs in a place that all workers reach, so that they outlive their worker.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/wire/fields.h"
#include "common/wire/job.h"

namespace mr::wire {

// Asks a worker to write some of its map outputs into one merged run (worker/run/FORMAT.md) among
// the job's copies.
struct CopyOrder {
  static constexpr uint8_t kTag = 8;  // in ToTask
  std::string name;                   // of the file; unique within the job, and never used again
  std::vector<AttemptId> maps;        // of one job, by task index; at least one
  JobConfig config;                   // without the long lists, which a copy does not need
  std::string owner;                  // as in Assignment
  // Sealed results of `maps` (kept_result.h), with which a later job can adopt the copy.
  std::string results = {};
  MR_FIELDS(CopyOrder, name, maps, config, owner, results)
};

struct CopyOutcome {
  static constexpr uint8_t kTag = 6;  // in FromTask
  JobId job;
  std::string name;
  uint64_t size_bytes = 0;  // of the file
  std::string error;        // why there is no copy; empty = it is complete and durable
  MR_FIELDS(CopyOutcome, job, name, size_bytes, error)
};

}  // namespace mr::wire
