// The words of a text one by one, which only tests need.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "apps/corpus/words.hpp"

namespace corpus {

// Calls visit(std::string_view) for each folded word.
template <bool kKeepsSymbols = false, class Visit>
void ForEachWord(std::string_view text, bool fold_digits, Visit visit) {
  constexpr std::size_t kPieceBytes = 256;
  char piece[kPieceBytes + kFoldOverrunBytes];
  std::string word;
  for (WordFolder<kKeepsSymbols> folder(text, fold_digits); !folder.done();) {
    for (const char byte : std::string_view(piece, folder.Fold(piece, piece + kPieceBytes))) {
      if (byte != ' ') {
        word += byte;
      } else if (!word.empty()) {
        visit(std::string_view(word));
        word.clear();
      }
    }
  }
  if (!word.empty()) visit(std::string_view(word));
}

}  // namespace corpus
