#include "worker/table/column_builder.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "common/base/logging.h"
#include "worker/table/arrays.h"

namespace mr::table {

void ColumnBuffer::Grow(size_t bytes) {
  capacity_ = std::max({size_ + bytes, capacity_ * 2, size_t{32}});
  auto grown = std::make_unique_for_overwrite<char[]>(capacity_);
  if (size_ > 0) std::memcpy(grown.get(), data_.get(), size_);
  data_ = std::move(grown);
}

ColumnBuilder::ColumnBuilder(const Column& column)
    : kind_(column.kind),
      nullable_(column.nullable),
      width_(column.kind == Kind::kBool ? 1 : column.width),
      list_size_(column.list_size),
      has_long_offsets_(column.has_long_offsets),
      buffer_count_(BufferCount(column)),
      child_arrays_(column.children.size()) {
  offsets_.Append(int32_t{0});
  children_.reserve(column.children.size());
  for (const Column& child : column.children) children_.emplace_back(child);
}

void ColumnBuilder::AppendNull() {
  if (nullable_) nulls_.push_back(length_);
  if (kind_ == Kind::kStruct) {
    for (ColumnBuilder& child : children_) child.AppendNull();
    EndStruct();
  } else if (IsListOrMap(kind_)) {
    for (int32_t i = 0; i < list_size_; ++i) children_[0].AppendNull();
    EndList();
  } else if (IsTextOrBinary(kind_)) {
    EndBytes(0);
  } else {
    std::memset(values_.Reserve(width_), 0, width_);
    values_.set_size(values_.size() + width_);
    ++length_;
  }
}

void ColumnBuilder::AppendCopy(const Column& column, const ArrowArray& array, int64_t position) {
  const auto copy_child = [&](size_t child, int64_t index) {
    const ArrowArray& values = *array.children[child];
    children_[child].AppendCopy(column.children[child], values, values.offset + index);
  };
  if (kind_ == Kind::kNull || IsNullAt(array, position)) {
    AppendNull();
  } else if (kind_ == Kind::kStruct) {
    for (size_t i = 0; i < children_.size(); ++i) copy_child(i, position);
    EndStruct();
  } else if (IsListOrMap(kind_)) {
    const int64_t end = FirstItemAt(column, array, position + 1);
    for (int64_t item = FirstItemAt(column, array, position); item < end; ++item)
      copy_child(0, item);
    EndList();
  } else if (IsTextOrBinary(kind_)) {
    AppendBytes(BytesAt(column, array, position));
  } else if (kind_ == Kind::kBool) {
    Append(LoadBit(array.buffers[1], position));
  } else {
    const char* const value = static_cast<const char*>(array.buffers[1]) + position * width_;
    std::memcpy(values_.Reserve(width_), value, width_);
    values_.set_size(values_.size() + width_);
    ++length_;
  }
}

void ColumnBuilder::Truncate(int64_t length) {
  CHECK_LE(length, length_);
  length_ = length;
  while (!nulls_.empty() && nulls_.back() >= length) nulls_.pop_back();
  if (kind_ == Kind::kStruct) {
    for (ColumnBuilder& child : children_) child.Truncate(length);
  } else if (IsListOrMap(kind_) || IsTextOrBinary(kind_)) {
    const auto end = LoadValue<int32_t>(offsets_.data(), length);
    offsets_.set_size((length + 1) * sizeof(int32_t));
    if (IsListOrMap(kind_))
      children_[0].Truncate(end);
    else
      values_.set_size(end);
  } else {
    values_.set_size(length * width_);
  }
}

const ArrowArray& ColumnBuilder::View() {
  DCHECK(nulls_.empty() || nulls_.back() < length_);
  const size_t bitmap_bytes = (length_ + 7) / 8;
  buffers_[0] = nullptr;
  if (!nulls_.empty()) {
    auto* const validity = validity_.Reset<uint8_t>(bitmap_bytes);
    std::memset(validity, 0xff, bitmap_bytes);
    for (const int64_t index : nulls_) validity[index / 8] &= ~(1u << index % 8);
    buffers_[0] = validity;
  }
  if (kind_ == Kind::kBool) {
    auto* const bits = recoded_.Reset<uint8_t>(bitmap_bytes);
    std::memset(bits, 0, bitmap_bytes);
    for (int64_t i = 0; i < length_; ++i) bits[i / 8] |= values_.data()[i] << i % 8;
    buffers_[1] = bits;
  } else if (IsListOrMap(kind_) || IsTextOrBinary(kind_)) {
    CHECK_LE(values_.size(), size_t{std::numeric_limits<int32_t>::max()});
    buffers_[1] = offsets_.data();
    buffers_[2] = values_.data();
    if (has_long_offsets_) {
      auto* const offsets = recoded_.Reset<int64_t>(length_ + 1);
      for (int64_t i = 0; i <= length_; ++i) offsets[i] = LoadValue<int32_t>(offsets_.data(), i);
      buffers_[1] = offsets;
    }
  } else {
    buffers_[1] = values_.data();
  }
  for (size_t i = 0; i < children_.size(); ++i) {
    children_[i].View();
    child_arrays_[i] = &children_[i].array_;
  }
  array_ = {.length = length_,
            .null_count = static_cast<int64_t>(nulls_.size()),
            .offset = 0,
            .n_buffers = buffer_count_,
            .n_children = static_cast<int64_t>(children_.size()),
            .buffers = buffers_,
            .children = child_arrays_.data(),
            .dictionary = nullptr,
            .release = ReleaseBorrowedArray,
            .private_data = nullptr};
  return array_;
}

}  // namespace mr::table
