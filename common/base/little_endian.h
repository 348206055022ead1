// Reads and writes unaligned little-endian numbers, as files and messages store them.
#pragma once

#include <bit>
#include <cstring>
#include <string>

namespace mr {

static_assert(std::endian::native == std::endian::little, "a big-endian host has to convert");

template <class T>
T LoadLittle(const char* from) {
  T value;
  std::memcpy(&value, from, sizeof value);
  return value;
}

template <class T>
void StoreLittle(char* to, T value) {
  std::memcpy(to, &value, sizeof value);
}

template <class T>
void AppendLittle(std::string& out, T value) {
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}

}  // namespace mr
