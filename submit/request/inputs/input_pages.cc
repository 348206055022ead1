#include "submit/request/inputs/input_pages.h"

#include <utility>

#include "common/wire/codec.h"
#include "common/wire/request_size.h"

namespace mr::submit {
namespace {

constexpr uint64_t kEmptyPageBytes = 16;

}  // namespace

std::vector<std::string> TakeInputPages(std::vector<wire::InputFile>& inputs) {
  std::vector<std::string> pages;
  wire::InputPage page;
  uint64_t bytes = kEmptyPageBytes;
  for (wire::InputFile& input : std::exchange(inputs, {})) {
    const uint64_t more = wire::RoomFor(input);
    if (bytes + more > wire::kBlobChunkBytes || page.inputs.size() == wire::kMaxInputsPerPage) {
      pages.push_back(wire::Encode(page));
      page.inputs.clear();
      bytes = kEmptyPageBytes;
    }
    bytes += more;
    page.inputs.push_back(std::move(input));
  }
  if (pages.empty())
    inputs = std::move(page.inputs);
  else
    pages.push_back(wire::Encode(page));
  return pages;
}

}  // namespace mr::submit
