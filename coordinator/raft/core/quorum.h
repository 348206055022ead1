// Majorities. A membership change needs a majority of both the old and the new members; today the
// members never change, and `outgoing` is empty.
#pragma once

#include <functional>
#include <set>

#include "coordinator/raft/types.h"

namespace mr::raft {

struct Quorum {
  std::set<NodeId> incoming;
  std::set<NodeId> outgoing;  // the old members during a change; otherwise empty

  std::set<NodeId> Members() const;
  bool IsMajority(const std::set<NodeId>& who) const;
  // The greatest value that a majority has reached. `reached` returns the value of a member.
  uint64_t Reached(const std::function<uint64_t(NodeId)>& reached) const;
};

}  // namespace mr::raft
