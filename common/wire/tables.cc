#include "common/wire/tables.h"

#include <algorithm>
#include <cctype>

#include "common/base/content.h"

namespace mr::wire {
namespace {

// "x.csv" for x.csv.gz and for x.csv.gz.1.
std::string_view WithoutCompressionSuffix(std::string_view path) {
  if (ExpectedContent(path).kind == ContentKind::kPlain) return path;
  for (bool is_rotation = true; is_rotation;) {
    const size_t dot = path.rfind('.');
    is_rotation = dot != path.npos && path.find_first_not_of("0123456789", dot + 1) == path.npos;
    path = path.substr(0, dot);
  }
  return path;
}

// The entry of `suffixes` with which `path` ends, in any case; empty if there is none.
std::string_view MatchSuffix(std::string_view path, const auto& suffixes) {
  for (const std::string_view suffix : suffixes) {
    const auto lower = [](unsigned char c) { return static_cast<char>(std::tolower(c)); };
    if (path.size() >= suffix.size() &&
        std::ranges::equal(path.substr(path.size() - suffix.size()), suffix, {}, lower))
      return suffix;
  }
  return {};
}

}  // namespace

std::string_view CsvSuffixOf(std::string_view path) {
  return MatchSuffix(WithoutCompressionSuffix(path), TraitsOf(FileFormat::kCsv).suffixes);
}

std::optional<FileFormat> FormatByName(std::string_view path) {
  path = WithoutCompressionSuffix(path);
  for (const TableFormat& row : kTableFormats) {
    if (!MatchSuffix(path, row.suffixes).empty() || !MatchSuffix(path, row.weak_suffixes).empty())
      return row.format;
  }
  return std::nullopt;
}

std::optional<FileFormat> StreamFormatOf(std::string_view head) {
  for (const TableFormat& row : kTableFormats) {
    if (IsStream(row.format) && head.starts_with(row.magic)) return row.format;
  }
  return std::nullopt;
}

}  // namespace mr::wire
