// The definitions of PackElements and UnpackElements. Only the files that instantiate them include
// this header, because the MessagePack templates are slow to compile.
#pragma once

#include <limits>

#include "common/wire/codec_fields.h"
#include "coordinator/core/state/packed_list.h"

namespace mr::coordinator {

std::string CompressElements(std::string_view plain);
std::string DecompressElements(std::string_view packed);
// Packed elements never leave this process, so an error in decoding them is fatal.
void FailToUnpack(std::string_view why);

template <class T>
std::string PackElements(std::span<const T> elements) {
  std::string plain;
  wire::fields::Appender appender{plain};
  wire::fields::Packer packer(appender);
  packer.pack_array(static_cast<uint32_t>(elements.size()));
  for (const T& element : elements) wire::fields::Put(packer, element);
  return CompressElements(plain);
}

template <class T>
std::vector<T> UnpackElements(std::string_view packed) {
  const std::string plain = DecompressElements(packed);
  std::vector<T> elements;
  wire::fields::Decoder decoder(plain, std::numeric_limits<uint64_t>::max());
  if (!decoder.Get(elements)) FailToUnpack(decoder.TakeError().text);
  return elements;
}

}  // namespace mr::coordinator
