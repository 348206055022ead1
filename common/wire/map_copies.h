// Copies of map outputs in a place that all workers reach, so that they outlive their worker.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/wire/fields.h"
#include "common/wire/job.h"

namespace mr::wire {

inline constexpr uint64_t kRestoreReadBytes = 8u << 20;  // of each request of a restore

enum class CopyKind : uint8_t {
  // Write the worker's outputs of `maps` into one merged run (worker/run/FORMAT.md), called `name`.
  kWrite = 0,
  kRestore = 1,  // fetch the outputs of `maps` from `copy`, and serve them
  kEvict = 2,    // remove all copies of the job of `maps`, if that frees space in `full_dir`
};

// Asks a worker to do something with the copies of a job.
struct CopyOrder {
  static constexpr uint8_t kTag = 8;  // in ToTask
  std::string name;                   // unique within the job, and never used again
  std::vector<AttemptId> maps;        // of one job, by task index; at least one
  JobConfig config;                   // without the long lists, which a copy does not need
  std::string owner;                  // as in Assignment
  // Sealed results of `maps` (kept_result.h), with which a later job can adopt the copy.
  std::string results = {};
  CopyKind kind = CopyKind::kWrite;
  std::string copy = {};      // kRestore; kWrite: if this copy exists, answer with a size of 0
  KeyPair job_key = {};       // kRestore: as in Assignment
  std::string full_dir = {};  // kEvict: an output directory; empty = the worker's scratch space
  MR_FIELDS(CopyOrder, name, maps, config, owner, results, kind, copy, job_key, full_dir)
};

struct CopyOutcome {
  static constexpr uint8_t kTag = 6;  // in FromTask
  JobId job;
  std::string name;
  uint64_t size_bytes = 0;               // of the file
  std::string error;                     // empty = success; a new copy is then complete and durable
  std::vector<AttemptId> restored = {};  // the worker now has these outputs
  bool evicted = false;                  // the job's copies are gone
  MR_FIELDS(CopyOutcome, job, name, size_bytes, error, restored, evicted)
};

}  // namespace mr::wire
