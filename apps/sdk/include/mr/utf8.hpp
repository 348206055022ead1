// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Words and lower case for UTF-8 text in any language, by Unicode 15.0.
// <mr/mr.hpp> leaves this header out, because plugins with `using namespace mr` may have their own
// utf8_words or utf8_lower.
#pragma once

#include <string>

#include <mr/detail/json_escapes.hpp>
#include <mr/detail/unicode.hpp>
#include <mr/text.hpp>

namespace mr {
namespace detail {

// The argument of WordIterator for letters of any script, with their marks.
struct UnicodeLetters {
  // Out of line, so that the iterator is small enough to be inlined and kept in registers.
  [[gnu::noinline]] static std::uint64_t Bits(const char* block, const char* end, bool in_word) {
    const auto bits_of = [=](const char* bytes) __attribute__((always_inline)) {
      const std::uint64_t others = NonAsciiBits(bytes), bits = LetterBits(bytes);
      return others == 0 ? bits : AddOthers(bits, others, block, end, in_word);
    };
    if (end - block >= 64) return bits_of(block);
    char tail[64] = {};
    std::memcpy(tail, block, static_cast<std::size_t>(end - block));
    return bits_of(tail);
  }

  // Adds those bytes of `others` to `bits` that belong to a word.
  [[gnu::noinline]] static std::uint64_t AddOthers(std::uint64_t bits, std::uint64_t others,
                                                   const char* block, const char* end,
                                                   bool in_word) {
    if (in_word) {  // the word's last character so far may reach into this block
      const char* const last = Utf8Start(block - 64, block - 1);
      const std::uint64_t rest = (1u << (last + DecodeUtf8(last, end).bytes - block)) - 1;
      bits |= rest;
      others &= ~rest;
    }
    while (others != 0) {
      const std::size_t at = LowestBit(others);
      const Utf8Character character = DecodeUtf8(block + at, end);
      const std::uint64_t bytes = ((std::uint64_t{1} << character.bytes) - 1) << at;
      const unsigned properties = PropertiesOf(character.code);
      if ((properties & unicode::kLetter) != 0 ||
          ((properties & unicode::kMark) != 0 && (at == 0 ? in_word : (bits >> (at - 1) & 1) != 0)))
        bits |= bytes;
      others &= ~bytes;
    }
    return bits;
  }
};

// Whether the capital sigma at `sigma` ends a word: a cased character precedes it and none follows,
// apart from case-ignorable ones such as accents.
inline bool IsFinalSigma(const char* begin, const char* sigma, const char* end) {
  unsigned before = unicode::kCaseIgnorable, after = unicode::kCaseIgnorable;
  for (const char* at = sigma; at != begin && (before & unicode::kCaseIgnorable) != 0;) {
    const char* const start = Utf8Start(begin, at - 1);
    const Utf8Character character = DecodeUtf8(start, at);
    before = start + character.bytes == at ? PropertiesOf(character.code) : 0;
    at = start;
  }
  for (const char* at = sigma + 2; at != end && (after & unicode::kCaseIgnorable) != 0;) {
    const Utf8Character character = DecodeUtf8(at, end);
    after = PropertiesOf(character.code);
    at += character.bytes;
  }
  constexpr unsigned kBoth = unicode::kCased | unicode::kCaseIgnorable;
  return (before & kBoth) == unicode::kCased && (after & kBoth) != unicode::kCased;
}

// For a character with the property kHasLower.
inline char32_t LowerOf(char32_t code) {
  const unicode::LowerRun* run = unicode::kLowerRuns;
  for (std::size_t count = std::size(unicode::kLowerRuns); count > 1; count -= count / 2) {
    if (run[count / 2].first <= code) run += count / 2;
  }
  return code - run->first + run->lower;
}

// Converts A-Z, and copies all other bytes. Returns the end of the output.
inline char* LowerAscii(const char* at, const char* end, char* out) {
  for (; at != end; ++at) *out++ = static_cast<char>(*at >= 'A' && *at <= 'Z' ? *at + 32 : *at);
  return out;
}

}  // namespace detail

// The words of a UTF-8 text: maximal runs of letters (Unicode's category L) with their combining
// marks (M), unchanged. Everything else separates words: digits, apostrophes, the joiners U+200C
// and U+200D, a mark without a letter before it, and bytes that are not UTF-8. Text is not
// normalised. Scripts without spaces, such as Chinese and Thai, are not segmented: a whole run is
// one word. Does not allocate.
//   for (mr::View word : mr::utf8_words(line)) …
class utf8_words {
 public:
  explicit utf8_words(View text) : text_(text) {}
  template <std::same_as<std::string> Temporary>
  explicit utf8_words(Temporary&&) = delete;  // store the string in a variable: words are views
  using Iterator = detail::WordIterator<detail::UnicodeLetters>;
  Iterator begin() const { return Iterator(text_); }
  detail::RangeEnd end() const { return {}; }

 private:
  View text_;
};

// The text in lower case, like Python's str.lower(). Its length may change. Bytes that are not
// UTF-8 are kept.
//   for (mr::View word : mr::utf8_words(line)) emit(mr::utf8_lower(word), 1);
inline std::string utf8_lower(View text) {
  constexpr char32_t kSigma = 0x3a3, kFinalSigma = 0x3c2, kDottedI = 0x130, kDotAbove = 0x307;
  // At worst, a character of two bytes grows to three.
  std::string lower(text.size() + text.size() / 2, '\0');
  char* out = lower.data();
  const char* const end = text.data() + text.size();
  for (const char* at = text.data(); at != end;) {
    if ((*at & 0x80) == 0) {
      const char* const next = detail::SkipAscii(at, end);
      out = detail::LowerAscii(at, next, out);
      at = next;
      continue;
    }
    const auto [code, bytes] = detail::DecodeUtf8(at, end);
    if (bytes == 1) {
      *out++ = *at;
    } else if ((detail::PropertiesOf(code) & detail::unicode::kHasLower) == 0) {
      out = detail::PutUtf8(code, out);
    } else {
      const bool is_final = code == kSigma && detail::IsFinalSigma(text.data(), at, end);
      out = detail::PutUtf8(is_final ? kFinalSigma : detail::LowerOf(code), out);
      if (code == kDottedI) out = detail::PutUtf8(kDotAbove, out);
    }
    at += bytes;
  }
  lower.resize(static_cast<std::size_t>(out - lower.data()));
  return lower;
}

}  // namespace mr
