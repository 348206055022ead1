#include "worker/table/struct_text.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/base/terminal_text.h"

namespace mr::table {
namespace {

// The time to compile a job grows faster than the number of members.
constexpr size_t kPrintedMembersMax = 128;

// Each word has a space on both sides.
constexpr std::string_view kCppKeywords =
    " alignas alignof and and_eq asm auto bitand bitor bool break case catch char char8_t char16_t"
    " char32_t class co_await co_return co_yield compl concept const const_cast consteval constexpr"
    " constinit continue decltype default delete do double dynamic_cast else enum explicit export"
    " extern false float for friend goto if inline int long mutable namespace new noexcept not"
    " not_eq nullptr operator or or_eq private protected public register reinterpret_cast requires"
    " return short signed sizeof static static_assert static_cast struct switch template this"
    " thread_local throw true try typedef typeid typename typeof union unsigned using virtual void"
    " volatile wchar_t while xor xor_eq ";
// The type names of members, and the compiler and C library macros that a column name may match.
constexpr std::string_view kCppTakenNames =
    " int8_t int16_t int32_t int64_t uint8_t uint16_t uint32_t uint64_t errno i386 linux unix"
    " kColumnNames math_errhandling"
    " BIG_ENDIAN BUFSIZ BYTE_ORDER CHAR_MAX CHAR_MIN ECOMM EDOM EINVAL EIO ENOENT EOF EPERM ERANGE"
    " ETIME EUSERS EXIT_FAILURE EXIT_SUCCESS INFINITY INT_MAX INT_MIN LINE_MAX LITTLE_ENDIAN"
    " LONG_MAX LONG_MIN MAX_INPUT M_E M_PI NAME_MAX NAN NDEBUG NULL PATH_MAX RAND_MAX SIZE_MAX"
    " SIZE_WIDTH TIME_UTC TMP_MAX ";
// A job has members of these names, which would hide a struct.
constexpr std::string_view kJobMemberNames =
    " Combine Emit Group Input Key Out Output Reduce Task Value Values View ";

bool HasWord(std::string_view words, std::string_view word) {
  return words.find(StrCat(" ", word, " ")) != std::string_view::npos;
}

bool IsAsciiAlphanumeric(char c) {
  return (c & 0x80) == 0 && std::isalnum(static_cast<unsigned char>(c)) != 0;
}

bool CanNameMember(std::string_view name) {
  if (name.empty() || (name[0] >= '0' && name[0] <= '9') ||
      !std::ranges::all_of(name, [](char c) { return c == '_' || IsAsciiAlphanumeric(c); }))
    return false;
  const bool is_compilers =
      name.size() > 1 && name[0] == '_' && (name[1] == '_' || (name[1] >= 'A' && name[1] <= 'Z'));
  return !is_compilers && !HasWord(kCppKeywords, name) && !HasWord(kCppTakenNames, name) &&
         !name.starts_with("mr_") && !name.starts_with("MR_");
}

// "Unit Price" gives "unit_price", "class" gives "class_", and "2026" gives "column_2026".
std::string MemberNameLike(std::string_view name) {
  std::string member;
  for (const char c : Lowercase(name.substr(0, 60))) {
    if (IsAsciiAlphanumeric(c))
      member += c;
    else if (!member.empty() && member.back() != '_')
      member += '_';
  }
  if (member.ends_with('_')) member.pop_back();
  if (CanNameMember(member)) return member;
  return !member.empty() && CanNameMember(member + "_") ? member + "_" : "column_" + member;
}

// `text` is UTF-8. The literal has nothing that could act on a terminal.
std::string CppStringLiteral(std::string_view text) {
  std::string literal = "\"";
  while (!text.empty()) {
    const Utf8Character character = FirstCharacter(text);
    for (const char c : text.substr(0, character.bytes)) {
      const auto byte = static_cast<unsigned char>(c);
      if (IsUnsafe(character.code)) {
        literal += StrCat("\\", byte >> 6, byte >> 3 & 7, byte & 7);
        continue;
      }
      if (c == '"' || c == '\\') literal += '\\';
      literal += c;
    }
    text.remove_prefix(character.bytes);
  }
  return literal + "\"";
}

// "web_visits", "WEB VISITS" and "webVisits" give "WebVisits".
std::string PascalCaseOf(std::string_view name) {
  std::string text;
  char previous = ' ';
  for (const char c : name.substr(0, 60)) {
    if (IsAsciiAlphanumeric(c)) {
      const bool begins_word = !IsAsciiAlphanumeric(previous);
      const bool follows_capital = previous >= 'A' && previous <= 'Z';
      text += static_cast<char>(begins_word       ? std::toupper(c)
                                : follows_capital ? std::tolower(c)
                                                  : c);
    }
    previous = c;
  }
  return text;
}

// The C++ type for a column without children, or empty if it has none.
std::string ScalarMemberType(const Column& found) {
  if (found.kind == Kind::kDuration) return "int64_t";  // its ticks
  const Column column = Column::Of("", DeclarableFormat(found), false);
  switch (column.kind) {
    case Kind::kBool:
    case Kind::kFloat:
      return TypeText(column);
    case Kind::kInt:
    case Kind::kUint:
      return TypeText(column) + "_t";
    case Kind::kText:
      return "mr::View";
    case Kind::kBinary:
      return "mr::Binary";
    case Kind::kFixed:
      return StrCat("mr::Bytes<", column.width, ">");
    case Kind::kTimestamp:
      return HasTimeZone(column) ? "mr::Timestamp" : "mr::LocalTimestamp";
    case Kind::kDate:
      return "mr::Date";
    case Kind::kDecimal:
      return StrCat("mr::Decimal<", column.precision, ", ", column.scale, ">");
    default:
      return "";
  }
}

class StructPrinter {
 public:
  // Without a table, it gives only the types of members, and "a struct" in place of each struct.
  explicit StructPrinter(const Column* table) : prints_(table != nullptr) {
    if (table != nullptr) TakeNamesOf(*table);
  }

  const std::string& text() const { return text_; }

  // The C++ type for `column`, or empty if it has none. A struct in it is named after `name`.
  std::string Type(const Column& column, const std::string& name) {
    if (column.kind == Kind::kStruct) return prints_ ? Struct(column, name, false) : "a struct";
    if (column.kind == Kind::kList) {
      const std::string item = NullableType(column.children[0], name);
      return item.empty() ? "" : StrCat("std::vector<", item, ">");
    }
    if (column.kind != Kind::kMap) return ScalarMemberType(column);
    const std::vector<Column>& entry = column.children[0].children;
    const std::string key = ScalarMemberType(entry[0]);  // a struct would need an order
    const std::string value = key.empty() ? "" : NullableType(entry[1], name);
    return value.empty() ? "" : StrCat("std::map<", key, ", ", value, ">");
  }

  // Prints a struct, and returns its name. A nested struct without members is left out.
  std::string Struct(const Column& column, const std::string& wanted_name, bool is_row) {
    std::string name = wanted_name;
    for (int i = 2; !taken_.insert(name).second; ++i) name = StrCat(wanted_name, i);
    std::map<std::string_view, int> counts;
    for (const Column& child : column.children) ++counts[child.name];
    std::string body;
    std::vector<std::string> members, literals;
    bool needs_names = false, is_full = false;
    for (const Column& child : column.children) {
      std::string_view fault;
      if (!IsValidUtf8(child.name) || child.name.find('\0') != std::string::npos)
        fault = "its name is not text";
      std::string member = child.name;
      if (!CanNameMember(member)) {
        const std::string like = member = MemberNameLike(child.name);
        for (int i = 2; counts.contains(member) || std::ranges::count(members, member) > 0; ++i)
          member = StrCat(like, i);
      }
      if (counts[child.name] > 1) fault = "another column has the same name";
      const std::string type =
          fault.empty() ? NullableType(child, name + PascalCaseOf(child.name)) : "";
      if (type.empty()) {
        // Printable() leaves no line end in the comment, and its last word is never a backslash.
        body += StrCat("  // '", Printable(child.name, 100), "' (", Printable(TypeText(child), 100),
                       "): ", fault.empty() ? "its type cannot be declared" : fault, "\n");
      } else if (members.size() == kPrintedMembersMax) {
        if (!std::exchange(is_full, true))
          body += "  // Wide structs compile slowly. Keep only the columns that the job needs.\n";
        body += StrCat("  // ", type, " ", member, ";\n");
      } else {
        body += StrCat("  ", type, " ", member, ";\n");
        needs_names |= member != child.name;
        members.push_back(std::move(member));
        literals.push_back(CppStringLiteral(child.name));
      }
    }
    if (members.empty() && !is_row) return "";
    if (!members.empty()) body += ListLines("  MR_COLUMNS(", members, ")");
    if (needs_names) {
      body += "  static constexpr const char* kColumnNames[] = {\n";
      body += ListLines("      ", literals, "};");
    }
    text_ += StrCat("struct ", name, " {\n", body, "};\n");
    return name;
  }

 private:
  std::string NullableType(const Column& column, const std::string& name) {
    const std::string type = Type(column, name);
    const bool is_optional = !type.empty() && (column.nullable || column.kind == Kind::kNull);
    return is_optional ? StrCat("std::optional<", type, ">") : type;
  }

  static std::string ListLines(std::string_view start, const std::vector<std::string>& items,
                               std::string_view end) {
    DCHECK(!items.empty());
    std::string lines, line = StrCat(start, items[0]);
    for (size_t i = 1; i < items.size(); ++i) {
      if (line.size() + items[i].size() + 2 + end.size() <= 100)
        line += ", ";
      else
        lines += std::exchange(line, std::string(start.size(), ' ')) + ",\n";
      line += items[i];
    }
    return StrCat(lines, line, end, "\n");
  }

  // A struct may not have the name of a member.
  void TakeNamesOf(const Column& column) {
    for (const Column& child : column.children) {
      taken_.insert(child.name);
      TakeNamesOf(child);
    }
  }

  bool prints_;
  std::set<std::string> taken_;
  std::string text_;
};

}  // namespace

std::string StructText(const Column& table, std::string_view name) {
  std::string row = PascalCaseOf(name);
  if (row.empty() || (row[0] >= '0' && row[0] <= '9')) row.insert(0, "Row");
  if (HasWord(kJobMemberNames, row)) row += "Row";
  StructPrinter printer(&table);
  printer.Struct(table, row, true);
  return printer.text();
}

std::string MemberTypeText(const Column& column) { return StructPrinter(nullptr).Type(column, ""); }

}  // namespace mr::table
