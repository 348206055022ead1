#include "submit/request/inputs/input_pages.h"

#include "common/wire/request_size.h"

namespace mr::submit {
namespace {

constexpr uint64_t kEmptyPageBytes = 16;

}  // namespace

std::vector<std::span<const wire::InputFile>> DivideIntoPages(
    std::span<const wire::InputFile> inputs) {
  std::vector<std::span<const wire::InputFile>> pages;
  size_t begin = 0;
  uint64_t bytes = kEmptyPageBytes;
  for (size_t i = 0; i < inputs.size(); ++i) {
    const uint64_t more = wire::RoomFor(inputs[i]);
    if (bytes + more > wire::kBlobChunkBytes || i - begin == wire::kMaxInputsPerPage) {
      pages.push_back(inputs.subspan(begin, i - begin));
      begin = i;
      bytes = kEmptyPageBytes;
    }
    bytes += more;
  }
  if (!pages.empty()) pages.push_back(inputs.subspan(begin));
  return pages;
}

}  // namespace mr::submit
