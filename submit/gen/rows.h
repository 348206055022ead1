// Rows of text with a fixed size, so that the place of each row in its table is known. Columns are
// separated by TABs; the last one is a filler.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/random.h"
#include "common/base/strings.h"

namespace mr::submit {

inline constexpr size_t kRowBytes = 64;

// Appends a row with these columns. Together they must have less than kRowBytes - 1 bytes.
template <class... Columns>
void AppendRow(std::string& out, Random& random, const Columns&... columns) {
  const size_t end = out.size() + kRowBytes;
  ((out.append(strings_internal::Piece(columns).text()), out.push_back('\t')), ...);
  uint64_t letters = random.Next();
  for (; out.size() + 1 < end; letters = letters >> 4 | letters << 60)
    out.push_back(static_cast<char>('a' + letters % 16));
  out.push_back('\n');
}

}  // namespace mr::submit
