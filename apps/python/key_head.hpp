// Hashes the keys of SumTable and FoldTable. A key's name is the bytes that identify it in a table.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <functional>
#include <string_view>

namespace python {

// The first bytes of a name, padded with zeros. Most names fit into it.
using Head = std::array<std::uint64_t, 2>;

// `readable` is the number of bytes that may be read from name.data(). If it is at least
// sizeof(Head), no branch depends on the name's size.
inline Head HeadOf(std::string_view name, std::size_t readable) {
  static constexpr std::uint64_t kOnesThenZeros[4] = {~std::uint64_t{0}, ~std::uint64_t{0}, 0, 0};
  Head head{}, mask{};
  const std::size_t size = std::min(name.size(), sizeof head);
  if (readable < sizeof head) {
    name.copy(reinterpret_cast<char*>(head.data()), size);
    return head;
  }
  std::memcpy(head.data(), name.data(), sizeof head);
  std::memcpy(mask.data(), reinterpret_cast<const char*>(kOnesThenZeros + 2) - size, sizeof mask);
  return {head[0] & mask[0], head[1] & mask[1]};
}

inline std::string_view RestOf(std::string_view name) {
  return name.substr(std::min(name.size(), sizeof(Head)));
}

inline std::uint32_t HashOf(const Head& head, std::string_view rest) {
  std::uint64_t hash = rest.empty() ? 0 : std::hash<std::string_view>()(rest);
  for (const std::uint64_t word : head) {
    hash = (hash ^ word) * 0xd6e8feb86659fd93U;
    hash ^= hash >> 32;
  }
  return static_cast<std::uint32_t>(hash * 0x9e3779b97f4a7c15U >> 32);
}

}  // namespace python
