// A Replica without other members.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/replica/replica.h"
#include "test/support/memory_env.h"
#include "test/unit/coordinator/replica/replica_parts.h"

namespace mr::coordinator {
namespace {

using mr::test::MemoryEnv;
using test::Lines;
using test::Seeded;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Fails every write after the first `writes`.
class FailingStore final : public MemberStore {
 public:
  explicit FailingStore(int writes) : writes_(writes) {}
  Status Persist(const raft::Ready& ready) override {
    if (!ready.hard_state && ready.entries.empty()) return {};
    if (writes_-- > 0) return {};
    return Fail(ErrorCode::kIo, "the disk is broken");
  }
  bool WantsSnapshot() const override { return false; }
  Status SaveSnapshot(const raft::SnapshotMeta& /*meta*/, std::string_view /*bytes*/) override {
    return {};
  }
  Status Idle() override { return {}; }

 private:
  int writes_;
};

TEST(ReplicaAlone, Propose_IsAgreedOnWithTheNextPump) {
  Lines machine;
  auto replica = Replica::Open({}, std::make_unique<VolatileStore>(), {}, machine, nullptr, nullptr,
                               Seeded(1));
  ASSERT_TRUE(replica.has_value());
  EXPECT_FALSE((*replica)->leading()) << "nothing is durable yet";
  ASSERT_TRUE((*replica)->Pump().has_value());
  ASSERT_TRUE((*replica)->leading());
  EXPECT_TRUE((*replica)->Propose((*replica)->term(), {"a", "b"}));
  EXPECT_TRUE(machine.lines.empty());
  ASSERT_TRUE((*replica)->Pump().has_value());
  EXPECT_THAT(machine.lines, ElementsAre("a", "b"));
  EXPECT_EQ((*replica)->applied(), (*replica)->last());
}

TEST(ReplicaAlone, DiskError_EndsItBeforeAnythingIsApplied) {
  Lines machine;
  auto replica = Replica::Open({}, std::make_unique<FailingStore>(1), {}, machine, nullptr, nullptr,
                               Seeded(1));
  ASSERT_TRUE((*replica)->Pump().has_value());
  EXPECT_TRUE((*replica)->Propose((*replica)->term(), {"a"}));
  EXPECT_THAT((*replica)->Pump().error().text,
              HasSubstr("the disk is broken. The coordinator stops: it must not acknowledge"));
  EXPECT_TRUE(machine.lines.empty());
}

TEST(ReplicaAlone, Restart_GoesOnInALaterTerm) {
  MemoryEnv env;
  raft::StorageOptions storage;
  storage.segment_bytes = 1 << 12;
  storage.snapshot_log_bytes = 1 << 11;
  std::vector<std::string> expected;
  uint64_t last_term = 0;
  uint64_t snapshots = 0;
  for (int life = 0; life < 5; ++life) {
    Lines machine;
    auto opened = DiskStore::Open(env, "/coord", storage);
    ASSERT_TRUE(opened.has_value()) << opened.error().text;
    auto replica = Replica::Open({}, std::move(opened->store), std::move(opened->restored), machine,
                                 nullptr, nullptr, Seeded(1));
    ASSERT_TRUE(replica.has_value()) << replica.error().text;
    ASSERT_TRUE((*replica)->Pump().has_value());
    EXPECT_EQ(machine.lines, expected) << "life " << life;
    EXPECT_GT((*replica)->term().value, last_term);
    last_term = (*replica)->term().value;
    for (int i = 0; i < 30; ++i) {
      expected.push_back(StrCat("line ", life, ".", i));
      ASSERT_TRUE((*replica)->Propose((*replica)->term(), {expected.back()}));
      ASSERT_TRUE((*replica)->Pump().has_value());
    }
    snapshots += (*replica)->counts().snapshots_saved;
  }
  EXPECT_GE(snapshots, 2u) << "some lives must begin with a snapshot";
}

// Otherwise the log in memory would grow forever. Freeing all of it at once would block the loop.
TEST(ReplicaAlone, Snapshot_FreesTheLogLittleByLittle) {
  MemoryEnv env;
  raft::StorageOptions storage;
  storage.snapshot_log_bytes = 1 << 11;
  Lines machine;
  auto opened = DiskStore::Open(env, "/coord", storage);
  ASSERT_TRUE(opened.has_value()) << opened.error().text;
  auto replica = Replica::Open({}, std::move(opened->store), std::move(opened->restored), machine,
                               nullptr, nullptr, Seeded(1));
  ASSERT_TRUE(replica.has_value()) << replica.error().text;
  ASSERT_TRUE((*replica)->Propose((*replica)->term(), std::vector<std::string>(5000, "line")));
  ASSERT_TRUE((*replica)->Pump().has_value());
  ASSERT_EQ((*replica)->counts().snapshots_saved, 1u);
  uint64_t before = (*replica)->entries_in_memory();
  EXPECT_GE(before, 5000u);
  for (int turn = 0; turn < 10 && before > 0; ++turn) {
    ASSERT_TRUE((*replica)->Pump().has_value());
    const uint64_t now = (*replica)->entries_in_memory();
    EXPECT_LT(now, before);
    EXPECT_LE(before - now, 2000u);
    before = now;
  }
  EXPECT_EQ(before, 0u);
}

TEST(ReplicaAlone, AskForSnapshot_GivesOneIfSomethingHasChanged) {
  MemoryEnv env;
  Lines machine;
  auto opened = DiskStore::Open(env, "/coord", {});
  ASSERT_TRUE(opened.has_value()) << opened.error().text;
  auto replica = Replica::Open({}, std::move(opened->store), std::move(opened->restored), machine,
                               nullptr, nullptr, Seeded(1));
  ASSERT_TRUE(replica.has_value()) << replica.error().text;
  ASSERT_TRUE((*replica)->Propose((*replica)->term(), {"line"}));
  ASSERT_TRUE((*replica)->Pump().has_value());
  EXPECT_EQ((*replica)->counts().snapshots_saved, 0u);
  for (int time = 0; time < 2; ++time) {
    (*replica)->AskForSnapshot();
    ASSERT_TRUE((*replica)->Pump().has_value());
    EXPECT_EQ((*replica)->counts().snapshots_saved, 1u);
  }
}

}  // namespace
}  // namespace mr::coordinator
