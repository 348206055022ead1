// Markdown for the pages of docs/reference.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/strings.h"

namespace mr {

// In a table, `|` ends a cell even between backticks.
inline std::string Code(std::string_view text) {
  std::string out;
  for (const char c : text) out += c == '|' ? std::string("\\|") : std::string(1, c);
  return out.empty() ? out : StrCat("`", out, "`");
}

inline std::string Codes(const std::vector<std::string>& texts) {
  return Code(Join(texts, "`, `"));
}

inline std::string Plain(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '|' || c == '<' || c == '*') out += '\\';
    out += c;
  }
  return out;
}

inline std::string Row(const std::vector<std::string>& cells) {
  std::string line = "|";
  for (const std::string& cell : cells) line += cell.empty() ? " |" : StrCat(" ", cell, " |");
  return line + "\n";
}

// The first two lines of a table.
inline std::string Head(const std::vector<std::string>& titles) {
  std::string line = "\n" + Row(titles) + "|";
  for (size_t i = 0; i < titles.size(); ++i) line += "---|";
  return line + "\n";
}

}  // namespace mr
