#include "common/wire/tables.h"

#include <algorithm>
#include <cctype>

#include "common/base/content.h"
#include "common/base/strings.h"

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

}  // namespace

std::string_view CsvSuffixOf(std::string_view path) {
  path = WithoutCompressionSuffix(path);
  for (const std::string_view suffix : {".csv", ".tsv"}) {
    const auto lower = [](unsigned char c) { return static_cast<char>(std::tolower(c)); };
    if (path.size() >= suffix.size() &&
        std::ranges::equal(path.substr(path.size() - suffix.size()), suffix, {}, lower))
      return suffix;
  }
  return {};
}

bool IsNamedJson(std::string_view path) {
  const std::string name = Lowercase(WithoutCompressionSuffix(path));
  return name.ends_with(".jsonl") || name.ends_with(".json") || name.ends_with(".ndjson");
}

bool IsNamedWarc(std::string_view path) {
  const std::string name = Lowercase(WithoutCompressionSuffix(path));
  return name.ends_with(".warc") || name.ends_with(".wet") || name.ends_with(".wat");
}

}  // namespace mr::wire
