// The words that `dedup` compares. A word is a run of Unicode letters and digits, with case and
// accents folded. In scripts without spaces, each character is a word.
#pragma once

#include <algorithm>
#include <bit>
#include <cstring>
#include <string>
#include <string_view>

#include "byte_vector.hpp"
#include "unicode.hpp"

namespace corpus {

// Rewrites a text, piece by piece, as folded words with one or more spaces between them. With
// `fold_digits`, each number ("7", "3.14", "1,024", the "86" of "x86") becomes "0".
class WordFolder {
 public:
  // Fold() may write this far beyond its limit.
  static constexpr std::size_t kOverrunBytes = sizeof(ByteVector);

  WordFolder(std::string_view text, bool fold_digits)
      : at_(text.data()), end_(text.data() + text.size()), fold_digits_(fold_digits) {}

  bool done() const { return at_ == end_; }

  // Writes until the text ends or `limit` is reached, and returns the end of the output. The last
  // word may continue in the next piece.
  char* Fold(char* out, const char* limit) {
    // A store through a char* could change any member, so only a copy stays in registers.
    WordFolder local = *this;
    while (out < limit && !local.done()) {
      if (local.end_ - local.at_ >= 16 && static_cast<unsigned char>(*local.at_) < 0x80 &&
          local.FoldAscii(out)) {
        continue;
      }
      local.FoldCharacter(out);
    }
    *this = local;
    return out;
  }

 private:
  // Folds the next 16 bytes, or those before the first that needs FoldCharacter(). Returns whether
  // it has folded all.
  [[gnu::always_inline]] bool FoldAscii(char*& out) {
    if (in_number_) return false;
    const auto bytes = Load<ByteVector>(at_);
    const ByteVector lower = bytes | 0x20;  // digits and the space have this bit already
    const ByteVector digits = InRange(bytes, '0', '9');
    const ByteVector folded = (lower & (InRange(lower, 'a', 'z') | digits)) | ' ';
    std::memcpy(out, &folded, sizeof folded);
    const unsigned special = HighBits(fold_digits_ ? bytes | digits : bytes);
    if (special == 0) {
      at_ += 16;
      out += 16;
      return true;
    }
    at_ += std::countr_zero(special);
    out += std::countr_zero(special);
    return false;
  }

  [[gnu::always_inline]] void FoldCharacter(char*& out) {
    const char* const source = at_;
    const Utf8Character character = DecodeUtf8(at_, end_);
    at_ += character.bytes;
    const CharacterKind kind = unicode_->Kind(character.code);
    if (kind == CharacterKind::kIgnored) return;
    if (fold_digits_) {
      if (in_number_ && (kind == CharacterKind::kDigit || IsInsideNumber(character.code))) return;
      in_number_ = kind == CharacterKind::kDigit;
      if (in_number_) {
        *out++ = '0';
        return;
      }
    }
    if (kind == CharacterKind::kSeparator || kind == CharacterKind::kSpace) {
      *out++ = ' ';
      return;
    }
    if (kind == CharacterKind::kUnspaced) *out++ = ' ';
    if (const Unicode::Folded* folded = unicode_->Fold(character.code)) {
      std::memcpy(out, folded->text, sizeof folded->text);
      out += folded->bytes;
    } else {
      // A copy of constant size is a single instruction.
      if (end_ - source >= 4) {
        std::memcpy(out, source, 4);
      } else {
        std::memcpy(out, source, character.bytes);
      }
      out += character.bytes;
    }
    if (kind == CharacterKind::kUnspaced) *out++ = ' ';
  }

  // Whether the character just read, which follows a digit, is a point or comma before another.
  [[gnu::always_inline]] bool IsInsideNumber(char32_t code) const {
    return (code == '.' || code == ',') && !done() &&
           unicode_->Kind(DecodeUtf8(at_, end_).code) == CharacterKind::kDigit;
  }

  const Unicode* unicode_ = &Unicode::Get();
  const char* at_;
  const char* end_;
  bool fold_digits_;
  bool in_number_ = false;
};

// Calls visit(std::string_view) for each folded word.
template <class Visit>
void ForEachWord(std::string_view text, bool fold_digits, Visit visit) {
  constexpr std::size_t kPieceBytes = 256;
  char piece[kPieceBytes + WordFolder::kOverrunBytes];
  std::string word;
  for (WordFolder folder(text, fold_digits); !folder.done();) {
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
