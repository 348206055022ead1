#include "coordinator/core/packed_list.h"

#include <zstd.h>

#include <limits>

#include "common/base/logging.h"
#include "common/wire/codec_fields.h"
#include "coordinator/core/state.h"
#include "coordinator/core/task_pool.h"

namespace mr::coordinator {
namespace {

// Higher levels take much more time and save little: most of what remains are digests.
constexpr int kLevel = 3;

}  // namespace

template <class T>
std::string PackElements(std::span<const T> elements) {
  std::string plain;
  wire::fields::Appender appender{plain};
  wire::fields::Packer packer(appender);
  packer.pack_array(static_cast<uint32_t>(elements.size()));
  for (const T& element : elements) wire::fields::Put(packer, element);
  std::string packed(ZSTD_compressBound(plain.size()), '\0');
  const size_t size =
      ZSTD_compress(packed.data(), packed.size(), plain.data(), plain.size(), kLevel);
  CHECK(!ZSTD_isError(size)) << ZSTD_getErrorName(size);
  return {packed.data(), size};  // a copy, without the unused memory
}

template <class T>
std::vector<T> UnpackElements(std::string_view packed) {
  std::string plain(ZSTD_getFrameContentSize(packed.data(), packed.size()), '\0');
  const size_t size = ZSTD_decompress(plain.data(), plain.size(), packed.data(), packed.size());
  CHECK_EQ(size, plain.size()) << "packed tasks have changed in memory";
  std::vector<T> elements;
  wire::fields::Decoder decoder(plain, std::numeric_limits<uint64_t>::max());
  CHECK(decoder.Get(elements)) << decoder.TakeError().text;
  return elements;
}

#define MR_PACKED_LIST(Type)                                \
  template std::string PackElements(std::span<const Type>); \
  template std::vector<Type> UnpackElements(std::string_view)
MR_PACKED_LIST(wire::InputFile);
MR_PACKED_LIST(TaskEntry);
MR_PACKED_LIST(Task);
#undef MR_PACKED_LIST

}  // namespace mr::coordinator
