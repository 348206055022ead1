#include "common/json/json.h"

#include <cstdio>

#include "common/base/clock.h"
#include "common/base/strings.h"
#include "common/base/terminal_text.h"

namespace mr {

std::string DumpJson(const Json& value, int indent) {
  return WithSafeStrings(value.dump(indent, ' ', false, Json::error_handler_t::replace));
}

Json ParseJsonOrThrow(std::string_view text) { return Json::parse(text); }

Json ParseJson(std::string_view text) {
  return Json::parse(text, nullptr, /*allow_exceptions=*/false);
}

Json JsonLine(std::string_view type) { return {{"v", kJsonVersion}, {"type", type}}; }

Json JsonTime(int64_t unix_ms) { return unix_ms == 0 ? Json() : Json(FormatUtc(unix_ms)); }

Json JsonSeconds(int64_t ms) { return static_cast<double>(ms) / 1000; }

Json JsonBits(uint64_t value) { return ToHex64(value); }

Json JsonData(std::string_view bytes, uint64_t whole_bytes) {
  std::string_view text = bytes;
  for (int cut = 0; bytes.size() < whole_bytes && cut < 3 && !IsValidUtf8(text); ++cut)
    text.remove_suffix(1);
  if (IsValidUtf8(text)) return text;
  return {{"b64", ToBase64(bytes)}, {"text", Printable(bytes, bytes.size())}};
}

}  // namespace mr
