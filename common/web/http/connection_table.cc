#include "common/web/http/connection_table.h"

#include <algorithm>

namespace mr::http {

std::optional<ConnectionId> ConnectionTable::Add(ConnectionId id, Time now) {
  const auto reserve = static_cast<size_t>(std::count_if(
      entries_.begin(), entries_.end(), [](const auto& each) { return each.second.is_reserve; }));
  Entry entry{ConnectionPhase::kReading, false, now, now + limits_.read};
  std::optional<ConnectionId> victim;
  if (entries_.size() - reserve >= limits_.connections) {
    victim = Oldest(false, true);
    entry.is_reserve = !victim;
    if (entry.is_reserve && reserve >= limits_.reserve) victim = Oldest(true, false);
  }
  if (victim) entries_.erase(*victim);
  entries_.emplace(id, entry);
  return victim;
}

void ConnectionTable::Remove(ConnectionId id) { entries_.erase(id); }

void ConnectionTable::Enter(ConnectionId id, ConnectionPhase phase, Time now) {
  Entry& entry = entries_.at(id);
  // One limit covers both phases, so that a late answer does not get more time.
  const bool same_limit =
      entry.phase == ConnectionPhase::kServing && phase == ConnectionPhase::kWriting;
  if (!same_limit) entry.deadline = now + LimitOf(phase);
  entry.phase = phase;
  entry.since = now;
}

bool ConnectionTable::MayWait() const {
  const auto waiting = std::count_if(entries_.begin(), entries_.end(), [](const auto& each) {
    return each.second.phase == ConnectionPhase::kServing;
  });
  return static_cast<size_t>(waiting) < limits_.waiting;
}

std::vector<ConnectionId> ConnectionTable::Expired(Time now) const {
  std::vector<ConnectionId> expired;
  for (const auto& [id, entry] : entries_) {
    if (entry.deadline <= now) expired.push_back(id);
  }
  return expired;
}

std::optional<Time> ConnectionTable::NextDeadline() const {
  std::optional<Time> next;
  for (const auto& [id, entry] : entries_)
    next = std::min(next.value_or(entry.deadline), entry.deadline);
  return next;
}

Duration ConnectionTable::LimitOf(ConnectionPhase phase) const {
  switch (phase) {
    case ConnectionPhase::kReading:
      return limits_.read;
    case ConnectionPhase::kServing:
    case ConnectionPhase::kWriting:
      return limits_.answer;
    case ConnectionPhase::kIdle:
      return limits_.idle;
    case ConnectionPhase::kClosing:
      return limits_.close;
  }
  return limits_.close;
}

std::optional<ConnectionId> ConnectionTable::Oldest(bool is_reserve, bool only_unused) const {
  std::optional<ConnectionId> oldest;
  for (const auto& [id, entry] : entries_) {
    const bool unused =
        entry.phase == ConnectionPhase::kIdle || entry.phase == ConnectionPhase::kClosing;
    if (entry.is_reserve != is_reserve || (only_unused && !unused)) continue;
    if (!oldest || entry.since < entries_.at(*oldest).since) oldest = id;
  }
  return oldest;
}

}  // namespace mr::http
