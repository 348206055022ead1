// How the corpus tools write names, numbers and places.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "unicode.hpp"

namespace corpus {

// Escapes a name, so that it is valid UTF-8 on one line and different names stay different: a
// backslash, a control character and a byte that is not UTF-8 become \xHH.
inline std::string Escaped(std::string_view name) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  while (!name.empty()) {
    const auto first = static_cast<unsigned char>(name.front());
    const std::size_t bytes = DecodeUtf8(name.data(), name.data() + name.size()).bytes;
    if (bytes == 1 && (first < ' ' || first == '\\' || first >= 0x7f)) {
      text += {'\\', 'x', kDigits[first >> 4], kDigits[first & 15]};
    } else {
      text += name.substr(0, bytes);
    }
    name.remove_prefix(bytes);
  }
  return text;
}

// "88,214"
inline std::string WithCommas(std::uint64_t number) {
  std::string text = std::to_string(number);
  for (std::size_t at = text.size(); at > 3; at -= 3) text.insert(at - 3, 1, ',');
  return text;
}

// With leading zeros, so that the texts sort like the numbers.
inline std::string Sortable(std::uint64_t number) {
  const std::string digits = std::to_string(number);
  return std::string(20 - digits.size(), '0') + digits;
}

// "41.8 %". The result is 0.0 % or 100.0 % only if that is exact.
inline std::string Percent(std::uint64_t part, std::uint64_t whole) {
  std::uint64_t tenths = whole == 0 ? 0 : (2000 * part + whole) / (2 * whole);
  if (part > 0 && tenths == 0) return "under 0.1 %";
  if (part < whole && tenths == 1000) tenths = 999;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " %";
}

// "/crawl/0.jsonl, byte 88,214 (id a17)". As in the engine's messages, rows count from 1. If
// the name does not tell the format, the place is a position, as in the list of removals.
inline std::string PlaceText(std::string_view file, std::uint64_t position,
                             std::optional<std::string_view> id) {
  constexpr std::size_t kIdBytesMax = 200;
  std::string text(file);
  std::string_view name = file;
  for (const std::string_view codec : {".gz", ".zst", ".bz2", ".xz", ".lz4"}) {
    if (name.ends_with(codec)) name.remove_suffix(codec.size());
  }
  const auto has = [name](std::string_view suffix) { return name.ends_with(suffix); };
  const bool counts_rows = has(".parquet") || has(".warc") || has(".wet");
  const bool counts_bytes = has(".jsonl") || has(".json") || has(".csv") || has(".tsv");
  text += counts_rows ? ", row " : counts_bytes ? ", byte " : ", position ";
  text += WithCommas(counts_rows ? position + 1 : position);
  if (id) text.append(" (id ").append(Escaped(id->substr(0, kIdBytesMax))).append(")");
  return text;
}

// Quotes `text` as one word for a shell.
inline std::string ShellWord(std::string_view text) {
  if (text.find_first_of(" !\"#$&'()*;<>?[\\]^`{|}~") == text.npos) return std::string(text);
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string_view("'\\''") : std::string_view(&c, 1);
  return word + "'";
}

}  // namespace corpus
