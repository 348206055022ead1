// Divides a text into the paragraphs or lines that `dedup-paragraphs` compares.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstring>
#include <string_view>

#include "byte_vector.hpp"
#include "words.hpp"

namespace corpus {

inline std::string_view TrimWhitespace(std::string_view text) {
  const auto is_space = [](char c) { return c == ' ' || (c >= '\t' && c <= '\r'); };
  while (!text.empty() && is_space(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_space(text.back())) text.remove_suffix(1);
  return text;
}

// Calls visit(begin, end) with the byte range of each line or paragraph. A line includes its line
// end. A paragraph is a run of lines that are not blank, and includes the blank lines after it.
template <class Visit>
void ForEachParagraph(std::string_view text, bool are_lines, Visit visit) {
  std::size_t open = text.npos;  // the beginning of the current paragraph
  bool follows_blank = false;
  for (std::size_t begin = 0, end = 0; begin < text.size(); begin = end) {
    end = std::min(text.find('\n', begin), text.size() - 1) + 1;
    const bool is_blank = TrimWhitespace(text.substr(begin, end - begin)).empty();
    if (!is_blank && are_lines) {
      visit(begin, end);
    } else if (!is_blank && (open == text.npos || follows_blank)) {
      if (open != text.npos) visit(open, begin);
      open = begin;
    }
    follows_blank = is_blank;
  }
  if (open != text.npos) visit(open, text.size());
}

// Whether the text has at least `count` words. It stops reading as soon as that is known.
inline bool HasWords(std::string_view text, std::size_t count) {
  constexpr std::size_t kPieceBytes = 48;
  char piece[1 + kPieceBytes + kFoldOverrunBytes + sizeof(ByteVector)];
  piece[0] = ' ';  // always the last byte of the previous piece
  char* const begin = piece + 1;
  std::size_t words = 0;
  for (WordFolder<> folder(text, false); words < count && !folder.done();) {
    char* const end = folder.Fold(begin, begin + kPieceBytes);
    std::memset(end, ' ', sizeof(ByteVector));
    for (const char* at = begin; at < end; at += sizeof(ByteVector)) {
      const auto starts = (Load<ByteVector>(at - 1) == ' ') & (Load<ByteVector>(at) != ' ');
      words += std::popcount(HighBits(reinterpret_cast<ByteVector>(starts)));
    }
    piece[0] = end[-1];
  }
  return words >= count;
}

}  // namespace corpus
