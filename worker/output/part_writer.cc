#include "worker/output/part_writer.h"

#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/wire/output_name.h"
#include "worker/output/output_layout.h"

namespace mr::worker {
namespace {

constexpr size_t kMainBufferBytes = 256u << 10;   // hashed and written while it is in the cache
constexpr size_t kNamedBufferBytes = 128u << 10;  // there may be many
constexpr size_t kNamedOutputsMax = 256;

}  // namespace

Status PartWriter::OpenMain() {
  MR_ASSIGN_OR_RETURN(main_, AddFile("part", kMainBufferBytes));
  return {};
}

Result<OutputWriter::File*> PartWriter::Named(std::string_view name) {
  if (const auto found = named_.find(name); found != named_.end()) return found->second;
  MR_RETURN_IF_ERROR(CheckOutputName(name));
  if (named_.size() >= kNamedOutputsMax) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("output '", name, "' is above the limit of ", kNamedOutputsMax,
                       " outputs per task; write a key column instead"));
  }
  CHECK(!finished_) << "Named after Finish";
  MR_ASSIGN_OR_RETURN(File* const file, AddFile(name, kNamedBufferBytes));
  return named_.emplace(name, file).first->second;
}

Result<PartFile*> PartWriter::AddFile(std::string_view output, size_t buffer_bytes) {
  DCHECK(attempt_.task.phase != Phase::kFinish) << ToString(attempt_.task) << " writes no records";
  std::string name = wire::OutputFileName(output, attempt_.task, compression_);
  MR_ASSIGN_OR_RETURN(auto compressor, MakeCompressor(compression_));
  MR_ASSIGN_OR_RETURN(auto file, CreateFile(name));
  files_.push_back(std::make_unique<PartFile>(std::move(name), buffer_bytes, std::move(file),
                                              std::move(compressor)));
  return files_.back().get();
}

}  // namespace mr::worker
