#include "coordinator/core/components/recovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/support/manual_clock.h"
#include "test/unit/coordinator/support/one_job.h"

namespace mr::coordinator {
namespace {

using std::chrono::seconds;
using test::OneJob;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr uint64_t kSecondLife = 2;

TEST(RecoverRun, CompletedMap_CountsAndItsOutputIsWaitedFor) {
  OneJob one(2, 1);
  one.CompleteMap(one.Start(OneJob::Map(0), one.AddWorker("w1")));

  const JobRun run = RecoverRun(one.job(), kSecondLife);

  EXPECT_EQ(run.pool.completed_count(Phase::kMap), 1u);
  EXPECT_THAT(run.pool.unplaced(), ElementsAre(0u));
  EXPECT_EQ(run.counters.at("records"), 5);
  EXPECT_TRUE(run.pool.held()) << "workers may run what seems to be pending";
  EXPECT_GT(run.version(), one.run().version()) << "watchers of the first life must see it as news";
}

TEST(RecoverRun, CommitOfSuccess_GoesOn) {
  OneJob one(1, 0);
  const AttemptId map{OneJob::Map(0), 0, 1};
  one.Record(wire::CommitGrantedRecord{map, {}});
  one.Record(wire::MapCompleted{
      map, {}, std::get<wire::MapResult>(*test::MakeSuccess(map, 0).result), {}, {}});
  one.Record(wire::JobFinishing{OneJob::kId, true, false, ""});
  const TaskId finish{OneJob::kId, Phase::kFinish, 0};
  JobRun run = RecoverRun(one.job(), kSecondLife);
  run.pool.Release();
  EXPECT_TRUE(run.pool.MayStart(finish));
}

TEST(MayAdopt, OnlyWhatTheRecordsLeaveOpen) {
  OneJob one(2, 1);
  const AttemptId map{OneJob::Map(0), 0, 1};
  const AttemptId first{OneJob::Reduce(0), 0, 1}, second{OneJob::Reduce(0), 1, 1};
  EXPECT_TRUE(MayAdopt(one.state, kSecondLife, map));
  EXPECT_FALSE(MayAdopt(one.state, kSecondLife, {OneJob::Map(0), 0, kSecondLife}))
      << "it is of this life, and has been given up";
  one.Record(wire::CommitGrantedRecord{second, {}});
  EXPECT_FALSE(MayAdopt(one.state, kSecondLife, first)) << "the other one may be publishing";
  EXPECT_TRUE(MayAdopt(one.state, kSecondLife, second));
  one.Record(wire::JobFinishing{OneJob::kId, false, true, "killed"});
  EXPECT_FALSE(MayAdopt(one.state, kSecondLife, map));
}

class RecoveryTest : public testing::Test {
 protected:
  RecoveryTest() {
    options_.settle = seconds(3);
    options_.lease = seconds(10);
    recovery_.Begin({OneJob::kId}, options_, start_);
  }
  CoreOptions options_;
  const Time start_ = ManualClock().Read().mono;
  Recovery recovery_;
};

TEST_F(RecoveryTest, SettlesFirstAndIsOverAfterALease) {
  EXPECT_TRUE(recovery_.settling());
  EXPECT_EQ(recovery_.next_deadline(), start_ + seconds(3));
  EXPECT_FALSE(recovery_.TakeSettled(start_ + seconds(2)));
  EXPECT_TRUE(recovery_.TakeSettled(start_ + seconds(3)));
  EXPECT_FALSE(recovery_.TakeSettled(start_ + seconds(3))) << "once";

  EXPECT_TRUE(recovery_.Awaits(OneJob::kId));
  EXPECT_EQ(recovery_.AwaitsUntil(OneJob::kId, start_), start_ + seconds(10));
  EXPECT_THAT(recovery_.TakeOverdue(start_ + seconds(9)), IsEmpty());
  EXPECT_THAT(recovery_.TakeOverdue(start_ + seconds(10)), ElementsAre(OneJob::kId));
  EXPECT_FALSE(recovery_.Awaits(OneJob::kId));
  EXPECT_EQ(recovery_.next_deadline(), Time::max());
}

TEST_F(RecoveryTest, CountWorkers_AllBack_EndsTheSettlingButNotTheWait) {
  recovery_.CountWorkers(1, 2, start_ + seconds(1));
  EXPECT_FALSE(recovery_.TakeSettled(start_ + seconds(1)));
  recovery_.CountWorkers(2, 2, start_ + seconds(1));
  EXPECT_TRUE(recovery_.TakeSettled(start_ + seconds(1)));
  EXPECT_TRUE(recovery_.Awaits(OneJob::kId));
}

TEST(Recovery, Begin_WithoutActiveJobs_WaitsForNothing) {
  Recovery recovery;
  recovery.Begin({}, {}, ManualClock().Read().mono);
  EXPECT_FALSE(recovery.settling());
  EXPECT_EQ(recovery.next_deadline(), Time::max());
}

}  // namespace
}  // namespace mr::coordinator
