// Recovers the group of each counter from its stored names. Pure.
//
// A counter's full name is GROUP.NAME, or NAME if it has no group. With further dots, the full name
// does not show where the group ends, and two counters may even have the same one. Tasks therefore
// store such a counter twice: under its full name, and under a mark among the engine's counters.
//
//   org.example.rows              the sum of all counters with this full name
//   mr.group.11.org.example.rows  the part of it whose group has 11 bytes; 0: it has no group
//
// Programs that know nothing of marks still find the full name. Stored jobs contain marks, so their
// form must never change.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/counter_values.h"

namespace mr {

// The SDK's group for a counter without one.
inline constexpr std::string_view kNoCounterGroup = "user";

// Returns the counter's mark, if it needs one. The first `group_bytes` of its name are the group.
std::optional<std::string> MarkOfCounter(std::string_view full_name, size_t group_bytes);

struct CounterMark {
  std::string_view group;  // empty: none
  std::string_view name;
  std::string_view full_name;
};
std::optional<CounterMark> ParseCounterMark(std::string_view stored_name);
bool HasCounterMarks(const StoredCounters& counters);

// Returns `counters`, which belong to a job or one of its tasks, without marks. If several counters
// in `of_job` share a full name, each counter whose group contains a dot is subtracted from the
// shared sum and listed as [GROUP].NAME.
StoredCounters SeparateCounters(const StoredCounters& counters, const StoredCounters& of_job);

// The user's counters by group, each under its name within the group.
std::map<std::string, StoredCounters> CountersByGroup(const StoredCounters& counters);

}  // namespace mr
