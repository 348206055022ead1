// The layout of a format as data, so that it can be stored and compared with a later one.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace mr::test {

struct LayoutField {
  std::string name;
  // Words in prefix order: "list", "map", "text", "u32", the name of a table, or bytes in hex.
  std::vector<std::string> type;
};
// The fields of a struct by position, the kinds of a variant by tag, or the values of an enum.
using LayoutTable = std::map<int, LayoutField>;
// By name. Comparisons begin at the table kRootTable.
using Layout = std::map<std::string, LayoutTable>;
inline constexpr char kRootTable[] = "root";

// One line for each field: table, number, name, type.
std::string FormatLayout(const Layout& layout);
Layout ParseLayout(const std::string& text);

enum class Additions { kForbidden, kAllowed };
// One sentence for each difference that changes the bytes or their meaning. Renaming a table or a
// field is none; a name that has moved to another number is one.
std::vector<std::string> LayoutChanges(const Layout& before, const Layout& now,
                                       Additions additions);

}  // namespace mr::test
