// Converts arbitrary bytes to valid UTF-8, in the same way as the SDK's JSON output.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "common/base/terminal_text.h"

namespace mr::table {

// Appends `bytes` to `text`, and returns the number of U+FFFD that it wrote. As Unicode recommends,
// each replaces the longest valid prefix of a character, or else one byte.
inline uint64_t AppendRepairedUtf8(std::string_view bytes, std::string& text) {
  const auto begins_character = [&bytes](size_t size) {
    char completed[4] = {'\x80', '\x80', '\x80', '\x80'};
    std::memcpy(completed, bytes.data(), size);
    return FirstCharacter({completed, sizeof completed}).bytes != 0;
  };
  uint64_t replaced = 0;
  while (!bytes.empty()) {
    size_t size = FirstCharacter(bytes).bytes;
    if (size > 0) {
      text.append(bytes.substr(0, size));
    } else {
      size = 1;
      while (size < 3 && size < bytes.size() && begins_character(size + 1)) ++size;
      text.append("\xef\xbf\xbd");
      ++replaced;
    }
    bytes.remove_prefix(size);
  }
  return replaced;
}

}  // namespace mr::table
