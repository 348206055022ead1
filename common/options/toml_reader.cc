#include "common/options/toml_reader.h"

#include <toml++/toml.h>

#include <algorithm>
#include <optional>
#include <sstream>

#include "common/base/content.h"
#include "common/base/strings.h"

namespace mr {
namespace {

// toml++ recurses for each part of a dotted key, but limits only the depth of values.
constexpr size_t kTomlLevelsMax = 100;

// Returns the offset of the last byte of the string that begins at `begin`.
size_t EndOfTomlString(std::string_view text, size_t begin) {
  const char quote = text[begin];
  const std::string triple(3, quote);
  const bool is_multiline = text.substr(begin).starts_with(triple);
  for (size_t at = begin + (is_multiline ? triple.size() : 1); at < text.size(); ++at) {
    if (quote == '"' && text[at] == '\\') {
      ++at;
    } else if (!is_multiline && text[at] == quote) {
      return at;
    } else if (is_multiline && text.substr(at).starts_with(triple)) {
      // Up to two more quotes before the closing three belong to the text.
      return std::min(text.find_first_not_of(quote, at), text.size()) - 1;
    }
  }
  return text.size();
}

// Returns the first line in which the dots of keys and the open brackets make more than
// kTomlLevelsMax levels. It need not understand what follows a mistake: the parser stops there.
std::optional<size_t> FindTooDeepLine(std::string_view text) {
  std::vector<size_t> open{0};  // the level inside each open bracket, after that of the file
  size_t level = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"' || c == '\'') {
      at = EndOfTomlString(text, at);
    } else if (c == '#') {
      at = std::min(text.find('\n', at), text.size()) - 1;
    } else if (c == '.') {
      ++level;
    } else if (c == '[' || c == '{') {
      open.push_back(++level);
    } else if (c == ']' || c == '}') {
      if (open.size() > 1) open.pop_back();
      level = open.back();
    } else if (c == ',' || c == '\n') {
      level = open.back();
    }
    if (level > kTomlLevelsMax) return 1 + std::ranges::count(text.substr(0, at), '\n');
  }
  return std::nullopt;
}

std::optional<std::string> ScalarText(const toml::node& value) {
  if (const auto* text = value.as_string()) return text->get();
  if (const auto* number = value.as_integer()) return StrCat(number->get());
  if (const auto* flag = value.as_boolean()) return std::string(flag->get() ? "true" : "false");
  if (const auto* real = value.as_floating_point()) {
    // The fewest digits that read back as the same number; 17 are always enough.
    for (int digits = 15;; ++digits) {
      std::ostringstream out;
      out.precision(digits);
      out << real->get();
      if (digits == 17 || ParseAs<double>(out.str()) == real->get()) return out.str();
    }
  }
  return std::nullopt;
}

// Converts the parser's positions to offsets in bytes. A column counts characters.
class Offsets {
 public:
  explicit Offsets(std::string_view text) {
    // The byte order mark is no column.
    for (size_t at = text.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0; at < text.size(); ++at) {
      const bool is_continuation = (static_cast<unsigned char>(text[at]) & 0xc0) == 0x80;
      if (!is_continuation) characters_.push_back(at);
      if (text[at] == '\n') lines_.push_back(characters_.size());
    }
    characters_.push_back(text.size());
  }

  size_t Of(const toml::source_position& position) const {
    if (!position || position.line > lines_.size()) return 0;  // unknown
    const size_t character = lines_[position.line - 1] + position.column - 1;
    return characters_[std::min(character, characters_.size() - 1)];
  }

 private:
  std::vector<size_t> characters_;  // where each one begins, and then the end of the text
  std::vector<size_t> lines_{0};    // the first character of each
};

TomlNode NodeOf(const toml::node& value, const std::string& path, const Offsets& offsets) {
  TomlNode node;
  node.origin = StrCat(path, ":", value.source().begin.line);
  node.value_begin = offsets.Of(value.source().begin);
  node.value_end = offsets.Of(value.source().end);
  if (const toml::table* table = value.as_table()) {
    node.kind = TomlNode::Kind::kTable;
    for (const auto& [key, child] : *table) {
      TomlNode entry = NodeOf(child, path, offsets);
      entry.key_begin = offsets.Of(key.source().begin);
      node.table.emplace(std::string(key.str()), std::move(entry));
    }
  } else if (const toml::array* list = value.as_array()) {
    for (const toml::node& item : *list) {
      std::optional<std::string> text = ScalarText(item);
      if (!text) return node;
      node.values.push_back(std::move(*text));
    }
    node.kind = TomlNode::Kind::kList;
  } else if (std::optional<std::string> text = ScalarText(value)) {
    node.kind = TomlNode::Kind::kScalar;
    node.values.push_back(std::move(*text));
  }
  return node;
}

// What an editor has done to the file, if that explains the parser's error in this line.
std::string EditorsFault(std::string_view text, size_t line_number) {
  const Content content = JudgeContent(text.substr(0, kContentHeadBytes));
  if (content.kind == ContentKind::kOther)
    return StrCat(". The file looks like ", content.name, ", and TOML is UTF-8. ", content.remedy);
  if (FindTextFlaw(text, "\n") == TextFlaw::kOnlyCr)
    return ". The file has CR as line end; save it with LF or CR LF";
  const std::vector<std::string_view> lines = Split(text, '\n');
  if (line_number == 0 || line_number > lines.size()) return "";
  const std::string_view line = lines[line_number - 1];
  if (!IsValidUtf8(line)) return ". Save the file as UTF-8";
  for (const std::string_view quote : {"“", "”", "„", "‘", "’"}) {
    if (line.find(quote) != std::string_view::npos)
      return StrCat(". The line has the typographic quote ", quote, "; TOML needs \" or '");
  }
  return "";
}

std::string InTable(std::string_view table) {
  return table.empty() ? "" : StrCat(" in [", table, "]");
}

}  // namespace

Result<TomlTable> ParseToml(std::string_view text, const std::string& path) {
  if (const std::optional<size_t> line = FindTooDeepLine(text)) {
    return Fail(
        ErrorCode::kInvalidArgument,
        StrCat(path, ":", *line, ": keys, tables and lists are nested more than ", kTomlLevelsMax,
               " levels deep. Each dot in a key adds a level; put a name "
               "with dots in quotes",
               EditorsFault(text, *line)));
  }
  try {
    return NodeOf(toml::parse(text, path), path, Offsets(text)).table;
  } catch (const toml::parse_error& error) {
    return Fail(ErrorCode::kInvalidArgument, StrCat(path, ":", error.source().begin.line, ": ",
                                                    std::string_view(error.description()),
                                                    EditorsFault(text, error.source().begin.line)));
  }
}

Result<std::vector<std::string>> ValuesOf(const TomlNode& node, std::string_view key,
                                          std::string_view table) {
  if (node.kind == TomlNode::Kind::kScalar || node.kind == TomlNode::Kind::kList)
    return node.values;
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(node.origin, ": '", key, "'", InTable(table),
                     " must be text, a number, true, false or a list of them"));
}

tl::unexpected<Error> UnknownKey(std::string_view origin, std::string_view key,
                                 std::string_view table, const std::vector<std::string>& known) {
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(origin, ": unknown key '", key, "'", InTable(table), DidYouMean(key, known)));
}

}  // namespace mr
