// The parameters of a request to the API, for example ?state=running&limit=10. Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace mr::api {

using Query = std::map<std::string, std::string>;  // decoded; an empty value counts as missing

// Errors: kInvalidArgument if there is a parameter that is not in `known`; the message lists those.
Status CheckNames(const Query& query, std::initializer_list<std::string_view> known);
// `otherwise` if the parameter is missing. Errors: kInvalidArgument if it is not a number in
// [min, max].
Result<uint64_t> NumberIn(const Query& query, const std::string& name, uint64_t otherwise,
                          uint64_t min, uint64_t max);
// Empty if the parameter is missing. Errors: kInvalidArgument if it is none of `words`.
Result<std::string> WordIn(const Query& query, const std::string& name,
                           std::span<const std::string_view> words);
// Any text; empty if the parameter is missing.
std::string TextIn(const Query& query, const std::string& name);

// A time such as 2025-11-23T09:14:10Z, in milliseconds. `otherwise` if the parameter is missing.
// Errors: kInvalidArgument for any other text.
Result<int64_t> TimeIn(const Query& query, const std::string& name, int64_t otherwise);

// Where the next page of a list begins. It holds the sort key and the id of the last item instead
// of a position, so that pages stay right while items change.
struct Cursor {
  std::string list;  // the parameters for which it is valid
  std::string key;   // this and the id: letters, digits and dots
  std::string id;
};
std::string EncodeCursor(const Cursor& cursor);  // safe in a URL
// Errors: kInvalidArgument if it is damaged, or was given for other parameters than `list`.
Result<Cursor> DecodeCursor(const std::string& text, const std::string& list);
// `name` and all parameters but `cursor` and `limit`, which may differ from page to page.
std::string ListOf(const std::string& name, const Query& query);

}  // namespace mr::api
