// Small text helpers shared by all programs.
#pragma once

#include <charconv>
#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace mr {

namespace strings_internal {
// One argument of StrCat as text. The work is out of line, because StrCat has thousands of callers.
class Piece {
 public:
  explicit Piece(std::string_view text) : text_(text) {}
  // A template, so that a string literal does not convert to bool.
  template <std::same_as<bool> T>
  explicit Piece(T value) : text_(value ? "true" : "false") {}
  template <std::integral T>
    requires(!std::same_as<T, char> && !std::same_as<T, bool>)
  explicit Piece(T value) {
    Print(std::conditional_t<std::is_signed_v<T>, int64_t, uint64_t>{value});
  }
  template <std::same_as<double> T>
  explicit Piece(T value) {
    Print(value);
  }
  Piece(const Piece&) = delete;  // text_ may point into digits_

  std::string_view text() const { return text_; }

 private:
  void Print(int64_t value);
  void Print(uint64_t value);
  void Print(double value);

  std::string_view text_;
  char digits_[32];
};

std::string Concatenate(std::initializer_list<std::string_view> pieces);
}  // namespace strings_internal

// Concatenates text, integers, doubles (%g) and booleans.
template <class... Parts>
std::string StrCat(const Parts&... parts) {
  return strings_internal::Concatenate({strings_internal::Piece(parts).text()...});
}

std::vector<std::string_view> Split(std::string_view text, char separator);
template <std::same_as<std::string> Text>
std::vector<std::string_view> Split(Text&& text, char separator) = delete;  // text would dangle
std::string Join(std::span<const std::string> parts, std::string_view separator);
std::string_view Trim(std::string_view text);  // without ASCII white space at both ends
std::string Lowercase(std::string_view text);
std::string Uppercase(std::string text);
// Replaces each `from`, which must not be empty. The replacements are not searched again.
std::string ReplaceAll(std::string_view text, std::string_view from, std::string_view to);
// Whether `text` is not empty and has only ASCII letters, digits, '_', '-' and '.'.
// Input tags and the names of named outputs must be such words.
bool IsPlainWord(std::string_view text);

// Whether all of `text` is a number that fits into `number`. `base` applies to integers only.
template <class T>
bool ParseWhole(std::string_view text, T& number, [[maybe_unused]] int base = 10) {
  const char* const end = text.data() + text.size();
  std::from_chars_result read{};
  if constexpr (std::integral<T>) {
    read = std::from_chars(text.data(), end, number, base);
  } else {
    read = std::from_chars(text.data(), end, number);
  }
  return read.ec == std::errc() && read.ptr == end;
}
template <class T>
std::optional<T> ParseAs(std::string_view text, int base = 10) {
  T number{};
  return ParseWhole(text, number, base) ? std::optional<T>(number) : std::nullopt;
}

// Removes a decimal number from the front of `text`.
template <class T>
bool TakeNumber(std::string_view& text, T& out) {
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (error != std::errc()) return false;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  return true;
}

// The candidate nearest to `word` (Damerau-Levenshtein distance <= 2), for "did you mean". Empty if
// none is near.
std::string_view Nearest(std::string_view word, std::span<const std::string> candidates);
// The end of a message about an unknown word: ". Did you mean NEAREST?", or else `otherwise`.
std::string DidYouMean(std::string_view word, std::span<const std::string> candidates,
                       std::string_view otherwise = "");

// Printable form of arbitrary bytes for a terminal or a log. UTF-8 text is kept; control bytes and
// invalid sequences become \xNN; tab and newline become ␉ and ␊. After max_bytes bytes, the text is
// cut and ends with "…".
std::string Printable(std::string_view bytes, size_t max_bytes = 256);
bool IsValidUtf8(std::string_view bytes);

// Sizes: plain bytes, or k M G T (powers of 1000) and Ki Mi Gi Ti (powers of 1024), each with an
// optional B. They are printed in binary units with one decimal: "25.7 GiB".
Result<uint64_t> ParseSize(std::string_view text);
std::string FormatSize(uint64_t bytes);

// Durations: 250ms 10s 5m 2h 7d. The result is in milliseconds. Printed as "0:19.8" or "1:02:03".
Result<int64_t> ParseDurationMs(std::string_view text);
std::string FormatElapsed(int64_t milliseconds);
std::string FormatCount(uint64_t count);                            // 4,312,998,120
std::string Counted(uint64_t count, std::string_view thing);        // "1 task", "1234 tasks"
std::string FormatCounted(uint64_t count, std::string_view thing);  // "1 task", "1,234 tasks"

// `text` as one word of a POSIX shell, quoted if necessary.
std::string ShellWord(std::string_view text);

std::string ToHex(std::string_view bytes);
std::string ToHex64(uint64_t value);  // 16 digits
std::string ToBase64(std::string_view bytes);
// Replaces each %XX by its byte. Any other '%' is kept, and sets `*is_malformed` if that is given.
std::string PercentDecode(std::string_view text, bool* is_malformed = nullptr);

}  // namespace mr
