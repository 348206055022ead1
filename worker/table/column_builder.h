// Builds an array of the Arrow C Data Interface value by value, for a type known only at run time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>
#include <vector>

#include "worker/table/schema.h"

namespace mr::table {

// A growable buffer of uninitialised bytes. It is aligned for any value, and data() is never null.
class ColumnBuffer {
 public:
  ColumnBuffer() { Grow(0); }

  char* data() const { return data_.get(); }
  size_t size() const { return size_; }
  // Space for `bytes` after the end, valid until the buffer grows. set_size() commits them.
  char* Reserve(size_t bytes) {
    if (bytes > capacity_ - size_) Grow(bytes);
    return data_.get() + size_;
  }
  void set_size(size_t size) { size_ = size; }
  template <class T>
  void Append(T value) {
    std::memcpy(Reserve(sizeof value), &value, sizeof value);
    size_ += sizeof value;
  }
  // Drops the content, and returns space for `count` values.
  template <class T>
  T* Reset(size_t count) {
    size_ = 0;
    return reinterpret_cast<T*>(Reserve(count * sizeof(T)));
  }

 private:
  void Grow(size_t bytes);

  std::unique_ptr<char[]> data_;
  size_t size_ = 0;
  size_t capacity_ = 0;
};

// Each call below must suit the column's kind. Offsets have 32 bits, so the caller keeps the text
// of a batch below 2 GiB. Not thread-safe.
//
//   ColumnBuilder rows(table);             // struct<id: int64, tags: list<text>>
//   rows.child(0).Append<int64_t>(7);
//   rows.child(1).child(0).AppendBytes("a");
//   rows.child(1).EndList();
//   rows.EndStruct();
class ColumnBuilder {
 public:
  // `column` is a table that has passed CheckDeclarable(), or a part of one, and has no dictionary.
  // The builder keeps no reference to it.
  explicit ColumnBuilder(const Column& column);

  int64_t length() const { return length_; }             // of complete values
  size_t value_bytes() const { return values_.size(); }  // without offsets and children
  ColumnBuilder& child(size_t index) { return children_[index]; }

  // Any kind. A column that is not nullable gets zero or an empty value, which can stand in for a
  // bad row. The members of a struct are filled, so append nothing to them.
  void AppendNull();
  // kBool takes bool. The kinds with a width take a T of that size; kDecimal takes __int128.
  template <class T>
  void Append(T value) {
    values_.Append(value);
    ++length_;
  }
  // kText, kBinary; kFixed, with exactly its width.
  void AppendBytes(std::string_view bytes) {
    if (!bytes.empty()) std::memcpy(ReserveBytes(bytes.size()), bytes.data(), bytes.size());
    EndBytes(bytes.size());
  }
  // The same in two steps, for a value that is decoded in place.
  char* ReserveBytes(size_t max_bytes) { return values_.Reserve(max_bytes); }
  void EndBytes(size_t bytes) {
    values_.set_size(values_.size() + bytes);
    if (kind_ != Kind::kFixed) offsets_.Append(static_cast<int32_t>(values_.size()));
    ++length_;
  }
  // kList, kMap: ends a list of the items newly appended to child(0). A map's child is a struct.
  void EndList() {
    offsets_.Append(static_cast<int32_t>(children_[0].length_));
    ++length_;
  }
  // kStruct: after each child has got one value.
  void EndStruct() { ++length_; }
  // Any kind. `column` is the constructor's argument, and the type of `array`.
  void AppendCopy(const Column& column, const ArrowArray& array, int64_t position);

  // Keeps the first `length` <= length() values. Also drops an unfinished value, at any depth.
  void Truncate(int64_t length);
  void Clear() { Truncate(0); }

  // The values so far, valid until the builder changes or moves. No value may be unfinished.
  const ArrowArray& View();

 private:
  Kind kind_;
  bool nullable_;
  uint32_t width_;  // in values_, where a bool has one byte
  int32_t list_size_;
  bool has_long_offsets_;
  int64_t buffer_count_;
  int64_t length_ = 0;
  ColumnBuffer values_;
  ColumnBuffer offsets_;
  std::vector<int64_t> nulls_;  // indices of the nulls, so other values need no validity work
  std::vector<ColumnBuilder> children_;

  // For View().
  ColumnBuffer validity_;
  ColumnBuffer recoded_;  // the bits of a kBool, or long offsets
  const void* buffers_[3] = {};
  std::vector<ArrowArray*> child_arrays_;
  ArrowArray array_{};
};

}  // namespace mr::table
