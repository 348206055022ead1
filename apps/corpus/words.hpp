// The words that `dedup` compares. A word is a run of Unicode letters and digits, with case and
// accents folded. In scripts without spaces, each character is a word. Texts that Unicode defines
// as equivalent, canonically or by compatibility, have the same words.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstring>
#include <string_view>

#include "byte_vector.hpp"
#include "unicode.hpp"

namespace corpus {

// WordFolder::Fold() may write this far beyond its limit: a vector of ASCII, and then a character.
inline constexpr std::size_t kFoldOverrunBytes = 2 * sizeof(ByteVector);

// Rewrites a text, piece by piece, as folded words with one or more spaces between them. With
// `fold_digits`, each number ("7", "3.14", "1,024", the "86" of "x86") becomes "0".
//
// With kKeepsSymbols, each symbol is a word too, and case and marks are preserved. Equivalent texts
// then have the same words only if they have passed through a Decomposer.
template <bool kKeepsSymbols = false>
class WordFolder {
 public:
  WordFolder(std::string_view text, bool fold_digits)
      : at_(text.data()), end_(text.data() + text.size()), fold_digits_(fold_digits) {}

  bool done() const { return at_ == end_; }

  // Writes until the text ends or `limit` is reached, and returns the end of the output. The last
  // word may continue in the next piece.
  char* Fold(char* out, const char* limit) {
    // A store through a char* could change any member, so only a copy stays in registers.
    WordFolder local = *this;
    while (out < limit && !local.done()) {
      if (!kKeepsSymbols && local.end_ - local.at_ >= 16 &&
          static_cast<unsigned char>(*local.at_) < 0x80 && local.FoldAscii(out)) {
        continue;
      }
      local.FoldCharacter(out);
      if (local.done()) local.LeaveCompound();
    }
    *this = local;
    return out;
  }

 private:
  // Folds the next 16 bytes, but stops at the first byte that needs FoldCharacter(). Returns
  // whether it has folded all 16.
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
      // Folding some bytes twice is faster than folding the last ones singly.
      if (const std::ptrdiff_t overlap = 16 - (end_ - at_); overlap > 0 && !done()) [[unlikely]] {
        at_ -= overlap;
        out -= overlap;
      }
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
    const Unicode::Folded* const folded = FoldOf(character.code);
    if (folded != nullptr && folded->is_compound()) return EnterCompound(*folded);
    const CharacterKind kind = unicode_->Kind(character.code);
    if (kind == CharacterKind::kIgnored && !kKeepsSymbols) return;
    if (fold_digits_) {
      if (in_number_ && (kind == CharacterKind::kDigit || IsInsideNumber(character.code))) return;
      in_number_ = kind == CharacterKind::kDigit;
      if (in_number_) {
        *out++ = '0';
        return;
      }
    }
    const bool is_symbol = kind == CharacterKind::kSeparator;
    if ((is_symbol && !kKeepsSymbols) || kind == CharacterKind::kSpace) {
      *out++ = ' ';
      return;
    }
    const bool stands_alone = is_symbol || kind == CharacterKind::kUnspaced;
    if (stands_alone) *out++ = ' ';
    if (folded != nullptr) {
      std::memcpy(out, folded->text, sizeof folded->text);
      out += folded->bytes;
    } else if (IsHangulSyllable(character.code)) {
      out = WriteJamo(character.code, out);
    } else {
      // A copy of constant size is a single instruction.
      if (end_ - source >= 4) {
        std::memcpy(out, source, 4);
      } else {
        std::memcpy(out, source, character.bytes);
      }
      out += character.bytes;
    }
    if (stands_alone) *out++ = ' ';
  }

  // Reads the parts of a compound as if they were in the text. No compound expands to 16 bytes of
  // ASCII, so FoldAscii() never reaches the end of the parts.
  [[gnu::always_inline]] void EnterCompound(const Unicode::Folded& compound) {
    after_compound_ = {at_, end_};
    const std::string_view parts = Unicode::PartsOf(compound);
    at_ = parts.data();
    end_ = at_ + parts.size();
  }

  [[gnu::always_inline]] void LeaveCompound() {
    at_ = after_compound_.data();
    end_ = at_ + after_compound_.size();
    after_compound_ = {};
  }

  // Whether `code`, which was just read after a digit, is a point or comma before another digit.
  [[gnu::always_inline]] bool IsInsideNumber(char32_t code) const {
    if (code != '.' && code != ',') return false;
    const std::string_view rest = done() ? after_compound_ : std::string_view(at_, end_);
    if (rest.empty()) return false;
    char32_t next = FirstOf(rest);
    const Unicode::Folded* const folded = FoldOf(next);
    if (folded != nullptr && folded->is_compound()) next = FirstOf(Unicode::PartsOf(*folded));
    return unicode_->Kind(next) == CharacterKind::kDigit;
  }

  [[gnu::always_inline]] const Unicode::Folded* FoldOf(char32_t code) const {
    return kKeepsSymbols ? nullptr : unicode_->Fold(code);
  }

  static char32_t FirstOf(std::string_view text) {
    return DecodeUtf8(text.data(), text.data() + text.size()).code;
  }

  const Unicode* unicode_ = &Unicode::Get();
  const char* at_;
  const char* end_;
  std::string_view after_compound_;  // the rest of the text, while at_ is in a compound
  bool fold_digits_;
  bool in_number_ = false;
};

}  // namespace corpus
