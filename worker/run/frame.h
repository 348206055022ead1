// The frame of a record, the same in a plugin's sink, in memory and in a run's blocks:
//   uint32 key_size, uint32 value_size (little endian, unaligned), key bytes, value bytes.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "common/base/little_endian.h"

namespace mr::worker {

static_assert(
    std::endian::native == std::endian::little,
    "the ABI's frames are native, a run's little endian: a big-endian host has to convert");

inline constexpr size_t kFrameHeaderBytes = 8;
// The most that a plugin can emit at once (WindowSink::kMaxBytes).
inline constexpr size_t kMaxFrameBytes = 1u << 30;

struct Frame {
  const char* data = nullptr;
  uint32_t key_size = 0;
  uint32_t value_size = 0;

  size_t size() const { return kFrameHeaderBytes + size_t{key_size} + value_size; }
  std::string_view key() const { return {data + kFrameHeaderBytes, key_size}; }
  std::string_view value() const { return {data + kFrameHeaderBytes + key_size, value_size}; }
  std::string_view bytes() const { return {data, size()}; }
};

// Reads the frame at `data`. Returns false if it does not end by `end`.
inline bool ReadFrame(const char* data, const char* end, Frame& frame) {
  auto left = static_cast<size_t>(end - data);
  if (left < kFrameHeaderBytes) return false;
  frame.data = data;
  frame.key_size = LoadLittle<uint32_t>(data);
  frame.value_size = LoadLittle<uint32_t>(data + 4);
  return frame.size() <= left;
}

inline void WriteFrameHeader(char* to, size_t key_size, size_t value_size) {
  StoreLittle(to, static_cast<uint32_t>(key_size));
  StoreLittle(to + 4, static_cast<uint32_t>(value_size));
}

// The key's first 8 bytes as a number that sorts as they do. A shorter key is padded with zeros, so
// keys with equal prefixes may still differ. `key` must lie in a frame, because the 8 bytes before
// it are read.
inline uint64_t KeyPrefix(const char* key, size_t size) {
  if (size >= 8) return __builtin_bswap64(LoadLittle<uint64_t>(key));
  if (size == 0) return 0;
  return __builtin_bswap64(LoadLittle<uint64_t>(key + size - 8)) << (8 * (8 - size));
}

}  // namespace mr::worker
