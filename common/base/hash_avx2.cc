// This file is compiled for AVX2. It must not use inline functions that other files use too: the
// linker might keep this file's copy.
#include "common/base/hash_avx2.h"

#define XXH_INLINE_ALL  // makes all functions static
#include <xxhash.h>

namespace mr::avx2 {

uint64_t Hash64(const char* bytes, size_t size, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes, size, seed);
}

void Update(void* xxh3_state, const char* bytes, size_t size) {
  XXH3_64bits_update(static_cast<XXH3_state_t*>(xxh3_state), bytes, size);
}

}  // namespace mr::avx2
