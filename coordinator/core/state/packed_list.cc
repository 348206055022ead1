#include "coordinator/core/state/packed_list.h"

#include <zstd.h>

#include "common/base/logging.h"
#include "coordinator/core/state/packed_elements.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {
namespace {

// Higher levels take much more time and save little: most of what remains are digests.
constexpr int kLevel = 3;

}  // namespace

std::string CompressElements(std::string_view plain) {
  std::string packed(ZSTD_compressBound(plain.size()), '\0');
  const size_t size =
      ZSTD_compress(packed.data(), packed.size(), plain.data(), plain.size(), kLevel);
  CHECK(!ZSTD_isError(size)) << ZSTD_getErrorName(size);
  return {packed.data(), size};  // a copy, without the unused memory
}

std::string DecompressElements(std::string_view packed) {
  std::string plain(ZSTD_getFrameContentSize(packed.data(), packed.size()), '\0');
  const size_t size = ZSTD_decompress(plain.data(), plain.size(), packed.data(), packed.size());
  CHECK_EQ(size, plain.size()) << "packed tasks have changed in memory";
  return plain;
}

void FailToUnpack(std::string_view why) { CHECK(false) << "packed tasks have changed: " << why; }

template std::string PackElements(std::span<const wire::InputFile>);
template std::vector<wire::InputFile> UnpackElements(std::string_view);
template std::string PackElements(std::span<const wire::Counters>);
template std::vector<wire::Counters> UnpackElements(std::string_view);
template std::string PackElements(std::span<const TaskEntry>);
template std::vector<TaskEntry> UnpackElements(std::string_view);

}  // namespace mr::coordinator
