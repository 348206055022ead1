// Passes neighbouring records to a loop in batches. If all records of a batch have the same sizes,
// and their keys are one or two numbers, they are not parsed, and the loop knows the key's size at
// compile time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "worker/run/pack.h"

namespace mr::worker {

inline constexpr size_t kBatchRecordsMax = 64;

struct ParsedRecords {
  const PackedRecord& operator[](size_t i) const { return records[i]; }

  const PackedRecord* records;
  size_t count;
};

template <uint32_t kKeyBytes>
struct UniformRecords {
  PackedRecord operator[](size_t i) const {
    return {first_key + i * stride, kKeyBytes, value_size};
  }

  const char* first_key;
  size_t stride;
  uint32_t value_size;
  size_t count;
};

// A record begins with the sizes of its key and value: two uint32_t in a frame, and two uint8_t in
// a pack. If the records at `at` are uniform, this calls visit(UniformRecords), moves `at` past
// them, and returns true.
template <class Size, class Visit>
[[gnu::always_inline]] inline bool VisitUniformRecords(const char*& at, const char* end,
                                                       Visit visit) {
  using Sizes = std::conditional_t<sizeof(Size) == 1, uint16_t, uint64_t>;
  const auto bytes = static_cast<size_t>(end - at);
  if (bytes < sizeof(Sizes)) return false;
  const auto sizes = LoadLittle<Sizes>(at);
  const uint32_t key_size = static_cast<Size>(sizes), value_size = sizes >> 8 * sizeof(Size);
  if ((key_size != 4 && key_size != 8 && key_size != 16) || value_size >= kLongSize) return false;
  const size_t stride = sizeof(Sizes) + key_size + value_size;
  const size_t count = bytes >= kBatchRecordsMax * stride ? kBatchRecordsMax : bytes / stride;
  if (count == 0) return false;
#pragma GCC unroll 4
  for (size_t i = 1; i < count; ++i) {
    if (LoadLittle<Sizes>(at + i * stride) != sizes) return false;
  }
  const char* const key = at + sizeof(Sizes);
  at += count * stride;
  if (key_size == 4) {
    visit(UniformRecords<4>{key, stride, value_size, count});
  } else if (key_size == 8) {
    visit(UniformRecords<8>{key, stride, value_size, count});
  } else {
    visit(UniformRecords<16>{key, stride, value_size, count});
  }
  return true;
}

}  // namespace mr::worker
