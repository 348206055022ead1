#include "worker/task/tools/brief_reads.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/base/location.h"
#include "common/store/request_gate.h"
#include "worker/input/input_buffer.h"

namespace mr::worker {

// A file that caches the bytes of its last request.
class BriefReadEnv::Source {
 public:
  explicit Source(std::unique_ptr<ReadableFile> file) : file_(std::move(file)) {}
  const ReadableFile& file() const { return *file_; }

  Result<size_t> Read(uint64_t offset, std::span<char> buffer) {
    constexpr size_t kMagicReadBytes = 4096, kExtraBytesMax = 1u << 20;
    const MutexLock lock(mutex_);
    const bool continues = !kept_.empty() && offset >= begin_ && offset <= begin_ + kept_.size();
    const size_t done = continues ? kept_.copy(buffer.data(), buffer.size(), offset - begin_) : 0;
    if (done == buffer.size() || (continues && has_end_)) return done;
    // Readers continue to the end of their last record, but may seek away after a magic number.
    extra_bytes_ = buffer.size() < kMagicReadBytes ? kMagicReadBytes
                                                   : std::clamp(continues ? 2 * extra_bytes_ : 0,
                                                                kOverreadBytes, kExtraBytesMax);
    std::string bytes(buffer.size() - done + extra_bytes_, '\0');
    MR_ASSIGN_OR_RETURN(const size_t got, file_->ReadAt(offset + done, bytes));
    has_end_ = got < bytes.size();
    begin_ = offset + done;
    kept_ = bytes.substr(0, got);
    return done + kept_.copy(buffer.data() + done, buffer.size() - done);
  }

 private:
  const std::unique_ptr<ReadableFile> file_;
  Mutex mutex_;
  std::string kept_ MR_GUARDED_BY(mutex_);
  uint64_t begin_ MR_GUARDED_BY(mutex_) = 0;    // the offset of kept_
  bool has_end_ MR_GUARDED_BY(mutex_) = false;  // the file ends with kept_
  size_t extra_bytes_ MR_GUARDED_BY(mutex_) = 0;
};

class BriefReadEnv::View final : public ReadableFile {
 public:
  explicit View(std::shared_ptr<Source> source) : source_(std::move(source)) {}

  Result<size_t> ReadAt(uint64_t offset, std::span<char> buffer) const override {
    const bool is_local = descriptor() >= 0;
    return is_local ? source_->file().ReadAt(offset, buffer) : source_->Read(offset, buffer);
  }
  Result<FileStat> Stat() const override { return source_->file().Stat(); }
  const std::string& path() const override { return source_->file().path(); }
  int descriptor() const override { return source_->file().descriptor(); }

 private:
  const std::shared_ptr<Source> source_;
};

Result<std::unique_ptr<ReadableFile>> BriefReadEnv::OpenForRead(const std::string& path) {
  return Open(path, [&] { return base().OpenForRead(path); });
}

Result<std::unique_ptr<ReadableFile>> BriefReadEnv::OpenKnown(const std::string& path,
                                                              const FileStat& known) {
  return Open(path, [&] { return base().OpenKnown(path, known); });
}

Result<std::unique_ptr<ReadableFile>> BriefReadEnv::Open(const std::string& path,
                                                         const Opener& opener) {
  constexpr size_t kRecentFilesMax = 2 * size_t{RequestLimit::kMax};
  {
    const MutexLock lock(mutex_);
    for (const std::shared_ptr<Source>& source : recent_) {
      if (source->file().path() == path) return std::make_unique<View>(source);
    }
  }
  MR_ASSIGN_OR_RETURN(std::unique_ptr<ReadableFile> file, opener());
  const auto source = std::make_shared<Source>(std::move(file));
  if (!IsLocalPath(path)) {
    const MutexLock lock(mutex_);
    recent_.push_front(source);
    if (recent_.size() > kRecentFilesMax) recent_.pop_back();
  }
  return std::make_unique<View>(source);
}

}  // namespace mr::worker
