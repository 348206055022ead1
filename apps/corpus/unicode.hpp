// Looks characters up in the committed Unicode table. No result depends on the locale or on a
// library's version.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <iterator>
#include <mr/detail/unicode.hpp>
#include <string_view>
#include <vector>

#include "unicode_forms.hpp"
#include "unicode_table.hpp"

namespace corpus {

enum class CharacterKind : std::uint8_t {
  kSeparator,  // punctuation, symbols, and bytes that are not UTF-8
  kLetter,
  kDigit,
  kUnspaced,  // a letter of a script without spaces
  kIgnored,   // an accent, or an invisible character such as the soft hyphen
  kSpace,
};

inline constexpr std::size_t kMaxFoldedBytes = 8;

using mr::detail::DecodeUtf8;
using mr::detail::Utf8Character;

// Calls take(char32_t, std::string_view) for each entry of a table of decompositions.
template <class Take>
void ForEachDecomposition(std::string_view table, Take take) {
  while (!table.empty()) {
    const Utf8Character character = DecodeUtf8(table.data(), table.data() + table.size());
    const std::size_t end = table.find('|');
    take(character.code, table.substr(character.bytes, end - character.bytes));
    table.remove_prefix(end + 1);
  }
}

// No table lists Hangul syllables, because their letters can be computed from their code points.
inline constexpr char32_t kFirstHangulSyllable = 0xac00;
inline constexpr std::size_t kMaxJamoBytes = 9;

inline bool IsHangulSyllable(char32_t code) { return code - kFirstHangulSyllable < 11172; }

// Writes the two or three letters (jamo) of a syllable, and returns their end.
inline char* WriteJamo(char32_t syllable, char* out) {
  const auto write = [&out](char32_t jamo) {
    *out++ = '\xe1';
    *out++ = static_cast<char>(0x80 | (jamo >> 6 & 0x3f));
    *out++ = static_cast<char>(0x80 | (jamo & 0x3f));
  };
  constexpr char32_t kVowels = 21, kEndings = 28;  // ending 0 means no final consonant
  const char32_t number = syllable - kFirstHangulSyllable;
  write(0x1100 + number / kEndings / kVowels);
  write(0x1161 + number / kEndings % kVowels);
  if (number % kEndings != 0) write(0x11a7 + number % kEndings);
  return out;
}

// The committed table, expanded to one entry for each code point (0.5 MB).
class Unicode {
 public:
  struct Folded {
    char text[kMaxFoldedBytes] = {};
    std::uint8_t bytes = 0;
    // A compound, such as a fraction, has no `text`. These fields locate its parts for PartsOf().
    std::uint8_t parts_bytes = 0;
    std::uint16_t parts_at = 0;

    bool is_compound() const { return parts_bytes != 0; }
  };

  static const Unicode& Get() {
    static const Unicode unicode;
    return unicode;
  }

  CharacterKind Kind(char32_t code) const {
    return static_cast<CharacterKind>(Entry(code) & ((1 << kKindBits) - 1));
  }

  // The character in lower case and without accents, or null if that is the character itself.
  const Folded* Fold(char32_t code) const {
    const std::size_t number = Entry(code) >> kKindBits;
    return number == 0 ? nullptr : &folds_[number - 1];
  }

  // The characters that a compound stands for. They are not folded yet, and are never compounds.
  static std::string_view PartsOf(const Folded& compound) {
    return {unicode_table::kCompounds + compound.parts_at, compound.parts_bytes};
  }

 private:
  // An entry has the kind in its low bits, and above them a position in folds_, counted from 1.
  static constexpr int kKindBits = 3;

  Unicode() : entries_(unicode_table::kEnd + 1) {
    using unicode_table::kCompounds, unicode_table::kFolds, unicode_table::kKinds;
    for (std::size_t i = 0; i < std::size(kKinds); ++i) {
      const char32_t next = i + 1 < std::size(kKinds) ? kKinds[i + 1] >> 4 : unicode_table::kEnd;
      std::fill(&entries_[kKinds[i] >> 4], &entries_[next], kKinds[i] & 15);
    }
    for (const char *at = kFolds, *end = std::end(kFolds) - 1; at != end; ++at) {
      const Utf8Character character = DecodeUtf8(at, end);
      Folded& folded = folds_.emplace_back();
      for (at += character.bytes; *at != ' '; ++at) folded.text[folded.bytes++] = *at;
      entries_[character.code] |= static_cast<std::uint16_t>(folds_.size() << kKindBits);
    }
    static_assert(sizeof kCompounds <= UINT16_MAX);
    ForEachDecomposition(kCompounds, [this](char32_t code, std::string_view parts) {
      folds_.push_back({.parts_bytes = static_cast<std::uint8_t>(parts.size()),
                        .parts_at = static_cast<std::uint16_t>(parts.data() - kCompounds)});
      entries_[code] |= static_cast<std::uint16_t>(folds_.size() << kKindBits);
    });
  }

  std::uint16_t Entry(char32_t code) const { return entries_[std::min(code, unicode_table::kEnd)]; }

  std::vector<std::uint16_t> entries_;
  std::vector<Folded> folds_;
};

}  // namespace corpus
