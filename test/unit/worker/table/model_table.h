// Tables as plain trees of values: random ones, and their arrays in every layout that Arrow allows.
// It shares no code for arrays with the engine.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <deque>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "worker/table/schema.h"

namespace mr::table::model {

struct Cell {
  friend bool operator==(const Cell&, const Cell&) = default;

  bool is_null = false;
  __int128 number = 0;  // also the bits of a floating-point number
  std::string bytes = {};
  std::vector<Cell> parts = {};  // members or items
};
using Cells = std::vector<Cell>;

inline void PrintTo(const Cell& cell, std::ostream* out) {
  *out << (cell.is_null ? "null"
                        : StrCat(static_cast<int64_t>(cell.number), ":", Printable(cell.bytes)));
  for (const Cell& part : cell.parts) {
    PrintTo(part, &(*out << "("));
    *out << ")";
  }
}

inline Cell Null() { return {.is_null = true}; }
inline Cell Number(__int128 number) { return {.number = number}; }
inline Cell Real(double value) { return Number(std::bit_cast<int64_t>(value)); }
inline Cell Bytes(std::string bytes) { return {.bytes = std::move(bytes)}; }
inline Cell Parts(Cells parts) { return {.parts = std::move(parts)}; }

inline Column Required(std::string name, std::string format, std::vector<Column> children = {}) {
  return Column::Of(std::move(name), std::move(format), false, std::move(children));
}
inline Column Optional(std::string name, std::string format, std::vector<Column> children = {}) {
  return Column::Of(std::move(name), std::move(format), true, std::move(children));
}
inline Column Table(std::vector<Column> columns) { return Required("", "+s", std::move(columns)); }
inline Column Map(std::string name, std::string key, Column value) {
  return Optional(std::move(name), "+m",
                  {Required("entries", "+s", {Required("key", std::move(key)), std::move(value)})});
}

inline __int128 PowerOfTen(int exponent) {
  return exponent == 0 ? 1 : 10 * PowerOfTen(exponent - 1);
}

inline const char* Pick(Random& random, const std::vector<const char*>& choices) {
  return choices[random.Below(choices.size())];
}

// Returns a random column of a type that a job may declare.
inline Column RandomColumn(Random& random, std::string name, int depth) {
  std::vector<Column> children;
  std::string format =
      Pick(random, {"b", "c", "C", "s", "S", "i",   "I",   "l",       "L",     "f",
                    "g", "g", "u", "u", "z", "w:3", "tdD", "tsu:UTC", "d:5,2", "d:38,0"});
  if (depth > 0 && random.Chance(0.4)) format = Pick(random, {"+l", "+m", "+s"});
  if (format == "+l") children = {RandomColumn(random, "item", depth - 1)};
  if (format == "+m")
    children = Map("", Pick(random, {"u", "i"}), RandomColumn(random, "value", depth - 1)).children;
  for (uint64_t i = format == "+s" ? 1 + random.Below(3) : 0; i > 0; --i)
    children.push_back(RandomColumn(random, StrCat("m", i), depth - 1));
  return Column::Of(std::move(name), format, random.Chance(0.5), std::move(children));
}

inline Column RandomTable(Random& random) {
  std::vector<Column> columns;
  for (uint64_t i = 1 + random.Below(4); i > 0; --i)
    columns.push_back(RandomColumn(random, StrCat("c", i), 3));
  return Table(std::move(columns));
}

// Keeps the bytes that `column` has of `bits`.
inline __int128 Narrowed(const Column& column, unsigned __int128 bits) {
  const int spare = column.width >= 16 ? 0 : 128 - 8 * static_cast<int>(column.width);
  bits <<= spare;
  return column.kind == Kind::kUint ? static_cast<__int128>(bits >> spare)
                                    : static_cast<__int128>(bits) >> spare;
}

// `wild` is the chance of text that is not UTF-8, and of a null that the column does not allow.
inline Cell RandomCell(Random& random, const Column& column, double wild = 0) {
  if (column.kind == Kind::kNull) return Null();
  if (!column.name.empty() && random.Chance(column.nullable ? 0.15 : wild)) return Null();
  Cell cell;
  if (column.kind == Kind::kStruct) {
    for (const Column& child : column.children)
      cell.parts.push_back(RandomCell(random, child, wild));
  } else if (!column.children.empty()) {
    for (uint64_t i = column.list_size >= 0 ? column.list_size : random.Below(4); i > 0; --i)
      cell.parts.push_back(RandomCell(random, column.children[0], wild));
  } else if (column.kind == Kind::kText) {
    for (uint64_t i = random.Below(5); i > 0; --i) {
      cell.bytes +=
          random.Chance(wild)
              ? Pick(random, {"\xff", "\xc3", "\xa4", "\xe2\x82"})
              : Pick(random, {"a", "plain text", "\"", "\\", "\n", "\x01", "ä", "€", "𝄞"});
    }
  } else if (column.kind == Kind::kBinary || column.kind == Kind::kFixed) {
    for (uint64_t i = column.width > 0 ? column.width : random.Below(6); i > 0; --i)
      cell.bytes += static_cast<char>(random.Next());
  } else if (column.kind == Kind::kBool) {
    cell.number = random.Below(2);
  } else if (column.kind == Kind::kFloat) {
    cell.number = Narrowed(column, random.Next());
  } else {  // mostly small; otherwise of any size, or next to a power of two
    const int bits = static_cast<int>(random.Below(column.width >= 16 ? 127 : 8 * column.width));
    const __int128 power = __int128{1} << bits;
    const __int128 any = static_cast<__int128>(random.Next() >> 1) << 64 | random.Next();
    cell.number = random.Chance(0.7)   ? random.Below(100)
                  : random.Chance(0.5) ? any % power
                                       : power - 1 + random.Below(3);
    cell.number = Narrowed(column, random.Chance(0.1) ? -cell.number : cell.number);
    if (column.kind == Kind::kDecimal && column.precision <= 38)
      cell.number %= PowerOfTen(column.precision);
  }
  return cell;
}

inline Cells RandomRows(Random& random, const Column& table, double wild = 0) {
  Cells rows(random.Below(random.Chance(0.1) ? 200 : 12));
  for (Cell& row : rows) row = RandomCell(random, table, wild);
  return rows;
}

// Owns arrays. Each gets a random offset, and meaningless values outside its range and below its
// nulls. It may lack its validity bitmap or its null_count.
class Arrays {
 public:
  explicit Arrays(uint64_t seed) : random_(seed) {}

  ArrowArray& Make(const Column& column, const Cells& cells) {
    const int64_t offset = random_.Chance(0.5) ? 0 : static_cast<int64_t>(random_.Below(10));
    Cells all;
    for (int64_t i = 0; i < offset; ++i) all.push_back(RandomCell(random_, column, 0.2));
    all.insert(all.end(), cells.begin(), cells.end());

    Node& node = nodes_.emplace_back();
    node.validity.resize((all.size() + 7) / 8);
    node.values.resize(column.kind == Kind::kBool ? node.validity.size() : 0);
    std::vector<Cells> children(column.children.size());
    const bool has_items = column.kind == Kind::kList || column.kind == Kind::kMap;
    const bool has_bytes = column.kind == Kind::kText || column.kind == Kind::kBinary;
    int64_t nulls = 0;
    for (size_t i = 0; i < all.size() && column.kind != Kind::kNull; ++i) {
      node.validity[i / 8] |= !all[i].is_null << i % 8;
      nulls += all[i].is_null && i >= static_cast<size_t>(offset);
      Cell cell = all[i];
      while (cell.is_null) cell = RandomCell(random_, column, 0.2);
      if (all[i].is_null && column.kind == Kind::kDecimal) cell.number = ~(__int128{1} << 127);
      if (column.kind == Kind::kBool) node.values[i / 8] |= cell.number << i % 8;
      if (column.kind == Kind::kFixed || has_bytes) {
        node.values += cell.bytes;
      } else {
        const __int128 wide[2] = {cell.number, cell.number >> 127};
        node.values.append(reinterpret_cast<const char*>(wide), column.width);
      }
      for (size_t k = 0; k < cell.parts.size(); ++k)
        children[has_items ? 0 : k].push_back(cell.parts[k]);
      node.offsets.push_back(
          static_cast<int32_t>(has_items ? children[0].size() : node.values.size()));
    }
    for (size_t k = 0; k < children.size(); ++k) {
      if (random_.Chance(0.3)) children[k].push_back(RandomCell(random_, column.children[k], 0.2));
      node.children.push_back(&Make(column.children[k], children[k]));
    }

    if (column.kind != Kind::kNull)
      node.buffers.push_back(nulls > 0 || random_.Chance(0.5) ? node.validity.data() : nullptr);
    if (has_bytes || (has_items && column.list_size < 0))
      node.buffers.push_back(node.offsets.data());
    if (column.kind != Kind::kNull && column.children.empty())
      node.buffers.push_back(node.values.data());
    node.array.length = static_cast<int64_t>(cells.size());
    node.array.null_count = column.kind == Kind::kNull || random_.Chance(0.3) ? -1 : nulls;
    node.array.offset = offset;
    node.array.n_buffers = static_cast<int64_t>(node.buffers.size());
    node.array.buffers = node.buffers.data();
    node.array.n_children = static_cast<int64_t>(node.children.size());
    node.array.children = node.children.data();
    return node.array;
  }

  // A batch of a table with one column.
  ArrowArray& MakeColumn(const Column& table, const Cells& cells) {
    Cells rows;
    rows.reserve(cells.size());
    for (const Cell& cell : cells) rows.push_back(Parts({cell}));
    return Make(table, rows);
  }

 private:
  struct Node {
    std::string validity, values;
    std::vector<int32_t> offsets = {0};
    std::vector<const void*> buffers;
    std::vector<ArrowArray*> children;
    ArrowArray array{};
  };

  Random random_;
  std::deque<Node> nodes_;
};

// `column` must have a type that a job may declare. An index past the end gives a sentinel value.
inline Cell ReadCell(const Column& column, const ArrowArray& array, int64_t index) {
  if (index >= array.length) return {.is_null = true, .bytes = "beyond the array"};
  const int64_t at = array.offset + index;
  const auto buffer = [&array](int i) { return static_cast<const char*>(array.buffers[i]); };
  const auto bit = [&](int i) { return buffer(i)[at / 8] >> at % 8 & 1; };
  const auto offset = [&](int64_t i) { return static_cast<const int32_t*>(array.buffers[1])[i]; };
  if (array.null_count != 0 && buffer(0) != nullptr && bit(0) == 0) return Null();
  Cell cell;
  if (column.kind == Kind::kStruct) {
    for (size_t k = 0; k < column.children.size(); ++k)
      cell.parts.push_back(ReadCell(column.children[k], *array.children[k], at));
  } else if (!column.children.empty()) {
    for (int32_t i = offset(at); i < offset(at + 1); ++i)
      cell.parts.push_back(ReadCell(column.children[0], *array.children[0], i));
  } else if (column.kind == Kind::kText || column.kind == Kind::kBinary) {
    cell.bytes.assign(buffer(2) + offset(at), buffer(2) + offset(at + 1));
  } else if (column.kind == Kind::kFixed) {
    cell.bytes.assign(buffer(1) + at * column.width, column.width);
  } else if (column.kind == Kind::kBool) {
    cell.number = bit(1);
  } else {
    std::memcpy(&cell.number, buffer(1) + at * column.width, column.width);
    cell.number = Narrowed(column, cell.number);
  }
  return cell;
}

inline Cells ReadCells(const Column& column, const ArrowArray& array) {
  Cells cells(array.length);
  for (int64_t i = 0; i < array.length; ++i) cells[i] = ReadCell(column, array, i);
  return cells;
}

// Whether every null_count is right or unknown, and only nullable columns have nulls.
inline bool NullsAreAsDeclared(const Column& column, const ArrowArray& array) {
  int64_t nulls = 0;
  const auto* const validity = static_cast<const char*>(array.buffers[0]);
  for (int64_t at = array.offset; validity != nullptr && at < array.offset + array.length; ++at)
    nulls += (validity[at / 8] >> at % 8 & 1) == 0;
  if ((array.null_count != -1 && array.null_count != nulls) || (nulls > 0 && !column.nullable))
    return false;
  for (size_t k = 0; k < column.children.size(); ++k)
    if (!NullsAreAsDeclared(column.children[k], *array.children[k])) return false;
  return true;
}

}  // namespace mr::table::model
