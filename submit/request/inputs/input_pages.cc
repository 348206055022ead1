#include "submit/request/inputs/input_pages.h"

#include "common/base/strings.h"
#include "common/wire/request_size.h"

namespace mr::submit {
namespace {

constexpr uint64_t kEmptyPageBytes = 16;

}  // namespace

Result<std::vector<std::span<const wire::InputFile>>> DivideIntoPages(
    std::span<const wire::InputFile> inputs) {
  std::vector<std::span<const wire::InputFile>> pages;
  size_t begin = 0;
  wire::MessageCost page{kEmptyPageBytes};
  for (size_t i = 0; i < inputs.size(); ++i) {
    const wire::MessageCost more = wire::CostOf(inputs[i]);
    if (page.bytes + more.bytes > wire::kBlobChunkBytes ||
        page.extra_memory + more.extra_memory > wire::kMemoryPerMessage ||
        i - begin == wire::kMaxInputsPerPage) {
      pages.push_back(inputs.subspan(begin, i - begin));
      begin = i;
      page = {kEmptyPageBytes};
    }
    if (pages.size() == wire::kMaxInputPages) {
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat("the job has ", FormatCounted(inputs.size(), "input file"),
                         "; with names of this length, the limit is ", FormatCount(i),
                         ". Split the job, or merge small files"));
    }
    page.bytes += more.bytes;
    page.extra_memory += more.extra_memory;
  }
  // In the submission, the inputs share the room with the job's options.
  if (!pages.empty() || wire::RoomFor(page) > wire::kBlobChunkBytes)
    pages.push_back(inputs.subspan(begin));
  return pages;
}

}  // namespace mr::submit
