// The hash by which `dedup` recognises equal texts.
#pragma once

#include <compare>
#include <cstdint>
#include <string_view>

#define XXH_INLINE_ALL  // plugins link nothing
#include <xxhash.h>

namespace corpus {

struct TextHash {
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  bool operator==(const TextHash&) const = default;
  std::strong_ordering operator<=>(const TextHash&) const = default;
};

// XXH3 with 128 bits, whose values are fixed since xxHash 0.8. It is not cryptographic.
inline TextHash HashText(std::string_view text) {
  const XXH128_hash_t hash = XXH3_128bits(text.data(), text.size());
  return {hash.low64, hash.high64};
}

}  // namespace corpus
