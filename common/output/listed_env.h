// An Env that caches one listing of each object store directory, and serves lookups from it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/mutex.h"
#include "common/io/read_only_env.h"

namespace mr {

// Shows each directory as it was when first listed. The view goes stale, so use it for a single
// pass, and never decide from it what to remove. Objects are opened with the ETag from their
// listing, and a receipt is fetched only once. Calls for file systems and HDFS go directly to
// base(). Thread-safe.
class ListedEnv final : public ReadOnlyEnv {
 public:
  // If `env` is itself a ListedEnv, the new one shares its cache and its base().
  explicit ListedEnv(Env& env);

  // Lists the directory unless that has been done. Returns false if it is not in an object store.
  // A missing directory is no error.
  Result<bool> List(const std::string& directory);
  // Drops cached listings, so that the next lookup lists the directory again.
  void Forget();
  void Forget(const std::string& directory);

  Result<std::unique_ptr<ReadableFile>> OpenForRead(const std::string& path) override;
  Result<FileStat> Stat(const std::string& path) override;
  bool Exists(const std::string& path) override;
  Result<std::vector<std::string>> ListDirectory(const std::string& path) override;

 private:
  struct Listing {
    bool exists = false;
    std::map<std::string, FileStat> entries;  // by name
    Mutex mutex;
    std::optional<std::string> receipt MR_GUARDED_BY(mutex);
  };
  struct Listings {
    Mutex mutex;
    std::map<std::string, std::shared_ptr<Listing>> by_directory MR_GUARDED_BY(mutex);
  };

  ListedEnv(Env& env, const ListedEnv* outer);
  std::shared_ptr<Listing> Known(const std::string& directory) const;  // null if not cached
  Result<std::shared_ptr<Listing>> ListingOf(ObjectStore& store, const std::string& directory);
  // Looks up `path` in the cached listings of its ancestors; nullopt if they are inconclusive.
  std::optional<Result<FileStat>> FindAbove(const std::string& path) const;

  const std::shared_ptr<Listings> listings_;
};

// Env::Stat() for each path, several at a time.
std::vector<Result<FileStat>> StatEach(Env& env, const std::vector<std::string>& paths);

}  // namespace mr
