#include "common/options/toml_reader.h"

#include <toml++/toml.h>

#include <optional>
#include <sstream>

#include "common/base/content.h"
#include "common/base/strings.h"

namespace mr {
namespace {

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
  explicit Offsets(std::string_view text) : text_(text) {
    if (text.starts_with(kUtf8Mark)) lines_.front() = kUtf8Mark.size();  // it is no column
    for (size_t at = text.find('\n'); at != text.npos; at = text.find('\n', at + 1))
      lines_.push_back(at + 1);
  }

  size_t Of(const toml::source_position& position) const {
    const auto is_continuation = [](char c) {
      return (static_cast<unsigned char>(c) & 0xc0) == 0x80;
    };
    if (position.line == 0 || position.line > lines_.size()) return 0;  // unknown
    size_t at = lines_[position.line - 1];
    for (auto column = position.column; column > 1 && at < text_.size(); --column) {
      do ++at;
      while (at < text_.size() && is_continuation(text_[at]));
    }
    return at;
  }

 private:
  std::string_view text_;
  std::vector<size_t> lines_{0};  // where each line begins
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
  const std::string_view nearest = Nearest(key, known);
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(origin, ": unknown key '", key, "'", InTable(table),
                     nearest.empty() ? "" : StrCat(". Did you mean ", nearest, "?")));
}

}  // namespace mr
