// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Collects values in the form of the Arrow C Data Interface.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <new>
#include <string>

#include <mr/columns.hpp>

namespace mr::detail {

// A growable byte buffer that does not initialise its memory.
class ColumnBuffer {
 public:
  ColumnBuffer() = default;
  ColumnBuffer(const ColumnBuffer&) = delete;
  ColumnBuffer& operator=(const ColumnBuffer&) = delete;
  ~ColumnBuffer() { std::free(begin_); }

  const char* data() const { return begin_; }
  std::size_t size() const { return static_cast<std::size_t>(next_ - begin_); }
  void Truncate(std::size_t bytes) { next_ = begin_ + bytes; }
  // Appends bytes that the caller then writes.
  char* Extend(std::size_t bytes) {
    if (static_cast<std::size_t>(end_ - next_) < bytes) [[unlikely]]
      Grow(bytes);
    char* const added = next_;
    next_ = added + bytes;
    return added;
  }
  template <class T>
  std::size_t Add(const T& value) {
    constexpr std::size_t kBytes = sizeof(T);  // NOLINT(bugprone-sizeof-expression): also pointers
    std::memcpy(Extend(kBytes), &value, kBytes);
    return kBytes;
  }
  // Afterwards, data() is not null.
  [[gnu::noinline, gnu::cold]] void Grow(std::size_t bytes) {
    const std::size_t used = size(), capacity = used + std::max(used, bytes) + 64;
    void* const grown = std::realloc(begin_, capacity);
    if (grown == nullptr) throw std::bad_alloc();
    begin_ = static_cast<char*>(grown);
    next_ = begin_ + used;
    end_ = begin_ + capacity;
  }

 private:
  char* begin_ = nullptr;
  char* next_ = nullptr;
  char* end_ = nullptr;
};

// One value for a column whose type is known only at run time.
struct Cell {
  Kind kind = Kind::kNull;
  int scale = 0;      // of a decimal
  Int128 number = 0;  // also a bool, a date, a timestamp, and the length of a list
  double real = 0;
  View bytes = {};
};

// The type and the values of a column. A table is a column of Kind::kStruct. Functions that add a
// value return its approximate size in bytes. If they throw, call Truncate().
class ColumnBuilder {
 public:
  ColumnBuilder() = default;
  ColumnBuilder(const ColumnBuilder&) = delete;
  ColumnBuilder& operator=(const ColumnBuilder&) = delete;
  ~ColumnBuilder() { delete[] children_; }

  // Makes this a table of Row. Call it once, before anything else.
  template <class Row>
  void DeclareTable() {
    Declare<Row>("", "");
    first_ = Link(nullptr);
  }
  const ArrowSchema& schema() const { return schema_; }
  Kind kind() const { return kind_; }
  bool nullable() const { return (schema_.flags & ARROW_FLAG_NULLABLE) != 0; }
  bool is_map() const { return format_ == "+m"; }
  bool is_array() const { return array_length_ > 0; }
  int precision() const { return precision_; }
  int scale() const { return scale_; }
  const std::string& path() const { return path_; }  // "repo.name"
  std::size_t child_count() const { return child_count_; }
  ColumnBuilder& child(std::size_t i) const { return children_[i]; }
  // Iterate over the columns of a table, a list or an optional struct, in the order of a Shape.
  ColumnBuilder* first() const { return first_; }
  ColumnBuilder* next() const { return next_; }

  // T is the declared type.
  template <class T>
  std::size_t Add(const T& v) {
    if constexpr (Optional<T>) {
      return valid_.Add(v.has_value()) + (v ? Add(*v) : AddBlank());
    } else if constexpr (Columns<T>) {
      return AddMembers(v.mr_columns());
    } else if constexpr (List<T> || kIsArray<T>) {
      std::size_t bytes = AddOffset(v.size());
      for (const typename T::value_type& element : v) {
        if constexpr (kIsMap<T>) {
          bytes += child(0).AddMembers(MembersOf(element.first, element.second));
        } else {
          bytes += child(0).Add(element);
        }
      }
      return bytes;
    } else if constexpr (Text<T>) {
      return AddBytes(v);
    } else if constexpr (std::is_same_v<T, Binary>) {
      return AddBytes(v.view());
    } else if constexpr (kIsDecimal<T>) {
      return values_.Add(Int128{v.unscaled()});
    } else {
      return values_.Add(v);
    }
  }

  // The cell must be null, or of a kind that Fills() this column. The caller adds the contents of a
  // list or a struct. Throws BadRecord if the value does not fit.
  std::size_t AddCell(const Cell& cell) {
    if (cell.kind == Kind::kNull) {
      if (!nullable()) Refuse("null");
      return valid_.Add(false) + AddBlank();
    }
    if (nullable()) valid_.Add(true);
    return 1 + AddPresent(cell);
  }

  // Whether the column stores `value`, which is neither a list nor a struct, as a column of T does.
  template <class T>
  bool TakesUnconverted([[maybe_unused]] const T& value) const {
    if (kind_ != KindOf<T>()) return false;
    if constexpr (Text<T> || std::is_same_v<T, Binary>) {
      return width_ == 0;
    } else if constexpr (kIsDecimal<T>) {
      return scale_ == T::kScale && precision_ >= T::kPrecision;
    } else if constexpr (Integer<T>) {
      return width_ == sizeof(T) &&
             (is_signed_ == std::is_signed_v<T> || static_cast<std::make_signed_t<T>>(value) >= 0);
    } else {
      return width_ == sizeof(T);
    }
  }
  template <class T>
  std::size_t AddUnconverted(const T& value) {
    if (nullable()) valid_.Add(true);
    return 1 + Add(value);
  }

  // Keeps only the first `length` values.
  void Truncate(std::size_t length) {
    if (nullable()) valid_.Truncate(length);
    std::size_t inner = length;
    if (HasOffsets()) {
      offsets_.Truncate(4 * (length + 1));
      inner = end_offset_ = OffsetAt(length);
    }
    values_.Truncate(kind_ == Kind::kList ? 0 : HasOffsets() ? inner : length * width_);
    for (std::size_t i = 0; i < child_count_; ++i) child(i).Truncate(inner);
  }

  // `length`: the number of values that were added. The array is valid until the next change.
  const ArrowArray& Export(std::size_t length) {
    array_.length = static_cast<std::int64_t>(length);
    array_.null_count = nullable() ? Pack(valid_, valid_bits_) : 0;
    buffers_[0] = array_.null_count > 0 ? valid_bits_.data() : nullptr;
    if (kind_ == Kind::kBool) Pack(values_, value_bits_);
    buffers_[1] = (kind_ == Kind::kBool ? value_bits_ : HasOffsets() ? offsets_ : values_).data();
    buffers_[2] = values_.data();
    for (std::size_t i = 0; i < child_count_; ++i)
      child(i).Export(HasOffsets() ? OffsetAt(length) : length);
    return array_;
  }

 private:
  template <class T>
  void Declare(View name, const std::string& path) {
    if constexpr (Optional<T>) {
      Declare<Element<T>>(name, path);
      schema_.flags = ARROW_FLAG_NULLABLE;
    } else {
      kind_ = KindOf<T>();
      if constexpr (Columns<T>) {
        DeclareMembers<T>(name, path, static_cast<const MembersType<T>*>(nullptr));
      } else if constexpr (kIsMap<T>) {
        Describe(name, path, "+m", 0, 1);
        child(0).kind_ = Kind::kStruct;
        child(0).Describe("entries", path, "+s", 0, 2);
        child(0).child(0).template Declare<typename T::key_type>("key", path + ".key");
        child(0).child(1).template Declare<typename T::mapped_type>("value", path + ".value");
      } else if constexpr (List<T> || kIsArray<T>) {
        kind_ = Kind::kList;
        if constexpr (kIsArray<T>) array_length_ = std::tuple_size_v<T>;
        Describe(name, path, "+l", 0, 1);
        child(0).template Declare<typename T::value_type>("item", path);
      } else if constexpr (kIsDecimal<T>) {
        precision_ = T::kPrecision;
        scale_ = T::kScale;
        Describe(name, path, "d:" + std::to_string(precision_) + "," + std::to_string(scale_), 16);
      } else if constexpr (kIsBytes<T>) {
        Describe(name, path, "w:" + std::to_string(sizeof(T)), sizeof(T));
      } else if constexpr (Text<T> || std::is_same_v<T, Binary>) {
        Describe(name, path, Text<T> ? "u" : "z", 0);
      } else {
        is_signed_ = std::is_signed_v<T>;
        Describe(name, path, FormatOfNumber(sizeof(T)), sizeof(T));
      }
    }
  }
  template <class Row, std::size_t... I, class... T>
  void DeclareMembers(View name, const std::string& path,
                      const Members<std::index_sequence<I...>, T...>*) {
    Describe(name, path, "+s", 0, sizeof...(T));
    using Declarer = void (ColumnBuilder::*)(View, const std::string&);
    constexpr Declarer kDeclarers[] = {&ColumnBuilder::Declare<T>...};
    View list = Row::mr_column_names();
    for (std::size_t i = 0; i < child_count_; ++i) {
      const std::size_t size = std::min(list.find(','), list.size());
      View member = Bare(list.substr(0, size));
      list.remove_prefix(std::min(size + 1, list.size()));
      if constexpr (requires { Row::kColumnNames; }) member = Row::kColumnNames[i];
      (child(i).*kDeclarers[i])(member, (path.empty() ? "" : path + ".").append(member));
    }
  }
  std::string FormatOfNumber(std::size_t width) const {
    if (kind_ == Kind::kBool) return "b";
    if (kind_ == Kind::kDate) return "tdD";
    if (kind_ == Kind::kTimestamp) return "tsu:UTC";
    if (kind_ == Kind::kLocalTimestamp) return "tsu:";
    if (kind_ == Kind::kReal) return width == 4 ? "f" : "g";
    return std::string(View(is_signed_ ? "cs.i...l" : "CS.I...L").substr(width - 1, 1));
  }
  void Describe(View name, const std::string& path, const std::string& format, std::size_t width,
                std::size_t child_count = 0) {
    name_ = name;
    path_ = path;
    format_ = format;
    width_ = width;
    if (child_count > 0) children_ = new ColumnBuilder[child_count];
    child_count_ = child_count;
    for (std::size_t i = 0; i < child_count; ++i) {
      child_schemas_.Add(&child(i).schema_);
      child_arrays_.Add(&child(i).array_);
    }
    schema_.format = format_.c_str();
    schema_.name = name_.c_str();
    schema_.n_children = array_.n_children = static_cast<std::int64_t>(child_count);
    schema_.children = reinterpret_cast<ArrowSchema**>(child_schemas_.Extend(0)) - child_count;
    array_.children = reinterpret_cast<ArrowArray**>(child_arrays_.Extend(0)) - child_count;
    // The release callbacks are never called, but Arrow treats a struct without one as released.
    schema_.release = [](ArrowSchema*) {};
    array_.release = [](ArrowArray*) {};
    array_.buffers = buffers_;
    array_.n_buffers = kind_ == Kind::kStruct ? 1 : HasOffsets() && kind_ != Kind::kList ? 3 : 2;
    values_.Grow(0);
    value_bits_.Grow(0);
    if (HasOffsets()) offsets_.Add(std::uint32_t{0});
  }
  // Prepends the nested columns to the linked list `following`, and returns the new head.
  ColumnBuilder* Link(ColumnBuilder* following) {
    for (std::size_t i = child_count_; i-- > 0;) {
      ColumnBuilder& column = child(i);
      if (column.kind_ == Kind::kStruct && !column.nullable()) {
        following = column.Link(following);
      } else {
        column.first_ = column.Link(nullptr);
        column.next_ = following;
        following = &column;
      }
    }
    return following;
  }

  bool HasOffsets() const { return width_ == 0 && kind_ != Kind::kStruct; }
  std::size_t OffsetAt(std::size_t i) const {
    std::uint32_t offset = 0;
    std::memcpy(&offset, offsets_.data() + 4 * i, 4);
    return offset;
  }
  std::size_t AddOffset(std::size_t size) {
    end_offset_ += size;
    if (end_offset_ > INT32_MAX) [[unlikely]]
      RefuseSize();
    return offsets_.Add(static_cast<std::uint32_t>(end_offset_));
  }
  std::size_t AddBytes(View bytes) {
    const std::size_t size = AddOffset(bytes.size()) + bytes.size();
    Copy(values_.Extend(bytes.size()), bytes.data(), bytes.size());
    return size;
  }
  template <std::size_t... I, class... T>
  std::size_t AddMembers(const Members<std::index_sequence<I...>, T...>& members) {
    ColumnBuilder* const columns = children_;
    return (std::size_t{0} + ... +
            columns[I].Add(static_cast<const MemberAt<I, T&>&>(members).member));
  }
  // Appends the placeholder value for a null.
  std::size_t AddBlank() {
    if (HasOffsets()) return AddOffset(0);
    std::memset(values_.Extend(width_), 0, width_);
    std::size_t bytes = width_;
    for (std::size_t i = 0; i < child_count_; ++i)
      bytes += (child(i).nullable() ? child(i).valid_.Add(false) : 0) + child(i).AddBlank();
    return bytes;
  }
  std::size_t AddPresent(const Cell& cell) {
    switch (kind_) {
      case Kind::kStruct:
        return 0;
      case Kind::kList:
        if (is_array() && cell.number != Int128{array_length_})
          Refuse(DescribeWrongLength(static_cast<std::size_t>(cell.number), array_length_));
        return AddOffset(static_cast<std::size_t>(cell.number));
      case Kind::kText:
      case Kind::kBinary:
        if (width_ == 0) return AddBytes(cell.bytes);
        if (cell.bytes.size() != width_)
          Refuse(std::to_string(cell.bytes.size()) + " bytes instead of " + std::to_string(width_));
        Copy(values_.Extend(width_), cell.bytes.data(), width_);
        return width_;
      case Kind::kReal: {
        const double real = cell.kind == Kind::kReal
                                ? cell.real
                                : Quotient(static_cast<double>(cell.number),
                                           static_cast<double>(PowerOfTen(cell.scale)));
        return width_ == 4 ? values_.Add(static_cast<float>(real)) : values_.Add(real);
      }
      case Kind::kDecimal:
        return values_.Add(Rescale(cell.number, cell.scale, precision_, scale_));
      default:
        return AddInteger(cell.number);
    }
  }
  std::size_t AddInteger(Int128 number) {
    const Int128 end = Int128{1} << (8 * width_ - (is_signed_ ? 1 : 0));
    if (kind_ == Kind::kInteger && (number >= end || number < (is_signed_ ? -end : 0))) {
      Refuse(DecimalText(number, 0) + " does not fit " + (is_signed_ ? "int" : "uint") +
             std::to_string(8 * width_));
    }
    values_.Add(static_cast<std::uint64_t>(number));
    values_.Truncate(values_.size() - 8 + width_);  // keeps the low bytes
    return width_;
  }
  [[noreturn, gnu::cold]] void Refuse(const std::string& why) const {
    throw BadRecord("column " + path_ + ": " + why);
  }
  [[noreturn, gnu::cold, gnu::noinline]] void RefuseSize() const {
    Refuse("a value of more than 2 GiB");
  }
  // Packs bytes that are 0 or 1 into a bitmap. Returns the number of zeros.
  static std::int64_t Pack(const ColumnBuffer& bytes, ColumnBuffer& bits) {
    const std::size_t count = bytes.size();
    bits.Truncate(0);
    char* const to = bits.Extend((count + 7) / 8);
    std::uint64_t ones = 0;
    for (std::size_t at = 0; at < count; at += 8) {
      std::uint64_t eight = 0;
      if (count - at >= 8) {
        std::memcpy(&eight, bytes.data() + at, 8);
      } else {
        std::memcpy(&eight, bytes.data() + at, (count - at) % 8);
      }
      // Each multiplication gathers all eight bytes in the top byte: first as bits, then as a sum.
      to[at / 8] = static_cast<char>(eight * 0x0102040810204080 >> 56);
      ones += eight * 0x0101010101010101 >> 56;
    }
    return static_cast<std::int64_t>(count - ones);
  }

  ColumnBuffer values_, offsets_, valid_;  // bools and validity flags are bytes until Export()
  std::size_t end_offset_ = 0;
  // A raw array, because a std::vector<ColumnBuilder> would add compile time to every plugin.
  ColumnBuilder* children_ = nullptr;
  std::size_t child_count_ = 0;
  ColumnBuilder* first_ = nullptr;
  ColumnBuilder* next_ = nullptr;
  Kind kind_ = Kind::kNull;
  bool is_signed_ = false;
  int precision_ = 0, scale_ = 0;
  std::size_t width_ = 0;  // of a value, if all have the same size
  std::size_t array_length_ = 0;
  std::string name_, path_, format_;
  ColumnBuffer value_bits_, valid_bits_, child_schemas_, child_arrays_;
  const void* buffers_[3] = {};
  ArrowSchema schema_{};
  ArrowArray array_{};
};

}  // namespace mr::detail
