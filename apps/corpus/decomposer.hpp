// Unicode's normalization form D, in which canonically equivalent texts have equal bytes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "unicode.hpp"

namespace corpus {

class Decomposer {
 public:
  // The result points into `text` or this object, until the next call. Invalid UTF-8 is preserved.
  std::string_view Decompose(std::string_view text) {
    if (std::ranges::all_of(text, [](unsigned char byte) { return byte < 0x80; })) return text;
    text_.clear();
    ForEachCharacter(text, [this](char32_t code, std::string_view bytes) {
      if (IsHangulSyllable(code)) {
        char jamo[kMaxJamoBytes];
        FlushMarks();
        text_.append(jamo, WriteJamo(code, jamo));
        return;
      }
      const std::string_view parts = code < 0x80 ? "" : PartsOf(code);
      ForEachCharacter(parts.empty() ? bytes : parts,
                       [this](char32_t part, std::string_view its_bytes) { Add(part, its_bytes); });
    });
    FlushMarks();
    return text_;
  }

 private:
  struct Mark {
    std::uint32_t combining_class;
    std::string_view bytes;
  };

  template <class Visit>
  static void ForEachCharacter(std::string_view text, Visit visit) {
    while (!text.empty()) {
      const Utf8Character character = DecodeUtf8(text.data(), text.data() + text.size());
      visit(character.code, text.substr(0, character.bytes));
      text.remove_prefix(character.bytes);
    }
  }

  // Empty if the character has no decomposition.
  static std::string_view PartsOf(char32_t code) {
    static const auto kParts = [] {
      std::unordered_map<char32_t, std::string_view> all;
      ForEachDecomposition(unicode_table::kDecompositions,
                           [&all](char32_t each, std::string_view parts) { all[each] = parts; });
      return all;
    }();
    const auto found = kParts.find(code);
    return found == kParts.end() ? std::string_view() : found->second;
  }

  static std::uint32_t CombiningClassOf(char32_t code) {
    const std::uint32_t last_of_code = code << 8 | 0xff;
    return *std::prev(std::ranges::upper_bound(unicode_table::kCombiningClasses, last_of_code)) &
           0xff;
  }

  void Add(char32_t code, std::string_view bytes) {
    const std::uint32_t combining_class = code < 0x80 ? 0 : CombiningClassOf(code);
    if (combining_class != 0) return marks_.push_back({combining_class, bytes});
    FlushMarks();
    text_ += bytes;
  }

  // Canonical ordering: sorts marks by combining class, and keeps their order within a class.
  void FlushMarks() {
    if (marks_.size() > 1) std::ranges::stable_sort(marks_, {}, &Mark::combining_class);
    for (const Mark& mark : marks_) text_ += mark.bytes;
    marks_.clear();
  }

  std::string text_;
  std::vector<Mark> marks_;  // the marks that follow the last character of text_
};

}  // namespace corpus
