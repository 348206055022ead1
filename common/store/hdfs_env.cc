#include "common/store/hdfs_env.h"

#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "common/store/hdfs_client.h"
#include "common/store/read_ahead.h"
#include "common/store/sigv4.h"
#include "common/store/webhdfs.h"

namespace mr {
namespace {

// "cannot ACTION: REASON"
tl::unexpected<Error> FailTo(std::string_view action, Error reason) {
  return Fail(reason.code, StrCat("cannot ", action, ": ", reason.text));
}

Result<FileStat> StatOf(HdfsClient& client, const std::string& url) {
  const auto answer = client.Ask("GET", SplitHdfsPath(url).path, "GETFILESTATUS");
  auto stat = answer ? ParseFileStatus(answer->body) : Fail(answer.error());
  if (!stat) return FailTo(StrCat("stat ", url), stat.error());
  return stat;
}

class HdfsReadableFile final : public ReadableFile {
 public:
  HdfsReadableFile(HdfsClient& client, std::string url, uint64_t size_bytes)
      : client_(client),
        url_(std::move(url)),
        content_(size_bytes, [this](uint64_t offset, std::span<char> buffer) -> Status {
          const Status read = client_.Read(SplitHdfsPath(url_).path, offset, buffer);
          return read ? read : FailTo(StrCat("read ", url_), read.error());
        }) {}

  Result<size_t> ReadAt(uint64_t offset, std::span<char> buffer) const override {
    return content_.ReadAt(offset, buffer);
  }
  Result<FileStat> Stat() const override { return StatOf(client_, url_); }
  const std::string& path() const override { return url_; }
  void AdviseSequential() const override { content_.AdviseSequential(); }
  void AdviseWillNeed(uint64_t offset, uint64_t bytes) const override {
    content_.AdviseWillNeed(offset, bytes);
  }

 private:
  HdfsClient& client_;
  const std::string url_;
  mutable ReadAhead content_;
};

class HdfsWritableFile final : public WritableFile {
 public:
  HdfsWritableFile(HdfsClient& client, std::string url, std::unique_ptr<HttpUpload> upload)
      : client_(client), url_(std::move(url)), upload_(std::move(upload)) {}
  // A file to which nothing was written exists, too.
  ~HdfsWritableFile() override {
    if (upload_) [[maybe_unused]]
      const Status ignored = Close();
  }

  Status Append(std::string_view bytes) override {
    size_bytes_ += bytes.size();
    if (upload_ && upload_->Append(bytes)) return {};
    MR_RETURN_IF_ERROR(Close());  // the answer says why
    return Fail(ErrorCode::kIo, StrCat("cannot write ", url_, ": the file is closed"));
  }

  Status Sync() override { return {}; }

  Status Close() override {
    if (!upload_) return {};
    const Result<HttpAnswer> answer = std::exchange(upload_, nullptr)->Finish();
    if (answer && answer->status / 100 == 2) return {};
    const Error error = answer ? ParseHdfsError(*answer) : answer.error();
    // The answer may have been lost. HDFS shows the whole size only of a file that is complete.
    if (error.code == ErrorCode::kUnavailable) {
      const auto stat = StatOf(client_, url_);
      if (stat && stat->size_bytes == size_bytes_) return {};
    }
    return FailTo(StrCat("write ", url_), error);
  }

  uint64_t size_bytes() const override { return size_bytes_; }
  const std::string& path() const override { return url_; }

 private:
  HdfsClient& client_;
  const std::string url_;
  std::unique_ptr<HttpUpload> upload_;  // null: closed
  uint64_t size_bytes_ = 0;
};

class HdfsEnv final : public Env {
 public:
  HdfsEnv(std::string_view authority, const StoreAccess& access, std::unique_ptr<HttpClient> http)
      : client_(authority, access, std::move(http)) {}

  Result<std::unique_ptr<ReadableFile>> OpenForRead(const std::string& path) override {
    MR_ASSIGN_OR_RETURN(const FileStat stat, Stat(path));
    if (!stat.is_regular)
      return Fail(ErrorCode::kInvalidArgument, StrCat(path, " is a directory, not a regular file"));
    return std::make_unique<HdfsReadableFile>(client_, path, stat.size_bytes);
  }

  Result<std::unique_ptr<WritableFile>> CreateNew(const std::string& path) override {
    const auto existing = Stat(path);
    if (existing)
      return Fail(ErrorCode::kAlreadyExists, StrCat("cannot create ", path, ": it exists"));
    if (existing.error().code != ErrorCode::kNotFound) return Fail(existing.error());
    auto upload = client_.Create(SplitHdfsPath(path).path);
    if (!upload) return FailTo(StrCat("create ", path), upload.error());
    return std::make_unique<HdfsWritableFile>(client_, path, std::move(*upload));
  }

  Result<FileStat> Stat(const std::string& path) override { return StatOf(client_, path); }

  bool Exists(const std::string& path) override {
    const auto stat = Stat(path);
    // kInvalidArgument: a file is where a directory would have to be.
    return stat || (stat.error().code != ErrorCode::kNotFound &&
                    stat.error().code != ErrorCode::kInvalidArgument);
  }

  Result<std::vector<std::string>> ListDirectory(const std::string& path) override {
    std::vector<std::string> names;
    for (bool complete = false; !complete;) {
      const std::string after =
          names.empty() ? "" : StrCat("&startAfter=", UriEncode(names.back(), Slashes::kKeep));
      const auto answer =
          client_.Ask("GET", SplitHdfsPath(path).path, StrCat("LISTSTATUS_BATCH", after));
      const auto page = answer ? ParseListing(answer->body) : Fail(answer.error());
      if (!page) return FailTo(StrCat("list ", path), page.error());
      names.insert(names.end(), page->names.begin(), page->names.end());
      complete = page->complete;
    }
    if (names.size() == 1 && names[0].empty())
      return Fail(ErrorCode::kInvalidArgument, StrCat(path, " is not a directory"));
    std::sort(names.begin(), names.end());
    return names;
  }

  Status CreateDirectories(const std::string& path) override {
    const auto answer = client_.Ask("PUT", SplitHdfsPath(path).path, "MKDIRS");
    if (!answer) return FailTo(StrCat("create the directory ", path), answer.error());
    return {};
  }

  Status RemoveFile(const std::string& path) override { return Remove(path, false); }
  Status RemoveDirectory(const std::string& path) override { return Remove(path, true); }
  Status RemoveTree(const std::string& path) override { return Delete(path, "true"); }

  Status Rename(const std::string& from, const std::string& to) override {
    return Move(from, to, "OVERWRITE");
  }
  Status RenameNoReplace(const std::string& from, const std::string& to) override {
    return Move(from, to, "NONE");
  }

  Status SyncDirectory(const std::string& /*path*/) override { return {}; }

  Result<std::unique_ptr<InPlaceFile>> OpenInPlace(const std::string& path) override {
    return Unsupported("change", path);
  }
  Result<std::unique_ptr<FileLock>> Lock(const std::string& path) override {
    return Unsupported("lock", path);
  }
  Status SetMode(const std::string& path, uint32_t /*mode*/) override {
    return Unsupported("change the mode of", path);
  }
  Result<SpaceInfo> Space(const std::string& path) override {
    return Unsupported("find the free space of", path);
  }

 private:
  static tl::unexpected<Error> Unsupported(std::string_view action, const std::string& path) {
    return Fail(ErrorCode::kUnsupported, StrCat("cannot ", action, " ", path, " in HDFS"));
  }

  // HDFS would also remove the other kind.
  Status Remove(const std::string& path, bool is_directory) {
    MR_ASSIGN_OR_RETURN(const FileStat stat, Stat(path));
    if (stat.is_directory == is_directory) return Delete(path, "false");
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("cannot remove ", path, ": it is a ", is_directory ? "file" : "directory"));
  }

  // A missing file is no error: an earlier try may have removed it without an answer.
  Status Delete(const std::string& path, std::string_view recursive) {
    const auto answer =
        client_.Ask("DELETE", SplitHdfsPath(path).path, StrCat("DELETE&recursive=", recursive));
    if (answer || answer.error().code == ErrorCode::kNotFound) return {};
    return FailTo(StrCat("remove ", path), answer.error());
  }

  // Always with options: without them, HDFS moves `from` into an existing directory `to`, and does
  // not say why it refuses.
  Status Move(const std::string& from, const std::string& to, std::string_view options) {
    MR_ASSIGN_OR_RETURN(const FileStat source, Stat(from));
    const auto answer =
        client_.Ask("PUT", SplitHdfsPath(from).path,
                    StrCat("RENAME&renameoptions=", options,
                           "&destination=", UriEncode(SplitHdfsPath(to).path, Slashes::kKeep)));
    if (answer) return {};
    // An earlier try may have moved it without an answer.
    const auto target = Stat(to);
    if (target && target->inode == source.inode && from != to) return {};
    return FailTo(StrCat("rename ", from, " to ", to), answer.error());
  }

  HdfsClient client_;
};

}  // namespace

std::unique_ptr<Env> MakeHdfsEnv(std::string_view authority, const StoreAccess& access,
                                 std::unique_ptr<HttpClient> http) {
  return std::make_unique<HdfsEnv>(authority, access, std::move(http));
}

}  // namespace mr
