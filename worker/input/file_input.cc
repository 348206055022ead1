#include "worker/input/file_input.h"

#include <algorithm>
#include <utility>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/store/listed_input.h"
#include "worker/input/byte_source.h"
#include "worker/input/same_input.h"
#include "worker/userjob/host_scope.h"

namespace mr::worker {
namespace {

// User code may read at any offset, which a decoder cannot do.
Result<std::unique_ptr<ReadableFile>> DecompressToScratch(AttemptContext& context, Env& inputs,
                                                          const wire::InputFile& file) {
  const StageScope reading(context.stages, wire::Stage::kRead);
  MR_ASSIGN_OR_RETURN(const auto source, OpenByteSource(inputs, file, 0, CheckInput::kYes));
  const std::string path = JoinPath(context.scratch_dir, StrCat("input-", RandomSeed()));
  MR_ASSIGN_OR_RETURN(const auto copy, context.env.CreateNew(path));
  std::string buffer(256u << 10, '\0');
  for (;;) {
    MR_ASSIGN_OR_RETURN(const size_t got, source->Read(buffer));
    if (got == 0) break;
    MR_RETURN_IF_ERROR(copy->Append({buffer.data(), got}));
    context.black_box.Beat();
  }
  MR_RETURN_IF_ERROR(copy->Close());
  MR_RETURN_IF_ERROR(CheckStillUnchanged(*source, file));
  return context.env.OpenForRead(path);
}

bool NeedsDecoder(const wire::InputFile& file) {
  return file.compression != wire::Compression::kNone &&
         file.compression != wire::Compression::kAuto;
}

}  // namespace

Result<std::unique_ptr<FileInput>> FileInput::Open(AttemptContext& context, Env& inputs,
                                                   const wire::Split& split) {
  const WaitScope opening(WaitKind::kInput);
  if (NeedsDecoder(split.file)) {
    MR_ASSIGN_OR_RETURN(auto copy, DecompressToScratch(context, inputs, split.file));
    MR_ASSIGN_OR_RETURN(const FileStat stat, copy->Stat());
    const wire::Split whole{split.file, 0, stat.size_bytes};
    return std::unique_ptr<FileInput>(new FileInput(context, std::move(copy), whole.end, whole));
  }
  MR_ASSIGN_OR_RETURN(auto file, OpenAsListed(inputs, split.file));
  MR_ASSIGN_OR_RETURN(const FileStat found, file->Stat());
  MR_ASSIGN_OR_RETURN(const uint64_t size, CheckSameInput(split.file, *file, found, false));
  return std::unique_ptr<FileInput>(new FileInput(context, std::move(file), size, split));
}

FileInput::FileInput(AttemptContext& context, std::unique_ptr<ReadableFile> file, uint64_t size,
                     const wire::Split& split)
    : context_(context), file_(std::move(file)), cache_(*file_, size, context.stages) {
  abi_.size = sizeof abi_;
  abi_.host = this;
  abi_.total = size;
  abi_.begin = std::min(split.begin, size);
  abi_.end = std::min(split.end, size);
  abi_.read_at = [](void* host, uint64_t offset, void* to, size_t count, size_t* got) {
    return static_cast<FileInput*>(host)->ReadAt(offset, {static_cast<char*>(to), count}, got);
  };
  abi_.will_need = [](void* host, uint64_t offset, uint64_t count) {
    const FileInput& self = *static_cast<const FileInput*>(host);
    const PhaseScope scope(self.context_.black_box, MR_PHASE_NONE);
    if (offset < self.abi_.total)
      self.file_->AdviseWillNeed(offset, std::min(count, self.abi_.total - offset));
  };
}

int FileInput::ReadAt(uint64_t offset, std::span<char> to, size_t* got) {
  const PhaseScope scope(context_.black_box, MR_PHASE_NONE);
  context_.black_box.Beat();
  *got = 0;
  if (error_) return -1;
  const Result<size_t> read = cache_.ReadAt(offset, to);
  if (!read) error_ = read.error();
  if (!read) return -1;
  *got = *read;
  return 0;
}

Status FileInput::Check(const wire::InputFile& file) const {
  if (error_) return Fail(*error_);
  if (NeedsDecoder(file)) return {};  // checked when it was copied
  return CheckStillUnchanged(*file_, file);
}

}  // namespace mr::worker
