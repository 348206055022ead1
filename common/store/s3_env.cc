// The objects of a bucket as files that can be read.
#include "common/store/store_clients.h"

#include <algorithm>
#include <utility>

#include "common/base/location.h"
#include "common/base/strings.h"
#include "common/store/object_file.h"

namespace mr {
namespace {

tl::unexpected<Error> OnlyReads(const std::string& path, std::string_view what) {
  return Fail(ErrorCode::kUnsupported, StrCat(path, " is in an object store, which cannot ", what));
}

class S3Env final : public Env {
 public:
  explicit S3Env(std::unique_ptr<ObjectStore> store) : store_(std::move(store)) {}

  Result<std::unique_ptr<ReadableFile>> OpenForRead(const std::string& path) override {
    MR_ASSIGN_OR_RETURN(const std::string key, KeyOf(path));
    return OpenObject(*store_, path, key);
  }

  Result<std::unique_ptr<ReadableFile>> OpenKnown(const std::string& path,
                                                  const FileStat& known) override {
    // An empty object is never read, so only HEAD can show that it has changed.
    if (known.etag.empty() || known.size_bytes == 0) return OpenForRead(path);
    MR_ASSIGN_OR_RETURN(std::string key, KeyOf(path));
    return OpenListedObject(*store_, path, std::move(key), known);
  }

  Result<FileStat> Stat(const std::string& path) override {
    MR_ASSIGN_OR_RETURN(const std::string key, KeyOf(path));
    if (!key.empty() && !key.ends_with('/')) {
      const Result<ObjectInfo> info = store_->Head(key);
      if (info) return StatOfObject(*info);
      if (info.error().code != ErrorCode::kNotFound) return Fail(info.error());
    }
    const std::string prefix = PrefixOf(key);
    MR_ASSIGN_OR_RETURN(const ObjectPage page, store_->List(prefix, "/", ""));
    if (!prefix.empty() && page.objects.empty() && page.prefixes.empty()) return Missing(path);
    FileStat stat;
    stat.is_directory = true;
    return stat;
  }

  bool Exists(const std::string& path) override {
    const Result<FileStat> stat = Stat(path);
    return stat || stat.error().code != ErrorCode::kNotFound;
  }

  Result<std::vector<std::string>> ListDirectory(const std::string& path) override {
    MR_ASSIGN_OR_RETURN(const std::string key, KeyOf(path));
    const std::string prefix = PrefixOf(key);
    std::vector<std::string> names;
    ObjectPage page;
    bool found = prefix.empty();
    do {
      MR_ASSIGN_OR_RETURN(page, store_->List(prefix, "/", page.next));
      for (const ObjectInfo& object : page.objects)
        names.push_back(object.key.substr(prefix.size()));
      for (const std::string& below : page.prefixes)
        names.push_back(below.substr(prefix.size(), below.size() - prefix.size() - 1));
      found |= !names.empty();
    } while (!page.next.empty());
    if (!found) return Missing(path);
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    // An object "a/" marks an empty directory.
    if (!names.empty() && names.front().empty()) names.erase(names.begin());
    return names;
  }

  Result<ObjectStore*> StoreOf(const std::string& /*path*/) override { return store_.get(); }

  Result<std::unique_ptr<WritableFile>> CreateNew(const std::string& path) override {
    return OnlyReads(path, "append to files");
  }
  Result<std::unique_ptr<InPlaceFile>> OpenInPlace(const std::string& path) override {
    return OnlyReads(path, "change files");
  }
  Status CreateDirectories(const std::string& path) override {
    return OnlyReads(path, "make directories");
  }
  Status RemoveFile(const std::string& path) override { return OnlyReads(path, "remove files"); }
  Status RemoveDirectory(const std::string& path) override {
    return OnlyReads(path, "remove directories");
  }
  Status RemoveTree(const std::string& path) override {
    return OnlyReads(path, "remove directories");
  }
  Status Rename(const std::string& from, const std::string& /*to*/) override {
    return OnlyReads(from, "rename files");
  }
  Status RenameNoReplace(const std::string& from, const std::string& /*to*/) override {
    return OnlyReads(from, "rename files");
  }
  Status SyncDirectory(const std::string& path) override {
    return OnlyReads(path, "sync directories");
  }
  Status SetMode(const std::string& path, uint32_t /*mode*/) override {
    return OnlyReads(path, "set permissions");
  }
  Result<SpaceInfo> Space(const std::string& path) override {
    return OnlyReads(path, "tell its free space");
  }
  Result<std::unique_ptr<FileLock>> Lock(const std::string& path) override {
    return OnlyReads(path, "lock files");
  }

 private:
  static Result<std::string> KeyOf(const std::string& path) {
    MR_ASSIGN_OR_RETURN(Location location, ParseLocation(path));
    return std::move(location.path);
  }
  // With which all keys in the directory `key` begin.
  static std::string PrefixOf(const std::string& key) {
    return key.empty() || key.ends_with('/') ? key : StrCat(key, "/");
  }
  static tl::unexpected<Error> Missing(const std::string& path) {
    return Fail(ErrorCode::kNotFound, StrCat(path, " does not exist"));
  }

  const std::unique_ptr<ObjectStore> store_;
};

}  // namespace

std::unique_ptr<Env> MakeS3Env(std::unique_ptr<ObjectStore> store) {
  return std::make_unique<S3Env>(std::move(store));
}

}  // namespace mr
