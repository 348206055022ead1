// Reads arrays of the Arrow C Data Interface.
//
// Value i of an array is at the position array.offset + i of its buffers. That position is the
// index of its members in a struct's children, which add their own offsets.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>
#include <vector>

#include "worker/table/schema.h"

namespace mr::table {

using Int128 = __int128;

inline bool IsTextOrBinary(Kind kind) { return kind == Kind::kText || kind == Kind::kBinary; }
inline bool IsListOrMap(Kind kind) { return kind == Kind::kList || kind == Kind::kMap; }

// The number of Arrow buffers, for a kind that a job can declare.
inline int64_t BufferCount(Kind kind) {
  return kind == Kind::kStruct ? 1 : IsTextOrBinary(kind) ? 3 : 2;
}
inline int64_t BufferCount(const Column& column) {
  return column.kind == Kind::kNull ? 0 : column.list_size >= 0 ? 1 : BufferCount(column.kind);
}

// The release callback for arrays that own nothing. Arrow treats an array without one as released.
inline void ReleaseBorrowedArray(ArrowArray* array) { array->release = nullptr; }

// Buffers need not be aligned.
template <class T>
T LoadValue(const void* buffer, int64_t position) {
  T value;
  std::memcpy(&value, static_cast<const char*>(buffer) + position * sizeof(T), sizeof value);
  return value;
}

// Integers of 1, 2, 4 or 8 bytes.
inline int64_t LoadSigned(const void* values, uint32_t width, int64_t position) {
  return width == 8   ? LoadValue<int64_t>(values, position)
         : width == 4 ? LoadValue<int32_t>(values, position)
         : width == 2 ? LoadValue<int16_t>(values, position)
                      : LoadValue<int8_t>(values, position);
}
inline uint64_t LoadUnsigned(const void* values, uint32_t width, int64_t position) {
  return LoadSigned(values, width, position) & UINT64_MAX >> (64 - 8 * width);
}

// The unscaled value of a kDecimal, or the value of an integer. None if it exceeds 128 bits.
inline std::optional<Int128> LoadUnscaled(const Column& column, const void* values,
                                          int64_t position) {
  if (column.kind == Kind::kUint) return LoadUnsigned(values, column.width, position);
  if (column.width <= 8) return LoadSigned(values, column.width, position);
  if (column.width == 16) return LoadValue<Int128>(values, position);
  const auto low = LoadValue<Int128>(values, 2 * position);
  if (LoadValue<Int128>(values, 2 * position + 1) != low >> 127) return std::nullopt;
  return low;
}

inline bool LoadBit(const void* bitmap, int64_t position) {
  return (static_cast<const uint8_t*>(bitmap)[position >> 3] >> (position & 7) & 1) != 0;
}

// The validity bitmap, or null if the array is known to have no nulls, or is of Kind::kNull.
inline const void* ValidityOf(const ArrowArray& array) {
  return array.null_count == 0 || array.n_buffers == 0 ? nullptr : array.buffers[0];
}

inline bool IsNullAt(const ArrowArray& array, int64_t position) {
  const void* const validity = ValidityOf(array);
  return validity != nullptr && !LoadBit(validity, position);
}

// kText, kBinary, without long offsets.
inline std::string_view BytesAt(const ArrowArray& array, int64_t position) {
  const auto begin = LoadValue<int32_t>(array.buffers[1], position);
  const auto end = LoadValue<int32_t>(array.buffers[1], position + 1);
  return {static_cast<const char*>(array.buffers[2]) + begin, static_cast<size_t>(end - begin)};
}

inline int64_t OffsetAt(const Column& column, const ArrowArray& array, int64_t position) {
  return column.has_long_offsets ? LoadValue<int64_t>(array.buffers[1], position)
                                 : LoadValue<int32_t>(array.buffers[1], position);
}

// kText, kBinary, also in the compact form.
inline std::string_view BytesAt(const Column& column, const ArrowArray& array, int64_t position) {
  if (array.dictionary != nullptr) [[unlikely]]
    return BytesAt(*array.dictionary, LoadValue<int32_t>(array.buffers[1], position));
  const int64_t begin = OffsetAt(column, array, position);
  const int64_t end = OffsetAt(column, array, position + 1);
  return {static_cast<const char*>(array.buffers[2]) + begin, static_cast<size_t>(end - begin)};
}

// kList, kMap: the index of the value's first item in the child. The next position gives its end.
inline int64_t FirstItemAt(const Column& column, const ArrowArray& array, int64_t position) {
  return column.list_size >= 0 ? position * column.list_size : OffsetAt(column, array, position);
}

// The value of an IEEE 754 number of 16 bits.
inline float HalfToFloat(uint16_t half) {
  const uint32_t exponent = half >> 10 & 0x1f, fraction = half & 0x3ff;
  const float magnitude =
      exponent == 0
          ? static_cast<float>(fraction) * 0x1p-24f
          : std::bit_cast<float>((exponent == 0x1f ? 0xff : exponent + 112) << 23 | fraction << 13);
  return (half & 0x8000) != 0 ? -magnitude : magnitude;
}

// Floats of 2, 4 or 8 bytes.
inline double LoadReal(const void* values, uint32_t width, int64_t position) {
  return width == 8   ? LoadValue<double>(values, position)
         : width == 4 ? LoadValue<float>(values, position)
                      : HalfToFloat(LoadValue<uint16_t>(values, position));
}

// The largest unscaled value of a decimal with this precision, which is at most 38.
inline Int128 LargestDecimal(int precision) {
  static constexpr auto kLargest = [] {
    std::array<Int128, 39> largest{};
    for (size_t i = 1; i < largest.size(); ++i) largest[i] = largest[i - 1] * 10 + 9;
    return largest;
  }();
  return kLargest[precision];
}

// The positions of an array that belong to the rows of a batch. A loop can check them all without
// regard to nulls, and ask RowAt() only about the few that fail.
struct ArraySlice {
  static ArraySlice OfBatch(const Column& table, const ArrowArray& batch) {
    return {table, batch, batch.offset, batch.offset + batch.length, nullptr};
  }

  // The result refers to this slice.
  ArraySlice Child(size_t index) const {
    const ArrowArray& child = *array.children[index];
    int64_t first = begin, last = end;
    if (IsListOrMap(column.kind)) {  // an empty array need not have offsets
      first = end == 0 ? 0 : FirstItemAt(column, array, begin);
      last = end == 0 ? 0 : FirstItemAt(column, array, end);
    }
    return {column.children[index], child, child.offset + first, child.offset + last, this};
  }

  // The first position from `position` on that is null; otherwise `end`.
  int64_t NextNull(int64_t position) const {
    if (column.kind == Kind::kNull) return position;
    const void* const validity = ValidityOf(array);
    if (validity == nullptr) return end;
    while (position < end && LoadBit(validity, position)) {
      const bool has_word = position % 64 == 0 && end - position >= 64;
      position += has_word ? std::countr_one(LoadValue<uint64_t>(validity, position / 64)) : 1;
    }
    return position;
  }

  // The row that contains the value at `position`, or -1 if an enclosing list or struct is null.
  int64_t RowAt(int64_t position) const {
    const int64_t index = position - array.offset;
    if (parent == nullptr) return index;
    int64_t owner = index;
    if (IsListOrMap(parent->column.kind)) {
      owner = parent->begin;  // becomes the last list that begins at or before the item
      for (int64_t after = parent->end; after - owner > 1;) {
        const int64_t middle = owner + (after - owner) / 2;
        (FirstItemAt(parent->column, parent->array, middle) <= index ? owner : after) = middle;
      }
    }
    const bool is_hidden = parent->parent != nullptr && IsNullAt(parent->array, owner);
    return is_hidden ? -1 : parent->RowAt(owner);
  }

  const Column& column;
  const ArrowArray& array;
  int64_t begin;
  int64_t end;
  const ArraySlice* parent;
};

// A copy of an array's struct, in which buffers and children can be replaced. It keeps the
// positions, so the buffers that stay need no copy.
struct BorrowedArray {
  // Views the array up to the end of `slice`, with the first `kept_buffers` of its buffers. It has
  // nulls only if `type` is nullable. The caller sets the other buffers, and the children.
  void Reset(const ArraySlice& slice, const Column& type, int64_t kept_buffers) {
    const ArrowArray& source = slice.array;
    for (int64_t i = 1; i < kept_buffers; ++i) buffers[i] = source.buffers[i];
    buffers[0] = type.nullable && slice.parent != nullptr ? ValidityOf(source) : nullptr;
    children.resize(type.kind == Kind::kDictionary ? 0 : type.children.size());
    const int64_t length = slice.end - source.offset;
    const int64_t known_nulls = length == source.length ? source.null_count : -1;
    array = {.length = length,
             .null_count = buffers[0] == nullptr ? 0 : known_nulls,
             .offset = source.offset,
             .n_buffers = BufferCount(type),
             .n_children = static_cast<int64_t>(children.size()),
             .buffers = buffers,
             .children = children.data(),
             .dictionary = nullptr,
             .release = ReleaseBorrowedArray,
             .private_data = nullptr};
  }

  ArrowArray array{};
  const void* buffers[3] = {};
  std::vector<ArrowArray*> children;
};

}  // namespace mr::table
