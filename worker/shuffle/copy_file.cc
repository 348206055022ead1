#include "worker/shuffle/copy_file.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/base/strings.h"

namespace mr::worker {
namespace {

class FileWithTail final : public ReadableFile {
 public:
  FileWithTail(std::unique_ptr<ReadableFile> file, std::shared_ptr<const CopyFiles::Tail> tail)
      : file_(std::move(file)), tail_(std::move(tail)) {}

  Result<size_t> ReadAt(uint64_t offset, std::span<char> place) const override {
    const uint64_t size = tail_->stat.size_bytes, begin = size - tail_->bytes.size();
    if (offset < begin) return file_->ReadAt(offset, place);
    return tail_->bytes.copy(place.data(), place.size(), std::min(offset, size) - begin);
  }
  Result<FileStat> Stat() const override { return tail_->stat; }
  const std::string& path() const override { return file_->path(); }

 private:
  const std::unique_ptr<ReadableFile> file_;
  const std::shared_ptr<const CopyFiles::Tail> tail_;
};

}  // namespace

Result<std::shared_ptr<const ReadableFile>> CopyFiles::OpenFile(Env& env, const std::string& path,
                                                                uint64_t tail_bytes,
                                                                uint64_t budget_bytes) {
  std::shared_ptr<const Tail> known;
  {
    const MutexLock lock(mutex_);
    if (const auto found = tails_.find(path); found != tails_.end()) known = found->second;
  }
  MR_ASSIGN_OR_RETURN(auto file, known ? env.OpenKnown(path, known->stat) : env.OpenForRead(path));
  if (known) return std::make_shared<const FileWithTail>(std::move(file), known);
  const auto tail = std::make_shared<Tail>();
  MR_ASSIGN_OR_RETURN(tail->stat, file->Stat());
  tail->bytes.resize(std::min(tail_bytes, tail->stat.size_bytes));
  MR_RETURN_IF_ERROR(ReadBlocks(*file, tail->stat.size_bytes - tail->bytes.size(), tail->bytes));
  const MutexLock lock(mutex_);
  const uint64_t bytes = sizeof(Tail) + path.size() + tail->bytes.size();
  if (kept_bytes_ + bytes <= budget_bytes && tails_.emplace(path, tail).second)
    kept_bytes_ += bytes;
  return std::make_shared<const FileWithTail>(std::move(file), tail);
}

Result<OpenRun> CopyFiles::Open(Env& env, const std::string& path,
                                const std::vector<AttemptId>& maps, uint64_t tail_bytes,
                                uint64_t budget_bytes) {
  MR_ASSIGN_OR_RETURN(auto file, OpenFile(env, path, tail_bytes, budget_bytes));
  MR_ASSIGN_OR_RETURN(RunIndex index, RunIndex::Read(*file, maps.size()));
  const auto is_there = [&index](const AttemptId& map) {
    const std::optional<size_t> place = index.PlaceOf(map.task.index);
    if (!place || !index.is_merged()) return false;
    // In the copy of an earlier job, only the task index is the same.
    const AttemptId& written = index.maps()[*place];
    return written == map || written.task.job != map.task.job;
  };
  if (!std::ranges::all_of(maps, is_there)) {
    return Fail(ErrorCode::kDataLoss,
                StrCat(path, " does not hold the map outputs that were copied there"));
  }
  const size_t place = index.PlaceOf(maps.front().task.index).value_or(0);
  return OpenRun{maps.front(), std::move(file), std::move(index), place};
}

void CopyFiles::Clear() {
  const MutexLock lock(mutex_);
  tails_.clear();
  kept_bytes_ = 0;
}

}  // namespace mr::worker
