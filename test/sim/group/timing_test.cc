// How a group reacts when one part of it is slow or silent: the leader's main loop, its whole
// process, a disk, or the member that should take over.
#include <gtest/gtest.h>

#include "common/base/logging.h"
#include "common/wire/codec.h"
#include "test/sim/group/load.h"

namespace mr::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A group under load with a leader.
class Cast {
 public:
  explicit Cast(uint64_t seed) : group(seed) {
    FLAGS_minloglevel = google::GLOG_FATAL;
    load.Begin();
    group.RunFor(seconds(3));
    first = group.leader();
    CHECK(first != 0);
  }
  ~Cast() {
    for (const std::string& problem : group.world().problems()) ADD_FAILURE() << problem;
  }

  uint64_t follower(uint64_t which) const { return (first + which % 2) % 3 + 1; }
  bool ElectsAnother(Duration within) {
    return group.RunUntil(within, [&] { return group.leader() != 0 && group.leader() != first; });
  }
  // The first leader applies what the new one has applied, and does not depose it.
  bool FirstRejoins(Duration within) {
    const uint64_t cores = group.rules().cores();
    group.RunFor(within);
    const raft::Index applied = group.member(group.leader()).applied();
    return group.RunUntil(seconds(1), [&] { return group.member(first).applied() >= applied; }) &&
           !group.member(first).lead()->takes_requests() && group.rules().cores() == cores;
  }

  GroupWorld group;
  Load load{group};
  uint64_t first = 0;  // the first leader
};

template <class Check>
void ForEachSeed(const Check& check) {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    Cast cast(seed);
    check(cast, seed);
  }
}

// Consensus has its own thread, so the heartbeats continue.
TEST(GroupTiming, StepOfUnder5s_KeepsTheLeader) {
  ForEachSeed([](Cast& cast, uint64_t /*seed*/) {
    cast.group.member(cast.first).SlowDownNextStep(milliseconds(4900));

    EXPECT_FALSE(cast.ElectsAnother(seconds(8)));

    EXPECT_EQ(cast.group.rules().cores(), 1u);
    cast.load.End();
  });
}

TEST(GroupTiming, StepOfOver5s_HandsOverAndRejoins) {
  ForEachSeed([](Cast& cast, uint64_t /*seed*/) {
    cast.group.member(cast.first).SlowDownNextStep(seconds(8));

    EXPECT_FALSE(cast.ElectsAnother(seconds(5)));
    ASSERT_TRUE(cast.ElectsAnother(seconds(2)));

    EXPECT_TRUE(cast.FirstRejoins(seconds(4)));
    cast.load.End();
  });
}

TEST(GroupTiming, LeaderFrozenFor5s_IsReplacedWithin2sAndRejoins) {
  ForEachSeed([](Cast& cast, uint64_t /*seed*/) {
    cast.group.member(cast.first).Freeze(seconds(5));

    ASSERT_TRUE(cast.ElectsAnother(seconds(2)));

    EXPECT_TRUE(cast.FirstRejoins(seconds(5)));
    cast.load.End();
  });
}

// So its sender need not ask again and again, with pauses that delay the next assignment.
TEST(GroupTiming, RequestDuringAnElection_IsAnsweredWhenItIsOver) {
  ForEachSeed([](Cast& cast, uint64_t seed) {
    cast.group.StopLosingMessages();
    cast.group.member(cast.first).Kill();
    cast.group.RunFor(milliseconds(250));

    std::optional<wire::ResponseBody> answer;
    cast.group.member(cast.follower(seed))
        .Receive({wire::Encode(wire::Request{})}, [&](const std::string& bytes) {
          answer = wire::Decode<wire::Response>(bytes).value().body;
        });

    ASSERT_TRUE(cast.group.RunUntil(seconds(1), [&] { return answer.has_value(); }));
    const auto* elsewhere = std::get_if<wire::NotLeaderResponse>(&*answer);
    EXPECT_TRUE(elsewhere == nullptr || !elsewhere->endpoint.empty());
    EXPECT_TRUE(elsewhere == nullptr || !elsewhere->endpoint.ends_with(std::to_string(cast.first)));
  });
}

TEST(GroupTiming, MemberWithoutAMajority_SoonSaysThatThereIsNoLeader) {
  ForEachSeed([](Cast& cast, uint64_t seed) {
    cast.group.member(cast.first).Kill();
    cast.group.member(cast.follower(seed + 1)).Kill();
    cast.group.RunFor(milliseconds(250));

    bool is_answered = false;
    cast.group.member(cast.follower(seed))
        .Receive({wire::Encode(wire::Request{})}, [&](const std::string&) { is_answered = true; });

    EXPECT_TRUE(cast.group.RunUntil(milliseconds(1100), [&] { return is_answered; }));
  });
}

// In an idle group, a dead member's log is as long as any. A hand-over to it would time out.
TEST(GroupTiming, HandOver_SkipsAMemberThatDoesNotAnswer) {
  ForEachSeed([](Cast& cast, uint64_t seed) {
    cast.load.End();
    cast.group.RunFor(seconds(30));  // the leases of the stopped workers expire
    cast.group.StopLosingMessages();
    cast.group.member(cast.follower(seed)).Kill();
    cast.group.RunFor(seconds(1));

    GroupMember& first = cast.group.member(cast.first);
    first.Terminate();

    ASSERT_TRUE(cast.group.RunUntil(milliseconds(200), [&] { return !first.up(); }));
    first.Start();  // the new leader needs it for a majority
    EXPECT_TRUE(cast.ElectsAnother(milliseconds(200)));
  });
}

// Otherwise damage to a follower's last entries would look like a torn write.
TEST(GroupTiming, IdleGroup_EachMemberWritesTheFenceOfItsLog) {
  ForEachSeed([](Cast& cast, uint64_t /*seed*/) {
    cast.load.End();
    cast.group.RunFor(seconds(30));  // the leases of the stopped workers expire
    for (const uint64_t node : cast.group.nodes())
      EXPECT_TRUE(cast.group.member(node).is_log_tidy()) << node;
  });
}

TEST(GroupTiming, LeaderWhoseClockStands_IsReplacedWithin2sAndRejoins) {
  ForEachSeed([](Cast& cast, uint64_t /*seed*/) {
    cast.load.End();
    cast.group.member(cast.first).SetClockSpeed(0);

    ASSERT_TRUE(cast.ElectsAnother(seconds(2)));

    cast.group.member(cast.first).SetClockSpeed(MemberClock::kRightSpeed);
    EXPECT_TRUE(cast.FirstRejoins(seconds(1)));
  });
}

TEST(GroupTiming, HungDisksOfAMajority_CommitNothing) {
  ForEachSeed([](Cast& cast, uint64_t /*seed*/) {
    for (const uint64_t which : {0, 1}) cast.group.member(cast.follower(which)).disk().Hang();
    cast.group.RunFor(milliseconds(10));  // for acknowledgements that are already on their way
    const raft::Index applied = cast.group.member(cast.first).applied();

    cast.group.RunFor(seconds(10));

    EXPECT_EQ(cast.group.member(cast.first).applied(), applied);
    EXPECT_EQ(cast.group.leader(), 0u);
  });
}

TEST(GroupTiming, HungDiskOfTheLeader_AnotherMemberTakesOver) {
  ForEachSeed([](Cast& cast, uint64_t /*seed*/) {
    cast.group.member(cast.first).disk().Hang();

    ASSERT_TRUE(cast.ElectsAnother(seconds(3)));

    const uint64_t succeeded = cast.load.succeeded();
    EXPECT_TRUE(
        cast.group.RunUntil(seconds(60), [&] { return cast.load.succeeded() > succeeded; }));
  });
}

}  // namespace
}  // namespace mr::sim
