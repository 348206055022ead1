// Groups with real sockets and in-memory disks: all members apply the same entries in one order.
#include "coordinator/replica/replica.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <thread>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "coordinator/replica/disk_book.h"
#include "test/support/log_lines.h"
#include "test/support/memory_env.h"
#include "test/unit/coordinator/replica/replica_parts.h"

namespace mr::coordinator {
namespace {

using mr::test::MemoryEnv;
using std::chrono::milliseconds;
using test::Lines;
using test::Seeded;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Three members on ipc sockets in one thread, with virtual time.
class ReplicaGroup : public ::testing::Test {
 protected:
  struct Member {
    MemoryEnv env;
    Lines machine;
    std::unique_ptr<Replica> replica;
  };

  ReplicaGroup() {
    std::string name = "/tmp/mr-replica-XXXXXX";
    directory_ = ::mkdtemp(name.data());
    group_ = ParseGroup(StrCat("1=ipc://", directory_, "/1,2=ipc://", directory_, "/2,3=ipc://",
                               directory_, "/3"))
                 .value();
  }
  ~ReplicaGroup() override {
    for (auto& [node, member] : members_) member.replica.reset();
    std::filesystem::remove_all(directory_);
  }

  static raft::StorageOptions Storage(uint64_t node) {
    raft::StorageOptions storage;
    storage.node = {node};
    storage.segment_bytes = 1 << 14;
    storage.snapshot_log_bytes = 1 << 12;
    return storage;
  }
  // Does what 'mrcoordinator bootstrap' does.
  void Bootstrap(uint64_t node) {
    MemoryEnv& env = members_[node].env;
    ASSERT_TRUE(env.CreateDirectories("/coord"));
    ASSERT_TRUE(DiskBook::Create(env, "/coord"));
    raft::StorageOptions storage = Storage(node);
    storage.cluster = GroupIdOf("", group_, "");
    raft::Recovered recovered;
    const auto log = raft::LogStorage::Open(env, "/coord", storage, recovered);
    ASSERT_TRUE(log.has_value()) << log.error().text;
    const raft::Entry first{{1}, {1}, raft::EntryKind::kMembers, ToString(group_)};
    ASSERT_TRUE((*log)->SaveHardState({{1}, {}}));
    ASSERT_TRUE((*log)->Append(std::span(&first, 1)));
    ASSERT_TRUE((*log)->Sync());
  }
  void Start(uint64_t node, uint32_t election_ticks = 16,
             milliseconds absent_owner = std::chrono::hours(1)) {
    Member& member = members_[node];
    member.machine = {};
    raft::StorageOptions storage = Storage(node);
    storage.create = false;
    auto opened = DiskStore::Open(member.env, "/coord", storage);
    ASSERT_TRUE(opened.has_value()) << opened.error().text;
    auto book = DiskBook::Open(member.env, "/coord");
    ASSERT_TRUE(book.has_value()) << book.error().text;
    // The address of a closed socket becomes free after a short delay.
    auto links = PeerLinks::Open(context_, group_, {node}, opened->store->identity().cluster,
                                 (*book)->own());
    for (int tries = 0; !links && tries < 5000; ++tries) {
      std::this_thread::sleep_for(milliseconds(1));
      links = PeerLinks::Open(context_, group_, {node}, opened->store->identity().cluster,
                              (*book)->own());
    }
    ASSERT_TRUE(links.has_value()) << links.error().text;
    ReplicaOptions options;
    options.self = {node};
    options.group = group_;
    options.client_endpoint = StrCat("tcp://client-of-", node, ":1");
    options.keep_entries = 5;
    options.election_ticks = election_ticks;
    options.absent_owner = absent_owner;
    auto replica = Replica::Open(options, std::move(opened->store), std::move(opened->restored),
                                 member.machine, std::move(*links), std::move(*book),
                                 Seeded(node + ++starts_));
    ASSERT_TRUE(replica.has_value()) << replica.error().text;
    member.replica = std::move(*replica);
  }
  void StartAll() {
    for (const uint64_t node : {1, 2, 3}) Bootstrap(node);
    for (const uint64_t node : {1, 2, 3}) Start(node);
  }
  // Runs the members until `done`, for at most 30 s of real time.
  template <class Done>
  ::testing::AssertionResult Run(Done done) {
    const SystemClock clock;
    const Time give_up = clock.Read().mono + std::chrono::seconds(30);
    while (clock.Read().mono < give_up) {
      now_ += milliseconds(25);
      for (auto& [node, member] : members_) {
        if (!member.replica || node == absent_) continue;
        const auto news = member.replica->Receive();
        if (!news && news.error().code == ErrorCode::kDataLoss) {
          lost_data_.insert(node);
          member.replica.reset();
          continue;
        }
        if (!news) return ::testing::AssertionFailure() << news.error().text;
        member.replica->Tick(now_);
        if (const Status pumped = member.replica->Pump(); !pumped)
          return ::testing::AssertionFailure() << pumped.error().text;
      }
      if (done()) return ::testing::AssertionSuccess();
      std::this_thread::sleep_for(milliseconds(1));  // let the threads of the sockets run
    }
    return ::testing::AssertionFailure() << "not within 30 s";
  }
  uint64_t LeaderNode() {
    for (auto& [node, member] : members_)
      if (member.replica && member.replica->leading()) return node;
    return 0;
  }
  bool AllHave(size_t lines) {
    for (auto& [node, member] : members_)
      if (member.replica && member.machine.lines.size() < lines) return false;
    return true;
  }

  std::string directory_;
  Group group_;
  net::NetContext context_;
  std::map<uint64_t, Member> members_;
  Time now_{};
  uint64_t starts_ = 0;
  std::set<uint64_t> lost_data_;  // members that ended with kDataLoss
  uint64_t absent_ = 0;           // the member whose owner does nothing; 0: none
};

// ---- with a thread for consensus ----------------------------------------------------------------

class ReplicaThreads : public ReplicaGroup {
 protected:
  // The leader, once there is one.
  Replica& StartAllWithThreads(milliseconds absent_owner) {
    for (const uint64_t node : {1, 2, 3}) Bootstrap(node);
    for (const uint64_t node : {1, 2, 3}) {
      Start(node, /*election_ticks=*/16, absent_owner);
      EXPECT_TRUE(members_[node].replica->StartThread().has_value());
    }
    EXPECT_TRUE(Run([&] { return LeaderNode() != 0; }));
    return *members_[LeaderNode()].replica;
  }
};

// Only the leader can tell the others that a majority has the entries.
TEST_F(ReplicaThreads, OwnerThatIsBusy_HoldsUpNobodyElse) {
  Replica& leader = StartAllWithThreads(std::chrono::hours(1));
  const uint64_t busy = LeaderNode();
  ASSERT_TRUE(leader.Propose(leader.term(), {"one", "two"}));
  absent_ = busy;
  ASSERT_TRUE(Run([&] {
    return std::all_of(members_.begin(), members_.end(), [&](const auto& member) {
      return member.first == busy || member.second.machine.lines.size() == 2;
    });
  }));
  EXPECT_TRUE(members_[busy].machine.lines.empty());
  absent_ = 0;
  EXPECT_TRUE(Run([&] { return AllHave(2); }));
}

TEST_F(ReplicaThreads, OwnerThatStaysAway_LosesTheLeadership) {
  StartAllWithThreads(milliseconds(100));
  const uint64_t first = LeaderNode();
  absent_ = first;
  EXPECT_TRUE(Run([&] { return LeaderNode() != 0 && LeaderNode() != first; }));
}

TEST_F(ReplicaThreads, EveryOwnerIsSlow_OneKeepsTheLeadership) {
  StartAllWithThreads(milliseconds(100));
  for (int takeovers = 0; takeovers < 8; ++takeovers) {
    ASSERT_TRUE(Run([&] { return (absent_ = LeaderNode()) != 0; }));
    const raft::Term term = members_[absent_].replica->term();
    const Time end = SystemClock().Read().mono + milliseconds(300);
    ASSERT_TRUE(Run([&] { return SystemClock().Read().mono >= end; }));
    if (members_[std::exchange(absent_, 0)].replica->leads_in() == term) return;
  }
  FAIL() << "every leader has handed over";
}

TEST_F(ReplicaGroup, HandOver_ReachesEveryMember) {
  StartAll();
  std::set<uint64_t> leaders;
  for (uint64_t turn = 0, leader = 0; turn < 8 && leaders.size() < 3; ++turn) {
    ASSERT_TRUE(Run([&] {
      if (LeaderNode() == 0 || LeaderNode() == leader) return false;
      const Replica& replica = *members_[LeaderNode()].replica;
      return std::ranges::count(replica.peers(), replica.last(), &PeerStatus::match) == 2;
    }));
    leaders.insert(leader = LeaderNode());
    ASSERT_TRUE(members_[leader].replica->HandOver());
  }
  EXPECT_EQ(leaders.size(), 3u);
}

// ---- without ------------------------------------------------------------------------------------

// The core resets who is active in every check-quorum period. peers() must not show that.
TEST_F(ReplicaGroup, Peers_AnswerAllTheTime) {
  constexpr uint32_t kElectionTicks = 200;
  for (const uint64_t node : {1, 2, 3}) Bootstrap(node);
  for (const uint64_t node : {1, 2, 3}) Start(node, kElectionTicks);
  const auto all_answer = [&] {
    const auto peers = members_[LeaderNode()].replica->peers();
    return std::all_of(peers.begin(), peers.end(),
                       [](const PeerStatus& peer) { return peer.answers; });
  };
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0 && all_answer(); }));
  uint32_t turns = 0, silent = 0;
  ASSERT_TRUE(Run([&] {
    if (LeaderNode() != 0 && !all_answer()) ++silent;
    return ++turns == 2 * kElectionTicks + 10;
  }));
  EXPECT_EQ(silent, 0u);
}

TEST_F(ReplicaGroup, Proposals_ReachEveryMemberInOneOrder) {
  StartAll();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  Replica& leader = *members_[LeaderNode()].replica;
  std::vector<std::string> expected;
  for (int i = 0; i < 50; ++i) expected.push_back(StrCat("line ", i));
  ASSERT_TRUE(leader.Propose(leader.term(), expected));
  ASSERT_TRUE(Run([&] { return AllHave(50); }));
  for (auto& [node, member] : members_)
    EXPECT_EQ(member.machine.lines, expected) << "member " << node;
  ASSERT_TRUE(Run([&] {
    return members_[1].replica->leader().client_endpoint ==
               StrCat("tcp://client-of-", LeaderNode(), ":1") &&
           members_[2].replica->leader().node.value == LeaderNode();
  })) << "they learn where clients find the leader";
  EXPECT_EQ(leader.peers().size(), 2u);
}

TEST_F(ReplicaGroup, LossOfTheLeader_LosesNothing) {
  StartAll();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  const uint64_t first = LeaderNode();
  const raft::Term first_term = members_[first].replica->term();
  ASSERT_TRUE(members_[first].replica->Propose(members_[first].replica->term(), {"one"}));
  ASSERT_TRUE(Run([&] { return AllHave(1); }));
  members_[first].replica.reset();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  const uint64_t second = LeaderNode();
  EXPECT_NE(second, first);
  EXPECT_GT(members_[second].replica->term(), first_term);
  EXPECT_THAT(members_[second].machine.lines, ElementsAre("one"))
      << "a new leader has every committed entry";
  ASSERT_TRUE(members_[second].replica->Propose(members_[second].replica->term(), {"two"}));
  ASSERT_TRUE(Run([&] { return AllHave(2); }));
  Start(first);
  ASSERT_TRUE(Run([&] { return AllHave(2); }));
  EXPECT_THAT(members_[first].machine.lines, ElementsAre("one", "two"));
  EXPECT_EQ(LeaderNode(), second) << "a returning member does not depose the leader";
}

TEST_F(ReplicaGroup, CountOfWorkers_IsHeardFromMembersThatFollowToo) {
  for (const uint64_t node : {1, 2, 3}) Bootstrap(node);
  for (const uint64_t node : {1, 2}) Start(node);
  const uint64_t witness = 3;
  Start(witness, 100'000);  // never campaigns, and does not vote while it remembers a leader
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  const uint64_t first = LeaderNode();
  const uint64_t away = 3 - first;
  members_[away].replica.reset();
  members_[first].replica->CountWorkers(7);
  const WorkerCount count{members_[first].replica->term(), 7};
  ASSERT_TRUE(Run([&] { return members_[witness].replica->workers() == count; }));
  members_[first].replica.reset();
  Start(away);
  EXPECT_EQ(members_[away].replica->workers(), WorkerCount());
  EXPECT_TRUE(Run([&] { return members_[away].replica->workers() == count; }));
}

TEST_F(ReplicaGroup, CountOfWorkers_IsTheNewestLeadersNewest) {
  StartAll();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  const uint64_t first = LeaderNode();
  const auto all_know = [&](const WorkerCount& count) {
    return Run([&] {
      return std::all_of(members_.begin(), members_.end(), [&](const auto& member) {
        return !member.second.replica || member.second.replica->workers() == count;
      });
    });
  };
  members_[first].replica->CountWorkers(7);
  ASSERT_TRUE(all_know({members_[first].replica->term(), 7}));
  members_[first].replica.reset();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  Replica& second = *members_[LeaderNode()].replica;
  second.CountWorkers(2);
  EXPECT_TRUE(all_know({second.term(), 2})) << "an older count does not come back";
  Start(first);
  second.CountWorkers(1);
  EXPECT_TRUE(all_know({second.term(), 1}))
      << "within a term, the leader's latest count is the newest";
}

TEST_F(ReplicaGroup, MinorityAlone_AgreesOnNothing) {
  StartAll();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  const uint64_t leader = LeaderNode();
  for (const uint64_t node : {1, 2, 3})
    if (node != leader) members_[node].replica.reset();
  (void)members_[leader].replica->Propose(members_[leader].replica->term(), {"never"});
  ASSERT_TRUE(Run([&] { return !members_[leader].replica->leading(); }))
      << "it notices that it has no followers";
  EXPECT_TRUE(members_[leader].machine.lines.empty());
  EXPECT_FALSE(members_[leader].replica->Propose(members_[leader].replica->term(), {"refused"}));
  EXPECT_FALSE(members_[leader].replica->AskToRead(1));
}

TEST_F(ReplicaGroup, Reads_AreConfirmedByTheOthers) {
  StartAll();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  Replica& leader = *members_[LeaderNode()].replica;
  ASSERT_TRUE(leader.AskToRead(42));
  std::map<uint64_t, std::optional<raft::Index>> reads;
  ASSERT_TRUE(Run([&] {
    reads.merge(leader.TakeReads());
    return reads.contains(42);
  }));
  ASSERT_TRUE(reads[42].has_value());
  EXPECT_LE(*reads[42], leader.applied());
}

// The entries that the absent member needs are compacted, so it gets a snapshot.
TEST_F(ReplicaGroup, LongAbsence_IsEndedByASnapshot) {
  StartAll();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  const uint64_t leader = LeaderNode();
  const uint64_t absent = leader == 3 ? 1 : 3;
  members_[absent].replica.reset();
  std::vector<std::string> expected;
  for (int round = 0; round < 20; ++round) {
    for (int i = 0; i < 20; ++i)
      expected.push_back(StrCat("a line of some length, number ", round * 20 + i));
    ASSERT_TRUE(members_[leader].replica->Propose(members_[leader].replica->term(),
                                                  {expected.end() - 20, expected.end()}));
    ASSERT_TRUE(Run([&] { return members_[leader].machine.lines.size() == expected.size(); }));
  }
  EXPECT_GT(members_[leader].replica->counts().snapshots_saved, 0u);
  Start(absent);
  ASSERT_TRUE(Run([&] { return AllHave(expected.size()); }));
  EXPECT_EQ(members_[absent].machine.lines, expected);
  EXPECT_EQ(members_[absent].replica->counts().snapshots_loaded, 1u);
  // The snapshot is also on its disk.
  members_[absent].replica.reset();
  Start(absent);
  ASSERT_TRUE(Run([&] { return AllHave(expected.size()); }));
  EXPECT_EQ(members_[absent].machine.lines, expected);
}

// A member with a new disk has lost its votes and acknowledged entries: ignore its messages.
TEST_F(ReplicaGroup, AnotherDisk_IsNotLetIn) {
  StartAll();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  const uint64_t leader = LeaderNode();
  ASSERT_TRUE(members_[leader].replica->Propose(members_[leader].replica->term(), {"one"}));
  ASSERT_TRUE(Run([&] { return AllHave(1); }));
  const uint64_t wiped = leader == 3 ? 1 : 3;
  const uint64_t other = 6 - leader - wiped;
  members_[wiped].replica.reset();
  // Only the disk's id is new: with an empty log, the member would notice the loss itself, and end.
  ASSERT_TRUE(DiskBook::Create(members_[wiped].env, "/coord"));
  Start(wiped);
  ASSERT_TRUE(Run([&] { return members_[leader].replica->strangers().contains({wiped}); }));
  members_[other].replica.reset();  // only the wiped member could complete a majority now
  (void)members_[leader].replica->Propose(members_[leader].replica->term(), {"two"});
  ASSERT_TRUE(Run([&] { return !members_[leader].replica->leading(); }));
  EXPECT_THAT(members_[leader].machine.lines, ElementsAre("one"));
  EXPECT_FALSE(lost_data_.contains(leader) || lost_data_.contains(other));
}

TEST_F(ReplicaGroup, LostData_EndsTheMember) {
  StartAll();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  const uint64_t leader = LeaderNode();
  ASSERT_TRUE(members_[leader].replica->Propose(members_[leader].replica->term(), {"one"}));
  ASSERT_TRUE(Run([&] { return AllHave(1); }));
  const uint64_t wiped = leader == 3 ? 1 : 3;
  members_[wiped].replica.reset();
  ASSERT_TRUE(members_[wiped].env.RemoveTree("/coord"));
  Bootstrap(wiped);
  Start(wiped);
  ASSERT_TRUE(Run([&] { return lost_data_.contains(wiped); }));
  EXPECT_EQ(LeaderNode(), leader) << "the others continue";
}

// Member 1 gets and commits entry 2 in term 2. The leader of term 3 lacks that entry.
class ReplicaRolledBack : public ReplicaGroup {
 protected:
  void SetUp() override {
    for (const uint64_t node : {1, 2}) Bootstrap(node);
    Start(1, /*election_ticks=*/100'000);
    const auto disk = DiskBook::Open(members_[2].env, "/coord");
    auto links = PeerLinks::Open(context_, group_, {2}, GroupIdOf("", group_, ""), (*disk)->own());
    ASSERT_TRUE(links.has_value()) << links.error().text;
    leader_ = std::move(*links);
    ASSERT_TRUE(Run([&] {
      Lead({2});
      return members_[1].replica->applied() == raft::Index{2};
    }));
  }
  // Sends a no-op of this term as entry 2.
  void Lead(raft::Term term) {
    const auto entry =
        std::make_shared<const raft::Entry>(raft::Entry{{2}, term, raft::EntryKind::kNoOp, ""});
    (void)leader_->Send({1}, PeerHello{});
    (void)leader_->Send({1},
                        raft::Message{{2}, {1}, term, raft::AppendRequest{{1}, {1}, {entry}, {2}}});
  }

  std::unique_ptr<PeerLinks> leader_;
};

TEST_F(ReplicaRolledBack, MemberThatKnowsTheEntryIsCommitted_Ends) {
  EXPECT_TRUE(Run([&] {
    Lead({3});
    return lost_data_.contains(1);
  }));
}

TEST_F(ReplicaRolledBack, MemberThatHasRestarted_Warns) {
  members_[1].replica.reset();
  const mr::test::LogLines log;
  Start(1, /*election_ticks=*/100'000);
  ASSERT_TRUE(Run([&] {
    Lead({3});
    return lost_data_.contains(1) || members_[1].replica->applied() == raft::Index{2};
  }));
  EXPECT_THAT(log.text(), HasSubstr("log, up to entry 2 of term 2, because the leader, member 2"));
}

// Elections add one to the term, and nothing takes it back.
TEST_F(ReplicaGroup, FarTerm_IsNotBelieved) {
  for (const uint64_t node : {1, 2}) Bootstrap(node);
  Start(1, /*election_ticks=*/100'000);
  const auto disk = DiskBook::Open(members_[2].env, "/coord");
  const auto second =
      PeerLinks::Open(context_, group_, {2}, GroupIdOf("", group_, ""), (*disk)->own());
  ASSERT_TRUE(second.has_value()) << second.error().text;
  ASSERT_TRUE(Run([&] { return (*second)->Send({1}, PeerHello{}); }));
  const raft::Term near{1 + (uint64_t{1} << 32)}, far{near.value + 1};
  for (const raft::Term term : {far, near}) {
    ASSERT_TRUE(Run([&] {
      return (*second)->Send({1}, raft::Message{{2}, {1}, term, raft::Heartbeat{}});
    }));
  }
  EXPECT_TRUE(Run([&] { return members_[1].replica->term() == near; }));
}

TEST_F(ReplicaGroup, HandOver_GivesLeadershipAway) {
  StartAll();
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0; }));
  const uint64_t first = LeaderNode();
  ASSERT_TRUE(members_[first].replica->HandOver());
  ASSERT_TRUE(Run([&] { return LeaderNode() != 0 && LeaderNode() != first; }));
  EXPECT_FALSE(members_[first].replica->HandOver());
}

TEST_F(ReplicaGroup, OtherMembers_AreRefused) {
  StartAll();
  members_[1].replica.reset();
  group_ = ParseGroup(StrCat("1=ipc://", directory_, "/1,2=ipc://", directory_, "/2,3=ipc://",
                             directory_, "/x"))
               .value();
  Lines machine;
  auto opened = DiskStore::Open(members_[1].env, "/coord", Storage(1));
  ASSERT_TRUE(opened.has_value());
  ReplicaOptions options;
  options.self = {1};
  options.group = group_;
  const auto other = Replica::Open(options, std::move(opened->store), std::move(opened->restored),
                                   machine, nullptr, nullptr, Seeded(1));
  EXPECT_THAT(other.error().text, HasSubstr("the members of this group are 1=ipc://"));
  opened = DiskStore::Open(members_[1].env, "/coord", Storage(1));
  ASSERT_TRUE(opened.has_value());
  const auto alone = Replica::Open({}, std::move(opened->store), std::move(opened->restored),
                                   machine, nullptr, nullptr, Seeded(1));
  EXPECT_THAT(alone.error().text, HasSubstr("not none: give them with --peers"));
}

}  // namespace
}  // namespace mr::coordinator
