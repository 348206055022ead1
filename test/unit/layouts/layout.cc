#include "test/unit/layouts/layout.h"

#include <set>
#include <sstream>
#include <utility>

#include "common/base/strings.h"

namespace mr::test {
namespace {

class LayoutComparison {
 public:
  LayoutComparison(const Layout& before, const Layout& now, Additions additions)
      : before_(before), now_(now), additions_(additions) {}

  void CompareTables(const std::string& old_name, const std::string& name) {
    if (!compared_.emplace(old_name, name).second) return;
    const LayoutTable& old_table = before_.at(old_name);
    const LayoutTable& table = now_.at(name);
    for (const auto& [number, old_field] : old_table) {
      const std::string place = StrCat(name, ".", old_field.name);
      const auto field = table.find(number);
      if (HasMoved(table, number, old_field.name)) {
        changes.push_back(StrCat(place, " is no longer number ", number));
      } else if (field == table.end()) {
        changes.push_back(StrCat(place, " was removed"));
      } else if (!CompareTypes(old_field.type, field->second.type)) {
        changes.push_back(StrCat(place, " was ", Join(old_field.type, " "), ", and is ",
                                 Join(field->second.type, " ")));
      }
    }
    for (const auto& [number, field] : table) {
      if (additions_ == Additions::kForbidden && !old_table.contains(number))
        changes.push_back(StrCat(name, ".", field.name, " was added"));
    }
  }

  std::vector<std::string> changes;

 private:
  static bool HasMoved(const LayoutTable& table, int old_number, const std::string& name) {
    for (const auto& [number, field] : table) {
      if (field.name == name) return number != old_number;
    }
    return false;
  }

  bool CompareTypes(const std::vector<std::string>& old_type,
                    const std::vector<std::string>& type) {
    if (old_type.size() != type.size()) return false;
    for (size_t i = 0; i < type.size(); ++i) {
      if (before_.contains(old_type[i]) && now_.contains(type[i])) {
        CompareTables(old_type[i], type[i]);
      } else if (old_type[i] != type[i]) {
        return false;
      }
    }
    return true;
  }

  const Layout& before_;
  const Layout& now_;
  const Additions additions_;
  std::set<std::pair<std::string, std::string>> compared_;
};

}  // namespace

std::string FormatLayout(const Layout& layout) {
  std::string text;
  for (const auto& [name, table] : layout) {
    if (table.empty()) text += name + "\n";
    for (const auto& [number, field] : table)
      text += StrCat(name, " ", number, " ", field.name, " ", Join(field.type, " "), "\n");
  }
  return text;
}

Layout ParseLayout(const std::string& text) {
  Layout layout;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string name;
    int number = 0;
    words >> name;
    LayoutTable& table = layout[name];
    if (!(words >> number)) continue;
    words >> table[number].name;
    for (std::string word; words >> word;) table[number].type.push_back(word);
  }
  return layout;
}

std::vector<std::string> LayoutChanges(const Layout& before, const Layout& now,
                                       Additions additions) {
  LayoutComparison comparison(before, now, additions);
  comparison.CompareTables(kRootTable, kRootTable);
  return comparison.changes;
}

}  // namespace mr::test
