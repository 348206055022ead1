#include "worker/table/text/result_json.h"

#include <charconv>
#include <cmath>
#include <cstdlib>
#include <set>

#include "worker/table/text/field_kinds.h"
#include "worker/table/text/text_values.h"
#include "worker/table/utf8_repair.h"

namespace mr::table {
namespace {

constexpr int kResultDepthMax = 1000;  // Python's json module stops just below this depth

// JsonDocument would replace these escapes with U+FFFD.
void UnescapeLoneSurrogates(std::string& json) {
  const auto unit_at = [&json](size_t at) {
    const std::string_view rest = std::string_view(json).substr(at);
    const bool is_unit = rest.starts_with('\\') && mr::detail::JsonEscapeSize(rest) == 6;
    return is_unit ? mr::detail::JsonCodeUnit(rest.data()) : 0;
  };
  char* out = json.data();
  for (size_t at = 0, size = 0; at < json.size(); at += size) {
    const uint32_t unit = unit_at(at);
    const bool is_pair = (unit & 0xfc00) == 0xd800 && (unit_at(at + 6) & 0xfc00) == 0xdc00;
    const bool is_lone = !is_pair && (unit & 0xf800) == 0xd800;
    size = is_pair ? 12 : is_lone ? 6 : json[at] == '\\' ? 2 : 1;
    if (is_lone) {
      out = mr::detail::PutUtf8(unit, out);
    } else {
      for (const char c : std::string_view(json).substr(at, size)) *out++ = c;
    }
  }
  json.resize(out - json.data());
}

bool HasControlInString(std::string_view json) {
  bool is_inside = false;
  for (size_t at = 0; at < json.size(); at += json[at] == '\\' ? 2 : 1) {
    if (json[at] == '"') is_inside = !is_inside;
    if (is_inside && static_cast<unsigned char>(json[at]) < ' ') return true;
  }
  return false;
}

void PrintPythonString(std::string_view text, std::string& out) {
  out += '"';
  for (const char c : text) {
    if (const size_t at = std::string_view("\"\\\b\f\n\r\t").find(c); at != text.npos) {
      out += {'\\', "\"\\bfnrt"[at]};
    } else if (static_cast<unsigned char>(c) < ' ') {
      out.append(c < 16 ? "\\u000" : "\\u001").push_back("0123456789abcdef"[c % 16]);
    } else {
      out += c;
    }
  }
  out += '"';
}

std::string PythonFloatText(double value) {
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  const bool is_fixed = value == 0 || (std::abs(value) >= 1e-4 && std::abs(value) < 1e16);
  const auto format = is_fixed ? std::chars_format::fixed : std::chars_format::scientific;
  char digits[32];
  const std::string text(digits, std::to_chars(digits, std::end(digits), value, format).ptr);
  return IsJsonInteger(text) ? text + ".0" : text;
}

}  // namespace

bool IsJsonInteger(std::string_view raw) {
  return std::ranges::all_of(raw, [](char c) { return c == '-' || (c >= '0' && c <= '9'); });
}

double DoubleOfJson(std::string_view raw) {
  double value = 0;
  if (raw == "-0" || ReadDoubleText(raw, value)) return value;  // integers have no negative zero
  return std::strtod(std::string(raw).c_str(), nullptr);
}

bool ResultJson::ParseObject(std::string_view text) {
  if (!IsValidUtf8(text) || text.find("\\ud") != text.npos || text.find("\\uD") != text.npos) {
    repaired_.clear();
    AppendRepairedUtf8(text, repaired_);
    UnescapeLoneSurrogates(repaired_);
    text = repaired_;
  }
  try {
    Parse(text);
    return Validate(root(), 0);
  } catch (const mr::BadRecord&) {
    return false;
  }
}

bool ResultJson::ParseField(std::string_view field) {
  wrapped_.assign("{\"\":").append(field).push_back('}');
  return IsValidUtf8(field) && ParseObject(wrapped_) && root().count == 1 &&
         (*this)[0].raw[0] != '"' && !HasControlInString(field);
}

bool ResultJson::Validate(Children values, int depth) {
  for (size_t i = values.first; i < values.first + values.count; ++i) {
    const std::string_view raw = (*this)[i].raw;
    if (raw[0] == '{' || raw[0] == '[') {
      if (depth == kResultDepthMax || !Validate(ChildrenOf(i), depth + 1)) return false;
    } else if (const std::optional<NumberText> number = NumberText::Of(raw)) {
      // JsonDocument accepts "007" and "1.".
      if (number->whole.size() > 1 && number->whole[0] == '0') return false;
      if (number->has_point && number->fraction.empty()) return false;
      const bool needs_point = !number->has_point && !number->exponent.empty();
      if (rounded_.empty() &&
          IsTooPrecise(needs_point ? StrCat(number->whole, ".0e", number->exponent) : raw))
        rounded_ = raw;
    }
  }
  return true;
}

void ResultJson::Print(size_t entry, std::string& out) {
  const std::string_view raw = (*this)[entry].raw;
  if (raw[0] == '"') {
    PrintPythonString(Text(entry), out);
  } else if (raw[0] == '{' || raw[0] == '[') {
    const bool is_object = raw[0] == '{';
    Children items = ChildrenOf(entry);
    std::set<std::string_view> names;
    out += raw.front();
    for (size_t i = items.first; i < items.first + items.count; ++i) {
      const std::string_view name = (*this)[i].name;
      if (is_object && !names.insert(name).second) continue;
      if (i != items.first) out += ", ";
      if (is_object) {
        PrintPythonString(name, out);
        out += ": ";
      }
      Print(is_object ? Find(items, name) : i, out);
    }
    out += raw.back();
  } else if (!IsJsonInteger(raw) && NumberText::Of(raw)) {
    out += PythonFloatText(DoubleOfJson(raw));
  } else {
    out += raw == "-0" ? "0" : raw;
  }
}

}  // namespace mr::table
