// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Text helpers: words, fields, lines, and numbers from text.
#pragma once

#include <algorithm>
#include <charconv>
#include <iterator>
#include <vector>

#include <mr/detail/decimal.hpp>
#include <mr/detail/range_end.hpp>
#include <mr/detail/read_number.hpp>
#include <mr/detail/scan.hpp>
#include <mr/fields.hpp>
#include <mr/types.hpp>

namespace mr {

namespace detail {

inline bool IsLetter(char c) { return static_cast<unsigned char>((c | 0x20) - 'a') < 26; }

// Bit i is set if p[i] is an ASCII letter. Reads exactly 64 bytes.
inline std::uint64_t LetterBits(const char* p) {
  std::uint64_t bits = 0;
#if defined(MR_SCAN_SSE2)
  for (int i = 0; i < 4; ++i) {
    const __m128i text = _mm_loadu_si128(reinterpret_cast<const __m128i*>(p + 16 * i));
    // (c | 0x20) - 'a' < 26 for unsigned bytes, shifted into the signed range that SSE2 compares.
    const __m128i lower = _mm_or_si128(text, _mm_set1_epi8(0x20));
    const __m128i moved = _mm_add_epi8(lower, _mm_set1_epi8(static_cast<char>(128 - 'a')));
    const __m128i letter = _mm_cmplt_epi8(moved, _mm_set1_epi8(static_cast<char>(-128 + 26)));
    bits |= static_cast<std::uint64_t>(static_cast<unsigned>(_mm_movemask_epi8(letter)))
            << (16 * i);
  }
#elif defined(MR_SCAN_NEON)
  bits = MatchingBits(p, [](uint8x16_t text) {
    const uint8x16_t lower = vorrq_u8(text, vdupq_n_u8(0x20));
    return vcltq_u8(vsubq_u8(lower, vdupq_n_u8('a')), vdupq_n_u8(26));
  });
#else
  for (int i = 0; i < 64; ++i) bits |= static_cast<std::uint64_t>(IsLetter(p[i])) << i;
#endif
  return bits;
}

struct AsciiLetters {
  static std::uint64_t Bits(const char* block, const char* end, bool /*in_word*/) {
    if (end - block >= 64) return LetterBits(block);
    char tail[64] = {};
    std::memcpy(tail, block, static_cast<std::size_t>(end - block));
    return LetterBits(tail);
  }
};

// Finds words in blocks of 64 bytes. Letters::Bits(block, end, in_word) returns a bit for each byte
// of `block` that is part of a word. `in_word` says whether the byte before `block` is.
template <class Letters>
class WordIterator {
 public:
  using value_type = View;
  using difference_type = std::ptrdiff_t;
  using reference = View;
  using pointer = const View*;
  using iterator_category = std::forward_iterator_tag;
  WordIterator() = default;
  explicit WordIterator(View text) : block_(text.data()), end_(text.data() + text.size()) {
    if (!text.empty()) bits_ = Letters::Bits(block_, end_, /*in_word=*/false);
    Step();
  }
  View operator*() const { return word_; }
  const View* operator->() const { return &word_; }
  WordIterator& operator++() {
    Step();
    return *this;
  }
  WordIterator operator++(int) {
    const WordIterator before = *this;
    Step();
    return before;
  }
  bool operator==(const WordIterator& other) const { return word_.data() == other.word_.data(); }
  bool operator==(std::default_sentinel_t) const { return word_.empty(); }
  template <ContainerOf<View> C>
  operator C() const {  // see RangeEnd
    return C(*this, WordIterator());
  }

 private:
  bool NextBlock(bool in_word) {
    if (end_ - block_ <= 64) return false;
    block_ += 64;
    bits_ = Letters::Bits(block_, end_, in_word);
    return true;
  }
  void Step() {
    while (bits_ == 0) {
      if (!NextBlock(/*in_word=*/false)) {
        word_ = View();
        return;
      }
    }
    const int first = __builtin_ctzll(bits_);
    const char* const begin = block_ + first;
    const std::uint64_t after = ~(bits_ >> first);  // bit 0 is clear: begin is a letter
    int length = after == 0 ? 64 : __builtin_ctzll(after);
    if (first + length < 64) {
      bits_ &= bits_ + (std::uint64_t{1} << first);  // the carry clears the run
      word_ = View(begin, static_cast<std::size_t>(length));
      return;
    }
    word_ = View(begin, static_cast<std::size_t>(AcrossBlocks() - begin));
  }
  // The run reaches the end of this block: finds its end in the following blocks.
  const char* AcrossBlocks() {
    for (;;) {
      bits_ = 0;
      if (!NextBlock(/*in_word=*/true)) return end_;
      if (~bits_ == 0) continue;
      const int length = __builtin_ctzll(~bits_);
      bits_ &= bits_ + 1;
      return block_ + length;
    }
  }
  const char* block_ = nullptr;
  const char* end_ = nullptr;
  std::uint64_t bits_ = 0;  // the block's letters that are not yet part of a returned word
  View word_;
};

}  // namespace detail

// The words of a text: maximal runs of the ASCII letters A-Z and a-z, with their case unchanged.
// Digits, apostrophes and all bytes above 127 separate words: "don't" is "don" and "t", and "naïve"
// is "na" and "ve". For text in any language, use mr::utf8_words of <mr/utf8.hpp>. Does not
// allocate.
//   for (mr::View word : mr::words(line)) …
class words {
 public:
  explicit words(View text) : text_(text) {}
  using Iterator = detail::WordIterator<detail::AsciiLetters>;
  Iterator begin() const { return Iterator(text_); }
  detail::RangeEnd end() const { return {}; }

 private:
  View text_;
};

// Calls visit(line) for each line, without its line end (\n or \r\n).
template <class F>
void each_line(View text, F visit) {
  while (!text.empty()) {
    const std::size_t n = text.find('\n');
    View line = text.substr(0, n);
    if (!line.empty() && line.back() == '\r') line.remove_suffix(1);
    visit(line);
    if (n == View::npos) return;
    text.remove_prefix(n + 1);
  }
}

// The part of a path after the last '/'.
inline View base_name(View path) {
  const std::size_t n = path.rfind('/');
  return n == View::npos ? path : path.substr(n + 1);
}

namespace detail {

// At most 80 bytes of `text`, for a message.
[[gnu::cold]] inline std::string Quote(View text, View mark = "'") {
  return Joined({mark, text.substr(0, 80), text.size() > 80 ? "…" : "", mark});
}

using reading::Bare;
using reading::EqualsIgnoringCase;
using reading::Fit;

// What follows a text in the messages about conversions that would lose something.
inline constexpr const char* kHasFraction = ": read a number with a fraction as a double";
inline constexpr const char* kWouldBeRounded =
    " would be rounded in a double: read it as an integer, a decimal or text";
inline constexpr const char* kIsNoDay =
    " has a time of day or an offset, which a date would lose: read it as a timestamp";
inline constexpr const char* kHasTimeZone =
    " has a time zone, which a local timestamp would lose: read it as a timestamp in UTC "
    "(mr::Timestamp)";
inline constexpr const char* kIsTooFine =
    " has digits after the microseconds, which would be lost: read it as text";

[[noreturn, gnu::cold]] inline void NotA(const char* what, View text, bool range) {
  throw BadRecord(Joined({Quote(text), range ? " is out of range for " : " is not ", what}));
}

// Names the cause if the text is a number as people or spreadsheets write it.
[[noreturn, gnu::cold]] inline void NotANumber(const char* what, View text, bool is_real, Fit fit) {
  if (fit == Fit::kTooLarge) NotA(what, text, true);
  const View trimmed = Bare(text);
  const char* cause = fit == Fit::kTooPrecise ? kHasFraction : "";
  if (!trimmed.empty() && trimmed.find_first_not_of("0123456789-.,") == View::npos) {
    if (trimmed.find(',') != View::npos) {
      cause = is_real ? ": mr::to<double>(text, ',') reads a decimal comma; thousands separators "
                        "must be removed"
                      : ": thousands separators must be removed";
    } else if (trimmed.size() < text.size()) {
      cause = ": there are spaces around it";
    }
  }
  throw BadRecord(Joined({Quote(text), " is not ", what, cause}));
}

// Cuts off the fraction of number * scale, unless it is only a rounding error: 4.35 * 100 is less
// than 435.
inline double Scaled(double number, double scale) {
  const double product = number * scale;
  const auto above = static_cast<double>(static_cast<std::uint64_t>(product + 0.5));
  return above - product <= product * 0x1p-51 ? std::max(above, product) : product;
}

// A number followed by a unit: "64Ki" -> {64, "Ki"}.
inline std::pair<double, View> SplitUnit(const char* what, View text) {
  double number = 0;
  const auto [end, error] = reading::RealFromChars(text, number);
  if (error != std::errc() || !(number >= 0)) NotA(what, text, false);
  return {number, text.substr(static_cast<std::size_t>(end - text.data()))};
}

inline Size ParseSize(View text) {
  constexpr const char* kWhat = "a size such as 512, 64k, 64Ki or 10MiB";
  auto [number, unit] = SplitUnit(kWhat, text);
  const View all = unit;
  double scale = 1;
  if (!unit.empty() && unit.back() == 'B') unit.remove_suffix(1);
  if (!unit.empty()) {
    const bool binary = unit.size() == 2 && unit[1] == 'i';
    const std::size_t power = View("kMGTP").find(unit[0] == 'K' ? 'k' : unit[0]);
    if (power == View::npos || (unit.size() > 1 && !binary)) NotA(kWhat, text, false);
    for (std::size_t i = 0; i <= power; ++i) scale *= binary ? 1024 : 1000;
  } else if (all.size() > 1) {
    NotA(kWhat, text, false);
  }
  if (number * scale >= 9.2e18) NotA("a size", text, true);
  return Size{static_cast<std::uint64_t>(Scaled(number, scale))};
}

inline Duration ParseDuration(View text) {
  constexpr const char* kWhat = "a duration such as 250ms, 10s, 5m, 2h or 7d";
  const auto [number, unit] = SplitUnit(kWhat, text);
  const double scale = unit == "ms"  ? 1
                       : unit == "s" ? 1e3
                       : unit == "m" ? 6e4
                       : unit == "h" ? 3.6e6
                       : unit == "d" ? 8.64e7
                                     : 0;
  if (scale == 0 && !(number == 0 && unit.empty())) NotA(kWhat, text, false);
  if (number * scale >= 9.2e18) NotA("a duration", text, true);
  return Duration{static_cast<std::int64_t>(Scaled(number, scale))};
}

inline bool ParseBool(View text) {
  bool value = false;
  if (reading::ReadBool(text, value) != Fit::kFits) NotA("true or false", text, false);
  return value;
}

template <class T>
[[gnu::noinline]] T ParseNumber(View text) {
  T v{};
  if constexpr (std::is_floating_point_v<T>) {
    const Fit fit = reading::ReadNearestReal(text, v);
    if (fit != Fit::kFits) NotANumber("a number", text, true, fit);
  } else {
    const char* const what = std::is_signed_v<T> ? "an integer" : "a whole number of 0 or more";
    const Fit fit = reading::ReadInteger(text, v);
    if (fit != Fit::kFits) NotANumber(what, text, false, fit);
  }
  return v;
}

template <class T>
[[gnu::noinline]] T ParseNumber(View text, char decimal_mark) {
  if (decimal_mark != '.' && text.find('.') != View::npos)
    throw BadRecord(Quote(text) + " is not a number: thousands separators must be removed");
  const std::size_t mark = text.find(decimal_mark);
  if (mark == View::npos) return ParseNumber<T>(text);
  char on_stack[512];
  std::string on_heap(text.size() > sizeof on_stack ? text.size() : 0, '\0');
  char* const number = on_heap.empty() ? on_stack : on_heap.data();
  text.copy(number, text.size());
  number[mark] = '.';
  return ParseNumber<T>(View(number, text.size()));
}

template <class T>
[[gnu::noinline, gnu::visibility("hidden")]] T ToNumber(View text) {
  T v{};
  if constexpr (std::is_floating_point_v<T>) {
    if (ReadShortReal(text, '.', v)) return v;
  } else {
    if (ReadShortInteger(text, v)) return v;
  }
  return ParseNumber<T>(text);
}

}  // namespace detail

// Converts the whole of `text` to a T (integers, double, float, bool, std::string, View, Size,
// Duration, Date, Timestamp, LocalTimestamp, Decimal), as a column of CSV would. Throws BadRecord
// if the text is malformed, or T cannot hold its value: "3.0" is an integer, but "3.5" is not.
template <class T>
inline T to(View text) {
  if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, View>) {
    return T(text);
  } else if constexpr (std::is_same_v<T, bool>) {
    return detail::ParseBool(text);
  } else if constexpr (std::is_same_v<T, Size>) {
    return detail::ParseSize(text);
  } else if constexpr (std::is_same_v<T, Duration>) {
    return detail::ParseDuration(text);
  } else if constexpr (detail::ParsedValue<T>) {
    return T(text);
  } else {
    static_assert(std::is_arithmetic_v<T>,
                  "mr::to<T>: T is a number, bool, std::string, View, Size, Duration, Date, "
                  "Timestamp, LocalTimestamp or Decimal");
    if constexpr (std::is_integral_v<T>) {
      // Only the most common case is small enough for the compiler to inline it.
      if (T v{}; detail::ReadFewDigits(text, v)) [[likely]]
        return v;
    }
    return detail::ToNumber<T>(text);
  }
}

// The same for a number with another decimal mark: to<double>("2,5", ','). A point is then an
// error, because it probably separates thousands.
template <class T>
  requires std::is_floating_point_v<T>
T to(View text, char decimal_mark) {
  T v{};
  const bool is_usual = decimal_mark == ',' || decimal_mark == '.';
  if (is_usual && detail::ReadShortReal(text, decimal_mark, v)) return v;
  return detail::ParseNumber<T>(text, decimal_mark);
}

}  // namespace mr
