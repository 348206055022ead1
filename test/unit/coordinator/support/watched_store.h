// A member's store that keeps nothing, and shows the test what is written.
#pragma once

#include <functional>
#include <string_view>
#include <utility>

#include "coordinator/replica/member_store.h"

namespace mr::coordinator::test {

class WatchedStore final : public MemberStore {
 public:
  using Watch = std::function<Status(const raft::Ready&)>;
  explicit WatchedStore(Watch watch) : watch_(std::move(watch)) {}

  Status Persist(const raft::Ready& ready) override { return watch_(ready); }
  bool WantsSnapshot() const override { return false; }
  Status SaveSnapshot(const raft::SnapshotMeta& /*meta*/, std::string_view /*bytes*/) override {
    return {};
  }
  Status Idle() override { return {}; }

 private:
  const Watch watch_;
};

}  // namespace mr::coordinator::test
