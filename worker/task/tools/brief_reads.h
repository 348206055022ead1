// Reads a little of each of many files, with few requests if they are in a store.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "common/base/mutex.h"
#include "common/io/read_only_env.h"

namespace mr::worker {

// Files opened through this Env ignore read-ahead hints, for which a store would fetch megabytes.
// Instead, each request fetches a few extra bytes, which stay cached if the file is soon reopened
// to read its compression, header or rows. Thread-safe; reads of one file are serialised.
class BriefReadEnv final : public ReadOnlyEnv {
 public:
  using ReadOnlyEnv::ReadOnlyEnv;
  Result<std::unique_ptr<ReadableFile>> OpenForRead(const std::string& path) override;
  Result<std::unique_ptr<ReadableFile>> OpenKnown(const std::string& path,
                                                  const FileStat& known) override;

 private:
  class Source;
  class View;
  using Opener = std::function<Result<std::unique_ptr<ReadableFile>>()>;

  Result<std::unique_ptr<ReadableFile>> Open(const std::string& path, const Opener& opener);

  Mutex mutex_;
  std::deque<std::shared_ptr<Source>> recent_ MR_GUARDED_BY(mutex_);  // the newest first
};

}  // namespace mr::worker
