// Files in HDFS.
#include "common/store/store_clients.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/strings.h"
#include "common/store/hdfs_client.h"
#include "common/store/read_ahead.h"
#include "common/store/sigv4.h"
#include "common/store/webhdfs.h"

namespace mr {
namespace {

// A new file starts over on another data node if its first one fails within this many bytes.
constexpr size_t kHdfsResendBytesMax = 1u << 20;
constexpr int kHdfsRestartsMax = 4;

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
  HdfsWritableFile(HdfsClient& client, std::string url, HdfsClient::Upload upload)
      : client_(client), url_(std::move(url)), upload_(std::move(upload)) {}
  // A file to which nothing was written exists, too.
  ~HdfsWritableFile() override {
    if (upload_.http) [[maybe_unused]]
      const Status ignored = Close();
  }

  Status Append(std::string_view bytes) override {
    if (!upload_.http)
      return Fail(ErrorCode::kIo, StrCat("cannot write ", url_, ": the file is closed"));
    while (!upload_.http->Append(bytes)) {
      const Error error = Finish().value_or(Error{ErrorCode::kIo, "the data node ended early"});
      if (!StartOver(error)) return FailTo(StrCat("write ", url_), error);
    }
    size_bytes_ += bytes.size();
    if (size_bytes_ <= kHdfsResendBytesMax) sent_ += bytes;
    return {};
  }

  Status Sync() override { return {}; }

  Status Close() override {
    while (upload_.http) {
      const std::optional<Error> error = Finish();
      if (!error) break;
      // The answer may have been lost. HDFS shows the whole size only of a file that is complete.
      if (error->code == ErrorCode::kUnavailable) {
        const auto stat = StatOf(client_, url_);
        if (stat && stat->size_bytes == size_bytes_) break;
      }
      if (!StartOver(*error)) return FailTo(StrCat("write ", url_), *error);
    }
    return {};
  }

  uint64_t size_bytes() const override { return size_bytes_; }
  const std::string& path() const override { return url_; }

 private:
  // Ends the upload, and returns why it has failed.
  std::optional<Error> Finish() {
    const Result<HttpAnswer> answer = std::exchange(upload_.http, nullptr)->Finish();
    if (answer && answer->status / 100 == 2) return std::nullopt;
    return answer ? ParseHdfsError(*answer) : answer.error();
  }

  // Whether a new upload has taken the place of one that has failed before it created the file.
  bool StartOver(const Error& error) {
    if (error.code != ErrorCode::kUnavailable) return false;
    client_.Avoid(upload_.data_node);
    if (sent_.size() != size_bytes_ || ++restarts_ > kHdfsRestartsMax) return false;
    if (const auto stat = StatOf(client_, url_); stat || stat.error().code != ErrorCode::kNotFound)
      return false;
    Result<HdfsClient::Upload> upload = client_.Create(SplitHdfsPath(url_).path);
    if (!upload) return false;
    upload_ = std::move(*upload);
    // If this fails, so does the next call.
    if (!sent_.empty()) [[maybe_unused]]
      const Status ignored = upload_.http->Append(sent_);
    return true;
  }

  HdfsClient& client_;
  const std::string url_;
  HdfsClient::Upload upload_;  // without a request: closed
  std::string sent_;           // the whole content, while the file is small
  int restarts_ = 0;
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

  Result<std::unique_ptr<ReadableFile>> OpenKnown(const std::string& path,
                                                  const FileStat& known) override {
    if (known.mtime_ns == 0) return OpenForRead(path);  // no listing is behind this size
    return std::make_unique<HdfsReadableFile>(client_, path, known.size_bytes);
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
      auto answer = client_.Ask("GET", SplitHdfsPath(path).path, StrCat("LISTSTATUS_BATCH", after));
      // Older servers and some gateways can only list a directory at once.
      if (!answer && names.empty() &&
          (answer.error().code == ErrorCode::kInvalidArgument ||
           answer.error().code == ErrorCode::kUnsupported))
        answer = client_.Ask("GET", SplitHdfsPath(path).path, "LISTSTATUS");
      const auto page = answer ? ParseListing(answer->body) : Fail(answer.error());
      if (!page) return FailTo(StrCat("list ", path), page.error());
      const bool repeats =
          !names.empty() && !page->names.empty() && page->names.back() == names.back();
      if (repeats || (page->names.empty() && !page->complete))
        return FailTo(StrCat("list ", path), {ErrorCode::kIo, "the list does not continue"});
      names.insert(names.end(), page->names.begin(), page->names.end());
      complete = page->complete;
    }
    if (names.size() == 1 && names[0].empty())
      return Fail(ErrorCode::kInvalidArgument, StrCat(path, " is not a directory"));
    std::sort(names.begin(), names.end());
    return names;
  }

  Status CreateDirectories(const std::string& path) override {
    const Result<bool> made = Change("PUT", path, "MKDIRS");
    if (made && *made) return {};
    return FailTo(StrCat("create the directory ", path), made ? Refused() : made.error());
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
  Status SetMode(const std::string& path, uint32_t mode) override {
    const std::string octal = StrCat((mode >> 6) & 7, (mode >> 3) & 7, mode & 7);
    const Result<HttpAnswer> answer =
        client_.Ask("PUT", SplitHdfsPath(path).path, StrCat("SETPERMISSION&permission=", octal));
    if (!answer) return FailTo(StrCat("change the mode of ", path), answer.error());
    return {};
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

  static Error Refused() { return {ErrorCode::kIo, "the server refuses it without a reason"}; }

  // For operations that answer {"boolean": …}, with the status 200 even if that is false.
  Result<bool> Change(const std::string& method, const std::string& path,
                      const std::string& query) {
    MR_ASSIGN_OR_RETURN(const HttpAnswer answer,
                        client_.Ask(method, SplitHdfsPath(path).path, query));
    return ParseBoolean(answer.body);
  }

  // A missing file is no error: an earlier try may have removed it without an answer.
  Status Delete(const std::string& path, std::string_view recursive) {
    // The answer is false for a missing file, too, and another process may create it right then.
    for (int tries = 0; tries < 2; ++tries) {
      const Result<bool> removed = Change("DELETE", path, StrCat("DELETE&recursive=", recursive));
      if (!removed && removed.error().code != ErrorCode::kNotFound)
        return FailTo(StrCat("remove ", path), removed.error());
      if (!removed || *removed || !Exists(path)) return {};
    }
    return FailTo(StrCat("remove ", path), Refused());
  }

  Result<HttpAnswer> AskToRename(const std::string& from, const std::string& to,
                                 std::string_view options) {
    return client_.Ask("PUT", SplitHdfsPath(from).path,
                       StrCat("RENAME&renameoptions=", options,
                              "&destination=", UriEncode(SplitHdfsPath(to).path, Slashes::kKeep)));
  }

  // Always with options: without them, HDFS moves `from` into an existing directory `to`, and does
  // not say why it refuses. A server that ignores them, as HttpFS does, answers with a boolean.
  Status Move(const std::string& from, const std::string& to, std::string_view options) {
    MR_ASSIGN_OR_RETURN(const FileStat source, Stat(from));
    const Result<HttpAnswer> answer = AskToRename(from, to, options);
    if (answer && answer->body.empty()) return {};
    // An earlier try may have moved it without an answer.
    const auto target = Stat(to);
    if (target && target->inode == source.inode && from != to) return {};
    const std::string action = StrCat("rename ", from, " to ", to);
    if (!answer) return FailTo(action, answer.error());
    const Result<bool> moved = ParseBoolean(answer->body);
    if (!moved) return FailTo(action, moved.error());
    if (*moved) {
      const std::string inside = JoinPath(to, BaseName(from));
      const auto stray = Stat(inside);
      if (!stray || stray->inode != source.inode) return {};
      if (const auto undone = AskToRename(inside, from, "NONE"); !undone)
        return FailTo(action, undone.error());
    }
    if (!target) return FailTo(action, Refused());
    return FailTo(action, {ErrorCode::kAlreadyExists,
                           options == "NONE" ? "it exists"
                                             : "it exists, and this server cannot replace it; use "
                                               "the address of the name node"});
  }

  HdfsClient client_;
};

}  // namespace

std::unique_ptr<Env> MakeHdfsEnv(std::string_view authority, const StoreAccess& access,
                                 std::unique_ptr<HttpClient> http) {
  return std::make_unique<HdfsEnv>(authority, access, std::move(http));
}

}  // namespace mr
