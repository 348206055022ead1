// 16 bytes of text in a vector register, with the vector extensions of GCC and Clang.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>

#if defined(__aarch64__)
#include <arm_neon.h>
#endif

namespace corpus {

static_assert(std::endian::native == std::endian::little, "masks and hashes assume this order");

using ByteVector = unsigned char __attribute__((vector_size(16)));

template <class T>
[[gnu::always_inline]] inline T Load(const void* from) {
  T value;
  std::memcpy(&value, from, sizeof value);
  return value;
}

template <class T>
std::string_view BytesOf(std::span<const T> items) {
  return {reinterpret_cast<const char*>(items.data()), items.size_bytes()};
}

// 0xff for each byte from `first` to `last`, and 0 for the others.
inline ByteVector InRange(ByteVector bytes, unsigned char first, unsigned char last) {
  return reinterpret_cast<ByteVector>(bytes - first <= static_cast<unsigned char>(last - first));
}

inline unsigned PortableHighBits(ByteVector bytes) {
  const auto gather = [](std::uint64_t half) {
    return static_cast<unsigned>((half & 0x8080808080808080) * 0x0002040810204081 >> 56);
  };
  using Halves = std::uint64_t __attribute__((vector_size(16)));
  const auto halves = reinterpret_cast<Halves>(bytes);
  return gather(halves[0]) | gather(halves[1]) << 8;
}

// Bit i is the highest bit of byte i.
inline unsigned HighBits(ByteVector bytes) {
#if defined(__SSE2__)
  using Chars = char __attribute__((vector_size(16)));
  return static_cast<unsigned>(__builtin_ia32_pmovmskb128(reinterpret_cast<Chars>(bytes)));
#elif defined(__aarch64__)
  // Each byte keeps the bit for its position in its half. The halves are interleaved and summed.
  const uint8x16_t places = {1, 2, 4, 8, 16, 32, 64, 128, 1, 2, 4, 8, 16, 32, 64, 128};
  const uint8x16_t bits = vandq_u8(vcltzq_s8(reinterpret_cast<int8x16_t>(bytes)), places);
  return vaddvq_u16(vreinterpretq_u16_u8(vzip1q_u8(bits, vextq_u8(bits, bits, 8))));
#else
  return PortableHighBits(bytes);
#endif
}

}  // namespace corpus
