// Copies rows so that they outlive their batch.
#pragma once

#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <vector>

#include "worker/table/arrays.h"

namespace mr::table {

// Owns a copy of a slice, whose first value is at position 0. Values are copied a buffer at a time.
class ArrayCopy {
 public:
  // No column may be a dictionary, or of Kind::kOther.
  explicit ArrayCopy(const ArraySlice& slice) {
    const Column& column = slice.column;
    const void* const validity = ValidityOf(slice.array);
    if (validity != nullptr) owned_[0] = CopyBits(validity, slice);
    if (BufferCount(column) > 1 && slice.end > slice.begin) CopyValues(slice);
    for (size_t i = validity != nullptr ? 0 : 1; i < std::size(owned_); ++i) {
      buffers_[i] = owned_[i].data();
      bytes_ += owned_[i].size();
    }
    for (size_t i = 0; i < column.children.size(); ++i) {
      ArrayCopy& child = *children_.emplace_back(std::make_unique<ArrayCopy>(slice.Child(i)));
      child_arrays_.push_back(&child.array_);
      bytes_ += child.bytes_;
    }
    array_.length = slice.end - slice.begin;
    array_.null_count = slice.array.null_count == 0 ? 0 : -1;
    array_.n_buffers = BufferCount(column);
    array_.n_children = std::ssize(children_);
    array_.buffers = buffers_;
    array_.children = child_arrays_.data();
    array_.release = ReleaseBorrowedArray;
  }
  ArrayCopy(const ArrayCopy&) = delete;

  const ArrowArray& array() const { return array_; }
  size_t bytes() const { return bytes_; }  // approximate total memory

 private:
  static std::string CopyBits(const void* from, const ArraySlice& slice) {
    std::string bits((slice.end - slice.begin + 7) / 8, '\0');
    for (int64_t i = 0; i < slice.end - slice.begin; ++i)
      bits[i / 8] = static_cast<char>(bits[i / 8] | LoadBit(from, slice.begin + i) << i % 8);
    return bits;
  }

  void CopyValues(const ArraySlice& slice) {
    const auto& [column, from, begin, end, parent] = slice;
    if (column.kind == Kind::kBool) {
      owned_[1] = CopyBits(from.buffers[1], slice);
    } else if (IsTextOrBinary(column.kind) || IsListOrMap(column.kind)) {
      const int64_t first = OffsetAt(column, from, begin);
      for (int64_t i = begin; i <= end; ++i) {
        const int64_t offset = OffsetAt(column, from, i) - first;  // its low bytes come first
        owned_[1].append(reinterpret_cast<const char*>(&offset), column.has_long_offsets ? 8 : 4);
      }
      if (IsListOrMap(column.kind)) return;
      const auto* const text = static_cast<const char*>(from.buffers[2]);
      owned_[2].assign(text + first, text + OffsetAt(column, from, end));
    } else {
      const auto* const values = static_cast<const char*>(from.buffers[1]);
      owned_[1].assign(values + begin * column.width, values + end * column.width);
    }
  }

  std::string owned_[3];
  const void* buffers_[3] = {};
  std::vector<std::unique_ptr<ArrayCopy>> children_;
  std::vector<ArrowArray*> child_arrays_;
  ArrowArray array_{};
  size_t bytes_ = sizeof(ArrayCopy);
};

}  // namespace mr::table
