// Private to hash.cc: XXH3 with the instructions of AVX2, which hash long inputs twice as fast. The
// results are the same. Call these only if the processor has AVX2.
#pragma once

#include <cstddef>
#include <cstdint>

namespace mr::avx2 {

uint64_t Hash64(const char* bytes, size_t size, uint64_t seed);
void Update(void* xxh3_state, const char* bytes, size_t size);

}  // namespace mr::avx2
