// Three replicas that exchange their messages in memory. Member 1 leads, and the test drives it.
// The followers run whenever the leader looks for messages, so no timing can depose it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "coordinator/replica/replica.h"
#include "test/support/memory_env.h"

namespace mr::coordinator::test {

// Thread-safe, but only one thread may use the leader at a time.
class MemoryGroup {
 public:
  MemoryGroup();
  // `machine` is the leader's, and must outlive the group.
  explicit MemoryGroup(StateMachine& machine);
  ~MemoryGroup();

  Replica& leader() { return *replicas_.at(1); }
  // Runs the leader for this many ticks of virtual time.
  void Run(uint32_t ticks);

  // While true, the followers get the leader's heartbeats, but not its entries.
  void DropEntries(bool drop);
  // Sends a message to the leader in the name of a follower.
  void SendFrom(uint64_t follower, PeerBody body);

  // The entries that member 2 has stored since the start.
  std::vector<raft::EntryPtr> stored() const;
  // How many messages about plugins the followers have received. They answer none.
  size_t plugin_messages() const;

 private:
  class Links;
  void Open(uint64_t node, StateMachine& machine);
  void Deliver(uint64_t from, uint64_t to, PeerBody body);

  const Group group_ = ParseGroup("1=ipc:///1,2=ipc:///2,3=ipc:///3").value();
  mr::test::MemoryEnv env_;
  std::map<uint64_t, std::unique_ptr<Replica>> replicas_;
  Time now_{};

  mutable std::mutex mutex_;  // guards the rest
  std::map<uint64_t, std::deque<PeerMessage>> mail_;
  std::vector<raft::EntryPtr> stored_;
  size_t plugin_messages_ = 0;
  bool drops_entries_ = false;
};

}  // namespace mr::coordinator::test
