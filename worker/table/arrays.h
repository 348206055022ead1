// Reads arrays of the Arrow C Data Interface.
//
// Value i of an array is at the position array.offset + i of its buffers. That position is the
// index of its members in a struct's children, which add their own offsets.
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

#include "worker/table/schema.h"

namespace mr::table {

inline bool IsTextOrBinary(Kind kind) { return kind == Kind::kText || kind == Kind::kBinary; }
inline bool IsListOrMap(Kind kind) { return kind == Kind::kList || kind == Kind::kMap; }

// Of a kind that a job can declare.
inline int64_t BufferCount(Kind kind) {
  return kind == Kind::kStruct ? 1 : IsTextOrBinary(kind) ? 3 : 2;
}

// For arrays that own nothing. Arrow takes an array without this function for a released one.
inline void ReleaseBorrowedArray(ArrowArray* array) { array->release = nullptr; }

// Buffers need not be aligned.
template <class T>
T LoadValue(const void* buffer, int64_t position) {
  T value;
  std::memcpy(&value, static_cast<const char*>(buffer) + position * sizeof(T), sizeof value);
  return value;
}

inline bool LoadBit(const void* bitmap, int64_t position) {
  return (static_cast<const uint8_t*>(bitmap)[position >> 3] >> (position & 7) & 1) != 0;
}

// The validity bitmap, or null if the array is known to have no nulls. Not for Kind::kNull.
inline const void* ValidityOf(const ArrowArray& array) {
  return array.null_count == 0 ? nullptr : array.buffers[0];
}

inline bool IsNullAt(const ArrowArray& array, int64_t position) {
  const void* const validity = ValidityOf(array);
  return validity != nullptr && !LoadBit(validity, position);
}

// kText, kBinary.
inline std::string_view BytesAt(const ArrowArray& array, int64_t position) {
  const auto begin = LoadValue<int32_t>(array.buffers[1], position);
  const auto end = LoadValue<int32_t>(array.buffers[1], position + 1);
  return {static_cast<const char*>(array.buffers[2]) + begin, static_cast<size_t>(end - begin)};
}

// kList, kMap: the index of the value's first item in the child. The next position gives its end.
inline int64_t FirstItemAt(const Column& column, const ArrowArray& array, int64_t position) {
  return column.list_size >= 0 ? position * column.list_size
                               : LoadValue<int32_t>(array.buffers[1], position);
}

}  // namespace mr::table
