#include "common/web/api/query.h"

#include <algorithm>
#include <vector>

#include "common/base/clock.h"
#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/options/option.h"

namespace mr::api {
namespace {

template <class Words>
std::string Joined(const Words& words, std::string_view separator) {
  return Join(std::vector<std::string>(words.begin(), words.end()), separator);
}

tl::unexpected<Error> Wrong(const std::string& name, const std::string& why) {
  return Fail(ErrorCode::kInvalidArgument, StrCat(name, ": ", why));
}

// Tells whether a cursor is whole and belongs to the list.
std::string SumOf(const Cursor& cursor) {
  const std::string text = StrCat(cursor.list, "\n", cursor.key, "\n", cursor.id);
  return JsonBits(Hash64(text)).get<std::string>();
}

}  // namespace

Status CheckNames(const Query& query, std::initializer_list<std::string_view> known) {
  for (const auto& [name, value] : query) {
    if (std::find(known.begin(), known.end(), name) != known.end()) continue;
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("unknown parameter '", Printable(name, 40), "'; ",
                       known.size() == 0 ? std::string("there are none here")
                                         : StrCat("known are ", Joined(known, ", "))));
  }
  return {};
}

std::string TextIn(const Query& query, const std::string& name) {
  const auto found = query.find(name);
  return found == query.end() ? std::string() : found->second;
}

Result<uint64_t> NumberIn(const Query& query, const std::string& name, uint64_t otherwise,
                          uint64_t min, uint64_t max) {
  const std::string text = TextIn(query, name);
  if (text.empty()) return otherwise;
  const Result<uint64_t> number = ParseNumber({Unit::kCount, min, max}, text);
  return number ? number : Wrong(name, number.error().text);
}

Result<std::string> WordIn(const Query& query, const std::string& name,
                           std::span<const std::string_view> words) {
  const std::string text = TextIn(query, name);
  if (text.empty()) return text;
  const Status known = CheckChoice(Joined(words, "|"), text);
  return known ? Result<std::string>(text) : Wrong(name, known.error().text);
}

Result<int64_t> TimeIn(const Query& query, const std::string& name, int64_t otherwise) {
  const std::string text = TextIn(query, name);
  if (text.empty()) return otherwise;
  if (const std::optional<int64_t> time = ParseUtc(text)) return *time;
  return Wrong(name, StrCat("'", text, "' is not a time such as 2025-11-23T09:14:10Z"));
}

std::string EncodeCursor(const Cursor& cursor) {
  return StrCat(SumOf(cursor), "-", cursor.key, "-", cursor.id);
}

Result<Cursor> DecodeCursor(const std::string& text, const std::string& list) {
  const std::vector<std::string_view> parts = Split(std::string_view(text), '-');
  if (parts.size() == 3) {
    const Cursor cursor{list, std::string(parts[1]), std::string(parts[2])};
    if (SumOf(cursor) == parts[0]) return cursor;
  }
  return Wrong("cursor",
               "it belongs to a list with other parameters, or is damaged; leave it out "
               "to begin with the first page");
}

std::string ListOf(const std::string& name, const Query& query) {
  std::string list = name;
  for (const auto& [parameter, value] : query) {
    if (parameter != "cursor" && parameter != "limit" && !value.empty())
      list += StrCat(" ", parameter, "=", value);
  }
  return list;
}

}  // namespace mr::api
