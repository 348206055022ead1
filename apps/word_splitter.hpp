// The parameter `words` of the plugins wordcount and indexer.
#pragma once

#include <algorithm>
#include <cstdint>
#include <mr/mr.hpp>
#include <mr/utf8.hpp>

// A member of a job, for which it declares the parameter.
class WordSplitter {
 public:
  bool is_unicode() const { return *letters_ == Letters::kUnicode; }

  // Calls visit(mr::View) for each word.
  template <class Visit>
  void ForEach(mr::View text, Visit visit) {
    if (*letters_ != Letters::kAscii && !has_invalid_bytes_ && BeginsWithInvalidText(text)) {
      mr::detail::Warn(mr::detail::codes::kWordsNotUtf8);
      has_invalid_bytes_ = true;
    }
    if (is_unicode()) {
      for (const mr::View word : mr::utf8_words(text)) visit(word);
      return;
    }
    for (const mr::View word : mr::words(text)) visit(word);
    if (*letters_ == Letters::kAuto && !has_warned_ && DropsLetters(text)) {
      mr::detail::Warn(mr::detail::codes::kLettersDropped);
      has_warned_ = true;
    }
  }

 private:
  enum class Letters : std::uint8_t { kUnicode, kAscii, kAuto };

  // A sample of each block is enough to notice another encoding.
  static bool BeginsWithInvalidText(mr::View text) {
    constexpr std::size_t kSampleBytes = 2048;
    const char* const end = text.data() + text.size();
    const char* const stop = text.data() + std::min(text.size(), kSampleBytes);
    for (const char* at = text.data();
         at < stop && (at = mr::detail::SkipAscii(at, stop)) < stop;) {
      const std::uint32_t bytes = mr::detail::DecodeUtf8(at, end).bytes;
      if (bytes == 1) return true;
      at += bytes;
    }
    return false;
  }

  // Whether mr::words and mr::utf8_words differ on the text.
  static bool DropsLetters(mr::View text) {
    namespace detail = mr::detail;
    const char* const end = text.data() + text.size();
    for (const char* at = text.data(); (at = detail::SkipAscii(at, end)) != end;) {
      const auto [code, bytes] = detail::DecodeUtf8(at, end);
      const unsigned properties = detail::PropertiesOf(code);
      if ((properties & detail::unicode::kLetter) != 0) return true;
      if ((properties & detail::unicode::kMark) != 0 && at != text.data() &&
          detail::IsLetter(at[-1]))
        return true;
      at += bytes;
    }
    return false;
  }

  mr::Param<Letters> letters_{
      "words",
      "the letters of words; auto is unicode with --strict 0.5, and otherwise ascii with a warning",
      {{"unicode", Letters::kUnicode}, {"ascii", Letters::kAscii}, {"auto", Letters::kAuto}},
      Letters::kAuto};
  bool has_warned_ = false;
  bool has_invalid_bytes_ = false;
};
