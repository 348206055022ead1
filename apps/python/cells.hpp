// The values of flat Arrow columns, for FoldTable. Dates, times, decimals and booleans are integers
// here; the child restores their types.
#pragma once

#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <vector>

#include <mr/mr.hpp>

#include "batch.hpp"
#include "plain_pairs.hpp"

namespace python {

// The bytes of one value, as Arrow stores them. For a null, data() is nullptr.
using Cell = View;

inline bool IsNull(Cell cell) { return cell.data() == nullptr; }

template <class T>
T Load(Cell cell) {
  T value;
  std::memcpy(&value, cell.data(), sizeof value);
  return value;
}

// Appends a copy that outlives the batch: the size, or -1 for null, and then the bytes.
inline void PackCell(Cell cell, std::string& out) {
  const std::int32_t size = IsNull(cell) ? -1 : static_cast<std::int32_t>(cell.size());
  out.append(reinterpret_cast<const char*>(&size), sizeof size).append(cell);
}

// Removes the first cell from `packed`.
inline Cell UnpackCell(View& packed) {
  const auto size = Load<std::int32_t>(packed);
  const Cell cell = size < 0 ? Cell() : packed.substr(sizeof size, size);
  packed.remove_prefix(sizeof size + cell.size());
  return cell;
}

// Appends a number in a form that Python's JSON parser reads as a float.
inline void AppendReal(double number, std::string& out) {
  if (!std::isfinite(number)) {
    out += std::isnan(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity";
    return;
  }
  char text[32];
  out.append(text, std::to_chars(text, std::end(text), number, std::chars_format::scientific).ptr);
}

// The type of a column, and its cells in the current batch.
class Column {
 public:
  explicit Column(View format) : format_(format), type_(TypeOf(format)) {
    if (type_ == Type::kDecimal) exponent_ = "e-" + format_.substr(format.find(',') + 1);
  }

  // The cells point into the buffers of `array`.
  void Read(const ArrowArray& array) {
    cells_.resize(array.length);
    if (format_ == "n") return;
    const auto* const data = static_cast<const char*>(array.buffers[array.n_buffers - 1]);
    std::size_t row = array.offset;
    if (format_ == "b") {
      static constexpr char kBooleans[] = {0, 1};
      for (Cell& cell : cells_) cell = {kBooleans + (IsSet(data, row++) ? 1 : 0), 1};
      end_ = std::end(kBooleans);
    } else if (array.n_buffers == 3) {
      const auto* offset = static_cast<const std::int32_t*>(array.buffers[1]) + row;
      const char* const bytes = data == nullptr ? "" : data;
      for (Cell& cell : cells_) {
        cell = {bytes + offset[0], bytes + offset[1]};
        ++offset;
      }
      end_ = bytes + *offset;
    } else {
      const std::size_t width = DataBytes(format_, 1);
      for (Cell& cell : cells_) cell = {data + width * row++, width};
      end_ = data + width * row;
    }
    for (row = 0; array.null_count != 0 && row < cells_.size(); ++row) {
      if (!IsSet(array.buffers[0], array.offset + row)) cells_[row] = {};
    }
  }

  std::span<const Cell> cells() const { return cells_; }
  const char* end() const { return end_; }  // of the memory that holds the cells
  bool is_real() const { return type_ == Type::kReal; }
  bool is_text() const { return type_ == Type::kText; }
  bool is_number() const { return type_ != Type::kText && type_ != Type::kBytes; }

  [[gnu::always_inline]] Int128 IntegerOf(Cell cell) const {
    switch (cell.size()) {
      case 1:
        return Widen<std::int8_t>(cell);
      case 2:
        return Widen<std::int16_t>(cell);
      case 4:
        return Widen<std::int32_t>(cell);
      case 8:
        return Widen<std::int64_t>(cell);
      default:
        return Load<Int128>(cell);
    }
  }

  // The double that is nearest to a number of any type.
  [[gnu::always_inline]] double RealOf(Cell cell) const {
    if (!is_real()) return Round(IntegerOf(cell));
    return cell.size() == sizeof(double) ? Load<double>(cell) : Load<float>(cell);
  }

  // The order of _keys.py: null is the least value, and NaN is the greatest.
  bool IsBefore(Cell a, Cell b) const {
    if (IsNull(a) || IsNull(b)) return !IsNull(b);
    if (is_real()) return mr::detail::Before<double>(RealOf(a), RealOf(b));
    return is_number() ? IntegerOf(a) < IntegerOf(b) : a < b;
  }

  // False for text that is not UTF-8.
  bool IsValid(Cell cell) const {
    bool is_valid = true;
    while (is_text() && is_valid && !cell.empty()) {
      const bool is_ascii = static_cast<unsigned char>(cell[0]) < 0x80;
      cell.remove_prefix(is_ascii ? 1 : mr::detail::Utf8Size(cell, is_valid));
    }
    return is_valid;
  }
  bool IsValidKey(Cell cell) const {
    return is_real() ? IsNull(cell) || !std::isnan(RealOf(cell)) : IsValid(cell);
  }

  // Bytes become a string of hexadecimal digits, and a decimal becomes a string such as "15e-1".
  void AppendJson(Cell cell, std::string& out) const {
    if (IsNull(cell)) {
      out += "null";
    } else if (is_real()) {
      AppendReal(RealOf(cell), out);
    } else if (is_number()) {
      AppendInteger(IntegerOf(cell), out);
    } else if (is_text()) {
      AppendJsonText(cell, out);
    } else {
      out += '"';
      for (const unsigned char byte : cell) AppendHex(byte, 2, out);
      out += '"';
    }
  }
  void AppendInteger(Int128 number, std::string& out) const {
    if (type_ != Type::kDecimal) return AppendDecimal(number, out);
    AppendDecimal(number, out += '"');
    out.append(exponent_) += '"';
  }

 private:
  enum class Type : std::uint8_t { kSigned, kUnsigned, kDecimal, kReal, kText, kBytes };

  static Type TypeOf(View format) {
    const auto is_one_of = [format](View letters) { return letters.find(format[0]) != View::npos; };
    if (is_one_of("CSIL")) return Type::kUnsigned;
    if (is_one_of("d")) return Type::kDecimal;
    if (is_one_of("fg")) return Type::kReal;
    if (is_one_of("u")) return Type::kText;
    return is_one_of("zw") ? Type::kBytes : Type::kSigned;
  }

  static bool IsSet(const void* bitmap, std::size_t index) {
    return (static_cast<const unsigned char*>(bitmap)[index / 8] >> index % 8 & 1) != 0;
  }

  template <class T>
  Int128 Widen(Cell cell) const {
    if (type_ == Type::kUnsigned) return Load<std::make_unsigned_t<T>>(cell);
    return Load<T>(cell);
  }

  double Round(Int128 number) const {
    if (type_ != Type::kDecimal) return static_cast<double>(number);
    std::string text;  // a division by the scale could round twice
    AppendDecimal(number, text);
    return mr::to<double>(text += exponent_);
  }

  std::string format_;
  Type type_;
  std::string exponent_;  // of a decimal
  std::vector<Cell> cells_;
  const char* end_ = nullptr;
};

using Columns = std::span<const Column>;

inline void PackRow(Columns columns, std::size_t row, std::string& out) {
  for (const Column& column : columns) PackCell(column.cells()[row], out);
}

// A row with one column becomes a single value, and any other row becomes a list.
inline void AppendJsonRow(Columns columns, View packed, std::string& out) {
  if (columns.size() != 1) out += '[';
  for (const Column& column : columns) {
    if (&column != columns.data()) out += ',';
    column.AppendJson(UnpackCell(packed), out);
  }
  if (columns.size() != 1) out += ']';
}

}  // namespace python
