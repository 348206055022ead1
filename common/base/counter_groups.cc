#include "common/base/counter_groups.h"

#include <algorithm>
#include <set>

#include "common/base/strings.h"

namespace mr {
namespace {

constexpr std::string_view kEnginePrefix = "mr.";
constexpr std::string_view kGroupMark = "mr.group.";

// The name of the counter of doubles if `name` is one of its digits, or else `name`.
std::string_view WithoutDigit(std::string_view name) { return name.substr(0, name.find("~real~")); }

// Subtracts `part` from the counter `full_name`, and removes the counter if it becomes zero.
void SubtractFromCounter(std::string_view full_name, int64_t part, StoredCounters& sums) {
  const auto sum = sums.try_emplace(std::string(full_name), 0).first;
  // Counters wrap around when they are added.
  sum->second =
      static_cast<int64_t>(static_cast<uint64_t>(sum->second) - static_cast<uint64_t>(part));
  if (sum->second == 0) sums.erase(sum);
}

// Adds to a counter. If `name` is a digit of a real counter, also creates that counter if needed.
void AddToCounter(std::string_view name, int64_t value, StoredCounters& counters) {
  int64_t& sum = counters[std::string(name)];
  sum = static_cast<int64_t>(static_cast<uint64_t>(sum) + static_cast<uint64_t>(value));
  counters.try_emplace(std::string(WithoutDigit(name)), 0);
}

}  // namespace

std::optional<std::string> MarkOfCounter(std::string_view full_name, size_t group_bytes) {
  if (std::ranges::count(full_name, '.') == (group_bytes > 0 ? 1 : 0)) return std::nullopt;
  return StrCat(kGroupMark, group_bytes, ".", full_name);
}

std::optional<CounterMark> ParseCounterMark(std::string_view stored_name) {
  if (!stored_name.starts_with(kGroupMark)) return std::nullopt;
  const std::string_view rest = stored_name.substr(kGroupMark.size());
  const size_t dot = rest.find('.');
  const std::optional<size_t> group_bytes = ParseAs<size_t>(rest.substr(0, dot));
  const std::string_view full_name = rest.substr(dot + 1);
  if (dot == std::string_view::npos || !group_bytes || *group_bytes >= full_name.size())
    return std::nullopt;
  const size_t name_begin = *group_bytes > 0 ? *group_bytes + 1 : 0;
  return CounterMark{full_name.substr(0, *group_bytes), full_name.substr(name_begin), full_name};
}

bool HasCounterMarks(const StoredCounters& counters) {
  const auto first = counters.lower_bound(std::string(kGroupMark));
  return first != counters.end() && first->first.starts_with(kGroupMark);
}

StoredCounters SeparateCounters(const StoredCounters& counters, const StoredCounters& of_job) {
  std::map<std::string_view, std::set<std::string_view>> groups;  // by full name
  for (const auto& [stored_name, value] : of_job) {
    const std::optional<CounterMark> mark = ParseCounterMark(stored_name);
    if (mark && !mark->group.empty()) groups[WithoutDigit(mark->full_name)].insert(mark->group);
  }
  StoredCounters rest = counters, separate;
  for (const auto& [stored_name, value] : counters) {
    const std::optional<CounterMark> mark = ParseCounterMark(stored_name);
    if (!mark) continue;
    if (groups[WithoutDigit(mark->full_name)].size() < 2) continue;
    SubtractFromCounter(mark->full_name, value, rest);
    if (mark->group.find('.') == std::string_view::npos)
      AddToCounter(mark->full_name, value, separate);
    else
      AddToCounter(StrCat("[", mark->group, "].", mark->name), value, separate);
  }
  for (const auto& [name, value] : separate) AddToCounter(name, value, rest);
  std::erase_if(rest, [](const auto& counter) { return counter.first.starts_with(kGroupMark); });
  return rest;
}

std::map<std::string, StoredCounters> CountersByGroup(const StoredCounters& counters) {
  std::map<std::string, StoredCounters> groups;
  StoredCounters unmarked = counters;
  for (const auto& [stored_name, value] : counters) {
    const std::optional<CounterMark> mark = ParseCounterMark(stored_name);
    if (!mark) continue;
    SubtractFromCounter(mark->full_name, value, unmarked);
    const std::string group(mark->group.empty() ? kNoCounterGroup : mark->group);
    AddToCounter(mark->name, value, groups[group]);
  }
  for (const auto& [full_name, value] : unmarked) {
    if (full_name.starts_with(kEnginePrefix)) continue;
    const size_t dot = full_name.find('.');
    if (dot == std::string::npos)
      AddToCounter(full_name, value, groups[std::string(kNoCounterGroup)]);
    else
      AddToCounter(full_name.substr(dot + 1), value, groups[full_name.substr(0, dot)]);
  }
  return groups;
}

}  // namespace mr
