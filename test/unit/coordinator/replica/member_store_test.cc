#include "coordinator/replica/member_store.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "test/support/memory_env.h"

namespace mr::coordinator {
namespace {

// The log must prove by itself that its last entries were synced: see LogStorage::Fence.
TEST(DiskStore, Idle_WritesOneFenceAfterTheLastEntries) {
  mr::test::MemoryEnv env;
  auto opened = DiskStore::Open(env, "/coord", {.cluster = {}, .segment_bytes = 4096});
  ASSERT_TRUE(opened.has_value()) << opened.error().text;
  raft::Ready ready;
  ready.hard_state = raft::HardState{raft::Term{1}, {}};
  ready.entries.push_back(std::make_shared<const raft::Entry>(
      raft::Entry{raft::Index{1}, raft::Term{1}, raft::EntryKind::kCommand, "last"}));
  ASSERT_TRUE(opened->store->Persist(ready).has_value());
  const auto busy = env.Tree("/coord");

  ASSERT_TRUE(opened->store->Idle().has_value());
  const auto idle = env.Tree("/coord");
  EXPECT_TRUE(idle != busy) << "nothing was written";

  ASSERT_TRUE(opened->store->Idle().has_value());
  EXPECT_TRUE(env.Tree("/coord") == idle) << "a second fence was written";
}

}  // namespace
}  // namespace mr::coordinator
