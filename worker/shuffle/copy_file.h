// Opens copies of map outputs with few requests.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/mutex.h"
#include "common/base/result.h"
#include "common/io/env.h"
#include "worker/shuffle/run_files.h"

namespace mr::worker {

// Keeps the size and the end of each copy, where its index is. So further reduces of a process need
// only the request for their segments. Copies never change. Thread-safe.
class CopyFiles {
 public:
  struct Tail {
    FileStat stat;
    std::string bytes;
  };

  // Opens a copy that must hold `maps`, at least one. Reads the last `tail_bytes` at once
  // and keeps them, unless all kept bytes would exceed `budget_bytes`. Errors: kDataLoss if the
  // file is damaged or lacks a map, and those of `env`.
  Result<OpenRun> Open(Env& env, const std::string& path, const std::vector<AttemptId>& maps,
                       uint64_t tail_bytes, uint64_t budget_bytes);
  void Clear();

  // Reaches the job's stores, but soon gives up on one that fails. Null: use the attempt's Env.
  std::unique_ptr<Env> impatient_env;

 private:
  Result<std::shared_ptr<const ReadableFile>> OpenFile(Env& env, const std::string& path,
                                                       uint64_t tail_bytes, uint64_t budget_bytes);

  Mutex mutex_;
  std::map<std::string, std::shared_ptr<const Tail>> tails_ MR_GUARDED_BY(mutex_);
  uint64_t kept_bytes_ MR_GUARDED_BY(mutex_) = 0;
};

}  // namespace mr::worker
