// The one dialect of JSON that Millrace prints: mrsubmit --json, the web API, receipts. Names and
// units are listed in docs/reference/json.md.
//
// Sizes are in bytes (`…_bytes`), durations in seconds (`…_s`), points in time in UTC (`…_at`). Ids
// and checksums are strings. `id` is the id of the object itself; `job`, `task`, `attempt` and
// `worker` refer to others. Fields are only ever added.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace mr {

using Json = nlohmann::ordered_json;

inline constexpr int kJsonVersion = 2;

// One line of text, or several if `indent` is given; no line end follows. Replaces bytes that are
// not UTF-8.
std::string DumpJson(const Json& value, int indent = -1);

// Throws Json::parse_error if `text` is not JSON. Unlike Json::parse, it is compiled only once.
Json ParseJsonOrThrow(std::string_view text);
// The same, but returns a value for which is_discarded() is true.
Json ParseJson(std::string_view text);

// {"v":2,"type":TYPE}: the start of every object that mrsubmit prints as a line of its own.
Json JsonLine(std::string_view type);

// "2026-11-02T08:30:00.000Z"; null for 0.
Json JsonTime(int64_t unix_ms);
Json JsonSeconds(int64_t ms);  // 1.5
// A checksum or another number of 64 bits, as 16 hexadecimal digits: many parsers round numbers.
Json JsonBits(uint64_t value);
// Bytes from a user's data. A string if they are UTF-8, otherwise {"b64":…,"text":…}, where the
// text has escapes. If they are the start of `whole_bytes` bytes, they may end in the middle of a
// character.
Json JsonData(std::string_view bytes, uint64_t whole_bytes);

}  // namespace mr
