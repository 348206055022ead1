// Faults of the links between members that Network does not have: cuts that outlast all other
// faults, and limited bandwidth. Each direction is a link of its own.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/base/clock.h"

namespace mr::sim {

class MemberLinks {
 public:
  void Cut(uint64_t from, uint64_t to) { cut_.insert({from, to}); }
  // Repairs one of the cuts. False: there is none.
  bool JoinOne();
  bool IsCut(uint64_t from, uint64_t to) const { return cut_.contains({from, to}); }

  // Heartbeats wait in the same queue as entries and snapshots.
  void Throttle(uint64_t from, uint64_t to, uint64_t bytes_per_second);
  void Unthrottle(uint64_t from, uint64_t to) { slow_.erase({from, to}); }
  void UnthrottleAll() { slow_.clear(); }
  bool IsSlow(uint64_t from, uint64_t to) const { return slow_.contains({from, to}); }

  // How long the link takes to send this message. None: it is cut, or its queue is full.
  std::optional<Duration> Send(uint64_t from, uint64_t to, size_t bytes, Time now);

 private:
  using Link = std::pair<uint64_t, uint64_t>;
  struct Slow {
    uint64_t bytes_per_second = 0;
    Time busy_until{};
  };

  std::set<Link> cut_;
  std::map<Link, Slow> slow_;
};

}  // namespace mr::sim
