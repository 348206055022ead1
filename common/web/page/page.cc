#include "common/web/page/page.h"

#include <algorithm>
#include <array>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/web/page/sources.h"
#include "common/wire/engine_counters.h"

namespace mr::page {
namespace {

constexpr std::string_view kStyleElement = "<link rel=\"stylesheet\" href=\"/app.css\">";
constexpr std::string_view kIconElement =
    "<link rel=\"icon\" href=\"/favicon.svg\" type=\"image/svg+xml\">";
constexpr std::string_view kScriptElement = "<script src=\"/app.js\"></script>";

// What a browser allows a report to do. It has no server, so it cannot get this as a header.
constexpr std::string_view kReportPolicy =
    "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; "
    "style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:\">";

std::string_view TextOf(std::string_view name) {
  const std::span<const EmbeddedFile> all = Sources();
  const auto found = std::ranges::find(all, name, &EmbeddedFile::path);
  return found == all.end() ? std::string_view() : found->text;
}

std::string Joined(std::string_view extension) {
  std::string text;
  for (const EmbeddedFile& source : Sources())
    if (source.path.ends_with(extension)) text += source.text;
  return text;
}

// The engine's counters with their meanings, as a script for counters.js.
std::string CounterMeanings() {
  std::string text = "'use strict';\nconst kCounterMeanings = {\n";
  for (const wire::EngineCounter& counter : wire::kEngineCounters) {
    text += StrCat("  '", counter.name, "': '");
    for (const char c : counter.meaning) {
      if (c == '\'' || c == '\\' || c == '/') text += '\\';  // "</" could end a report's script
      text += c;
    }
    text += "',\n";
  }
  return text + "};\n";
}

const std::string& Script() {
  static const std::string joined = CounterMeanings() + Joined(".js");
  return joined;
}

const std::string& Style() {
  static const std::string joined = Joined(".css");
  return joined;
}

void Replace(std::string& text, std::string_view old, const std::string& with) {
  if (const size_t at = text.find(old); at != std::string::npos) text.replace(at, old.size(), with);
}

// JSON that can stand in a script element: it contains nothing that ends the element or begins a
// comment. In JSON, "<" occurs only within strings, where it can be written as an escape.
std::string Inline(std::string_view json) {
  std::string text;
  text.reserve(json.size());
  for (size_t i = 0; i < json.size(); ++i) {
    const char next = i + 1 < json.size() ? json[i + 1] : '\0';
    if (json[i] == '<' && (next == '/' || next == '!'))
      text += "\\u003c";
    else
      text += json[i];
  }
  return text;
}

}  // namespace

std::span<const File> Files() {
  static const std::array<std::string_view, 4> texts = {TextOf("index.html"), Script(), Style(),
                                                        TextOf("favicon.svg")};
  static const std::array<std::string, 4> etags = [] {
    std::array<std::string, 4> tags;
    for (size_t i = 0; i < tags.size(); ++i)
      tags[i] = StrCat("\"", Sha256Hex(texts[i]).substr(0, 16), "\"");
    return tags;
  }();
  static const std::array<File, 4> files = {{
      {"/", "text/html; charset=utf-8", texts[0], etags[0]},
      {"/app.js", "text/javascript; charset=utf-8", texts[1], etags[1]},
      {"/app.css", "text/css; charset=utf-8", texts[2], etags[2]},
      {"/favicon.svg", "image/svg+xml", texts[3], etags[3]},
  }};
  return files;
}

std::string Report(std::string_view saved) {
  std::string html(TextOf("index.html"));
  // From the end to the beginning, so that no search runs through what was inserted.
  Replace(html, kScriptElement,
          StrCat("<script type=\"application/json\" id=\"saved\">", Inline(saved),
                 "</script>\n<script>\n", Script(), "</script>"));
  Replace(html, kStyleElement, StrCat("<style>\n", Style(), "</style>"));
  Replace(html, kIconElement, StrCat(kReportPolicy, "\n<link rel=\"icon\" href=\"data:,\">"));
  return html;
}

}  // namespace mr::page
