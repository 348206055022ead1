#include "worker/input/same_input.h"

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/clock.h"
#include "common/base/strings.h"
#include "common/io/file_sample.h"
#include "common/options/input_format.h"
#include "common/store/listed_input.h"

namespace mr::worker {
namespace {

constexpr int64_t kNanosecondsPerMs = 1'000'000;
constexpr size_t kSearchBytes = 64u << 10;

std::string Describe(uint64_t size_bytes, int64_t mtime_ns) {
  return StrCat(size_bytes, " bytes, modified at ", FormatUtc(mtime_ns / kNanosecondsPerMs));
}

Status CheckSample(const ReadableFile& opened, const wire::InputFile& file) {
  if (file.sample_hash == 0) return {};
  MR_ASSIGN_OR_RETURN(const uint64_t hash, SampleHash(opened, file.size_bytes));
  if (hash == file.sample_hash) return {};
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(file.path,
                     " does not have the bytes here that mrsubmit saw: it was replaced, or this "
                     "machine has another file under that name. Is the directory shared? See: "
                     "mrsubmit doctor --paths ",
                     ParentPath(file.path)));
}

// The position behind the last of `ends` in the first `size` bytes; 0 if there is none.
Result<uint64_t> FindLastEnd(const ReadableFile& file, uint64_t size,
                             const std::vector<std::string>& ends) {
  size_t longest = 0;
  for (const std::string& end : ends) longest = std::max(longest, end.size());
  std::string buffer(kSearchBytes + longest, '\0');
  for (uint64_t to = size; to > 0; to -= std::min<uint64_t>(to, kSearchBytes)) {
    const uint64_t from = to - std::min<uint64_t>(to, kSearchBytes);
    const uint64_t bytes = std::min<uint64_t>(buffer.size(), size - from);
    MR_ASSIGN_OR_RETURN(const size_t got, file.ReadAt(from, {buffer.data(), bytes}));
    uint64_t last = 0;
    for (const std::string& end : ends) {
      const size_t found = std::string_view(buffer).substr(0, got).rfind(end);
      if (found != std::string::npos) last = std::max(last, from + found + end.size());
    }
    if (last > 0) return last;
  }
  return 0;
}

}  // namespace

Status CheckUnchanged(const wire::InputFile& file, const FileStat& found, std::string_view when) {
  if (!file.etag.empty()) {
    if (found.etag == file.etag) return {};
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(file.path, " changed ", when, ". Submit the job again"));
  }
  if (file.mtime_ns == 0) return {};
  if (found.size_bytes == file.size_bytes && found.mtime_ns == file.mtime_ns) return {};
  return Fail(
      ErrorCode::kInvalidArgument,
      StrCat(file.path, " changed ", when, ": it had ", Describe(file.size_bytes, file.mtime_ns),
             "; now it has ", Describe(found.size_bytes, found.mtime_ns), ". Submit the job again",
             found.size_bytes > file.size_bytes
                 ? "; if data is only appended to the file, use --growing-inputs"
                 : ""));
}

Status CheckStillUnchanged(const ReadableFile& opened, const wire::InputFile& file) {
  MR_ASSIGN_OR_RETURN(const FileStat now, opened.Stat());
  return CheckUnchanged(file, now, "while it was read");
}

Result<uint64_t> CheckSameInput(const wire::InputFile& file, const ReadableFile& opened,
                                const FileStat& found, bool may_grow) {
  if (file.mtime_ns == 0 && file.etag.empty()) return found.size_bytes;
  // Without a sample, nothing would tell whether it is the same file.
  const bool has_grown = found.size_bytes >= file.size_bytes && file.sample_hash != 0;
  if (!may_grow || !has_grown)
    MR_RETURN_IF_ERROR(CheckUnchanged(file, found, "since the job was submitted"));
  MR_RETURN_IF_ERROR(CheckSample(opened, file));
  return file.size_bytes;
}

Result<GrowingEnd> FindGrowingEnd(Env& env, const wire::Split& split, uint64_t end,
                                  const wire::ReadingConfig& reading) {
  MR_ASSIGN_OR_RETURN(const auto file, OpenAsListed(env, split.file));
  MR_ASSIGN_OR_RETURN(const FileStat found, file->Stat());
  MR_ASSIGN_OR_RETURN(const uint64_t size, CheckSameInput(split.file, *file, found, true));
  MR_ASSIGN_OR_RETURN(const uint64_t complete, FindLastEnd(*file, size, RecordEnds(reading)));
  const bool has_open_record = complete < size && complete >= split.begin && complete < end;
  if (found.size_bytes == size) return GrowingEnd{end, false, has_open_record};
  return GrowingEnd{std::clamp(complete, split.begin, end), has_open_record, false};
}

}  // namespace mr::worker
