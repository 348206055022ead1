// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Turns rows of the Arrow C Data Interface into bytes and back, for columns that are known only at
// run time. The bytes are temporary: only the same version, with the same schema, reads them.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include <mr/mr_abi.h>

namespace mr {

// Supports all types except unions, views and run-end encoding. A dictionary-encoded column is
// decoded to the type of its values. Not thread-safe.
class RowBytes {
 public:
  // The null flag ensures that each row has at least one byte.
  explicit RowBytes(const ArrowSchema& schema) : RowBytes(schema, /*is_nullable=*/true) {}

  // Appends row `index` of `array`, which has the schema and has been checked against it.
  void Encode(const ArrowArray& array, std::int64_t index, std::string& to) const {
    const ArrowArray* values = &array;
    std::int64_t at = array.offset + index;
    bool is_null = IsNull(array, at);
    if (index_width_ > 0 && !is_null) {
      values = array.dictionary;
      at = values->offset + Load(array.buffers[1], at, index_width_);
      is_null = IsNull(*values, at);
    }
    if (is_nullable_) to += static_cast<char>(is_null);
    if (!is_nullable_ || !is_null) EncodeValue(*values, at, to);
  }

  // Adds the row that Encode() has written at `from` to batch(), and returns the end of its bytes.
  // Begin a new batch before the rows take 2 GiB.
  const char* Decode(const char* from) {
    if (is_nullable_ && *from++ != 0) {
      AppendNull();
      return from;
    }
    std::uint32_t count = list_size_;
    if (offset_width_ > 0) {
      std::memcpy(&count, from, sizeof count);
      from += sizeof count;
      AppendOffset(count);
    }
    if (layout_ == Layout::kNested) {
      for (std::uint32_t item = 0; item < count; ++item) {
        for (RowBytes& child : children_) from = child.Decode(from);
      }
    } else if (layout_ == Layout::kBits) {
      AppendBit(values_, *from++ != 0);
    } else {
      const std::size_t size = offset_width_ > 0 ? count : width_;
      values_.append(from, size);
      from += size;
    }
    if (is_nullable_) AppendBit(validity_, true);
    ++length_;
    return from;
  }

  // The rows that were decoded since Clear(). Valid until this object changes or moves.
  const ArrowArray& batch() {
    const bool is_bytes = layout_ == Layout::kBytes;
    buffers_[0] = nulls_ > 0 ? validity_.data() : nullptr;
    buffers_[1] = offset_width_ > 0 ? offsets_.data() : values_.data();
    buffers_[2] = values_.data();
    child_arrays_.clear();
    for (RowBytes& child : children_) {
      child.batch();
      child_arrays_.push_back(&child.array_);
    }
    array_.length = length_;
    array_.null_count = nulls_;
    array_.n_buffers = layout_ == Layout::kNull
                           ? 0
                           : 1 + (offset_width_ > 0) + (is_bytes || layout_ == Layout::kBits);
    array_.n_children = static_cast<std::int64_t>(children_.size());
    array_.buffers = buffers_;
    array_.children = child_arrays_.data();
    array_.release = [](ArrowArray* borrowed) { borrowed->release = nullptr; };
    return array_;
  }

  void Clear() {
    length_ = nulls_ = end_offset_ = 0;
    validity_.clear();
    values_.clear();
    offsets_.assign(offset_width_, '\0');
    for (RowBytes& child : children_) child.Clear();
  }

 private:
  // A struct counts as a list of one item, which has a value in each child.
  enum class Layout : std::uint8_t { kNull, kBits, kBytes, kNested };

  RowBytes(const ArrowSchema& field, bool is_nullable) : is_nullable_(is_nullable) {
    if (field.dictionary != nullptr) index_width_ = WidthOf(field.format);
    const ArrowSchema& type = field.dictionary != nullptr ? *field.dictionary : field;
    const std::string_view format = type.format;
    if (format == "u" || format == "z" || format == "+l" || format == "+m") offset_width_ = 4;
    if (format == "U" || format == "Z" || format == "+L") offset_width_ = 8;
    if (format == "n") {
      layout_ = Layout::kNull;
      is_nullable_ = true;
    } else if (format == "b") {
      layout_ = Layout::kBits;
    } else if (format[0] == '+') {
      layout_ = Layout::kNested;
      if (format[1] == 'w') list_size_ = NumberAt(type.format + 3);
    } else if (offset_width_ == 0) {
      width_ = WidthOf(type.format);
    }
    children_.reserve(static_cast<std::size_t>(type.n_children));
    for (std::int64_t i = 0; i < type.n_children; ++i) {
      const ArrowSchema& child = *type.children[i];
      children_.push_back(RowBytes(child, (child.flags & ARROW_FLAG_NULLABLE) != 0));
    }
    offsets_.assign(offset_width_, '\0');
  }

  static std::uint32_t NumberAt(const char* digits) {
    return static_cast<std::uint32_t>(std::strtoul(digits, nullptr, 10));
  }

  static std::uint32_t WidthOf(const char* text) {
    const std::string_view format = text;
    if (format[0] == 'w') return NumberAt(text + 2);
    if (format[0] == 'd') {  // "d:PRECISION,SCALE", and perhaps ",BITS"
      const std::size_t last = format.rfind(',');
      return last == format.find(',') ? 16 : NumberAt(text + last + 1) / 8;
    }
    if (format == "c" || format == "C") return 1;
    if (format == "s" || format == "S" || format == "e") return 2;
    for (const std::string_view narrow : {"i", "I", "f", "tdD", "tts", "ttm", "tiM"}) {
      if (format == narrow) return 4;
    }
    return format == "tin" ? 16 : 8;
  }

  // For offsets and indices, which are not negative. The machine is little-endian.
  static std::int64_t Load(const void* buffer, std::int64_t at, std::uint32_t width) {
    std::int64_t value = 0;
    const char* const bytes = static_cast<const char*>(buffer) + at * width;
    // A constant size saves a call in the usual case.
    if (width == 4)
      std::memcpy(&value, bytes, 4);
    else
      std::memcpy(&value, bytes, width);
    return value;
  }

  static bool BitAt(const void* bitmap, std::int64_t at) {
    return (static_cast<const std::uint8_t*>(bitmap)[at / 8] >> (at % 8) & 1) != 0;
  }

  bool IsNull(const ArrowArray& array, std::int64_t at) const {
    if (layout_ == Layout::kNull) return true;
    return is_nullable_ && array.null_count != 0 && array.buffers[0] != nullptr &&
           !BitAt(array.buffers[0], at);
  }

  void EncodeValue(const ArrowArray& array, std::int64_t at, std::string& to) const {
    std::uint32_t count = layout_ == Layout::kNested ? list_size_ : width_;
    std::int64_t first = at * count;
    if (offset_width_ > 0) {
      first = Load(array.buffers[1], at, offset_width_);
      count = static_cast<std::uint32_t>(Load(array.buffers[1], at + 1, offset_width_) - first);
      to.append(reinterpret_cast<const char*>(&count), sizeof count);
    }
    if (layout_ == Layout::kNested) {
      for (std::int64_t item = first; item < first + count; ++item) {
        for (std::size_t i = 0; i < children_.size(); ++i)
          children_[i].Encode(*array.children[i], item, to);
      }
    } else if (layout_ == Layout::kBits) {
      to += static_cast<char>(BitAt(array.buffers[1], at));
    } else if (count > 0) {
      to.append(static_cast<const char*>(array.buffers[offset_width_ > 0 ? 2 : 1]) + first, count);
    }
  }

  void AppendBit(std::string& bitmap, bool bit) const {
    if (length_ % 8 == 0) bitmap += '\0';
    bitmap.back() = static_cast<char>(bitmap.back() | bit << (length_ % 8));
  }

  void AppendOffset(std::uint32_t count) {
    end_offset_ += count;
    offsets_.append(reinterpret_cast<const char*>(&end_offset_), offset_width_);
  }

  // Inside a null parent, a column that is not nullable gets zero or an empty value.
  void AppendNull() {
    if (offset_width_ > 0) {
      AppendOffset(0);
    } else if (layout_ == Layout::kBits) {
      AppendBit(values_, false);
    } else {
      values_.append(width_, '\0');
      for (RowBytes& child : children_) {
        for (std::uint32_t item = 0; item < list_size_; ++item) child.AppendNull();
      }
    }
    if (is_nullable_) AppendBit(validity_, false);
    nulls_ += is_nullable_ ? 1 : 0;
    ++length_;
  }

  Layout layout_ = Layout::kBytes;
  bool is_nullable_;
  std::uint32_t width_ = 0;         // of kBytes without offsets
  std::uint32_t offset_width_ = 0;  // 0: there are no offsets
  std::uint32_t index_width_ = 0;   // 0: there is no dictionary
  std::uint32_t list_size_ = 1;     // of kNested without offsets
  std::vector<RowBytes> children_;

  // The decoded values.
  std::int64_t length_ = 0;
  std::int64_t nulls_ = 0;
  std::int64_t end_offset_ = 0;
  std::string validity_, offsets_, values_;
  const void* buffers_[3] = {};
  std::vector<ArrowArray*> child_arrays_;
  ArrowArray array_{};
};

}  // namespace mr
