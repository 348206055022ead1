// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Names the counters in the results of tests as the engine does.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace mr::test::detail {

using CounterCells = std::map<std::pair<std::string, std::string>, std::int64_t>;  // group, name

// A counter is called GROUP.NAME, or NAME in the group "user". If counters of two groups would get
// the same name, a group that contains dots is put in brackets.
inline std::map<std::string, std::int64_t> NameCounters(const CounterCells& cells) {
  const auto has_group = [](const std::string& group) { return !group.empty() && group != "user"; };
  const auto without_digit = [](const std::string& group, const std::string& name) {
    return group + "." + name.substr(0, name.find("~real~"));
  };
  std::map<std::string, std::set<std::string_view>> groups;  // by full name
  for (const auto& [cell, value] : cells) {
    if (has_group(cell.first)) groups[without_digit(cell.first, cell.second)].insert(cell.first);
  }
  std::map<std::string, std::int64_t> named;
  for (const auto& [cell, value] : cells) {
    const auto& [group, name] = cell;
    if (!has_group(group))
      named[name] += value;
    else if (group.find('.') != std::string::npos && groups[without_digit(group, name)].size() > 1)
      named["[" + group + "]." + name] += value;
    else
      named[group + "." + name] += value;
  }
  return named;
}

}  // namespace mr::test::detail
