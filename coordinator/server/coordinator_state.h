// The coordinator's state, built from the committed entries of the replicated log.
//
// Skips invalid entries. All members have the same log and the same rules, so all skip the same
// entries, and one bad entry cannot block the group. It is still a bug: refused() tells the owner
// to raise an alarm.
//
// Pure, except that it may refer to the core's state. One thread.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/coordinator_core.h"
#include "coordinator/replica/replica.h"

namespace mr::coordinator {

// Entries skipped since the process started.
struct RefusedEntries {
  uint64_t count = 0;
  raft::Index newest;
  std::string why;  // of the newest
};

class CoordinatorState final : public StateMachine {
 public:
  // In a group, this class keeps its own copy of the committed state: the leader's core runs ahead
  // of it and is discarded when leadership is lost. A standalone coordinator never loses
  // leadership, so only its core has a copy.
  // `last_job`: numbers up to this one are taken, for a coordinator without a log.
  explicit CoordinatorState(bool alone, uint64_t last_job = 0) : alone_(alone) {
    state_.last_job = last_job;
  }

  // Errors: kUnsupported for an entry of a newer version, which other members may be able to apply.
  Status Apply(const raft::Entry& command) override;
  std::function<std::string()> Save() override;
  Status Load(std::string_view bytes) override;

  // The state for a new core. Call LentTo next.
  State ForCore();
  // For a coordinator without encryption: ForCore leaves out the keys of jobs, with which tasks
  // would try to encrypt their connections. Migrated jobs have a key in any case.
  void HideJobKeys() { hides_job_keys_ = true; }
  void LentTo(const CoordinatorCore* core) { core_ = alone_ ? core : nullptr; }
  // The committed state. For a standalone coordinator that leads, its core's state.
  const State& state() const { return core_ == nullptr ? state_ : core_->state(); }
  const RefusedEntries& refused() const { return refused_; }
  // Plugins removed by entries since the last call.
  std::vector<std::string> TakeRemovedPlugins() { return std::exchange(removed_plugins_, {}); }

 private:
  const bool alone_;
  bool hides_job_keys_ = false;
  State state_;
  const CoordinatorCore* core_ = nullptr;
  RefusedEntries refused_;
  std::vector<std::string> removed_plugins_;
};

// A sentence for logs and operators; empty if no entry was skipped.
std::string DescribeRefused(const RefusedEntries& refused);

}  // namespace mr::coordinator
