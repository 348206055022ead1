#include "coordinator/core/components/backups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/unit/coordinator/support/one_job.h"

namespace mr::coordinator {
namespace {

using std::chrono::seconds;
using test::OneJob;
using testing::ElementsAre;

// Three maps have taken 1 s each; the fourth is running on another worker.
class BackupsTest : public testing::Test {
 protected:
  BackupsTest() {
    for (uint32_t i = 0; i < 3; ++i) one_.CompleteMap(one_.Start(OneJob::Map(i), quick_));
    one_.Start(OneJob::Map(3), slow_);
  }
  bool Look(Duration after, bool possible = true) {
    return backups_.Look(one_.job(), one_.run(), suspects_, possible, start_ + after, seconds(1));
  }
  std::optional<TaskId> NextFor(WorkerId worker) {
    return backups_.NextFor(one_.job(), one_.run().pool, one_.worker(worker));
  }

  OneJob one_{4, 1};
  const WorkerId quick_ = one_.AddWorker("quick");
  const WorkerId slow_ = one_.AddWorker("slow");
  const Time start_ = one_.clock.Read().mono;
  Suspects suspects_;
  Backups backups_;
};

TEST_F(BackupsTest, Look_FindsATaskThatTakesMuchLongerThanTheOthers) {
  EXPECT_FALSE(Look(seconds(1)));
  EXPECT_TRUE(Look(seconds(5)));
  EXPECT_EQ(backups_.straggler_count(OneJob::kId), 1u);
  EXPECT_EQ(NextFor(quick_), OneJob::Map(3));
  EXPECT_EQ(NextFor(slow_), std::nullopt) << "it would be no faster there";
  EXPECT_NEAR(backups_.Begin(OneJob::Map(3)), 5, 0.1);
  EXPECT_EQ(NextFor(quick_), std::nullopt);
}

TEST_F(BackupsTest, Look_TakesProgressIntoAccount) {
  Attempt& attempt = one_.run().pool.At(one_.run().pool.At(OneJob::Map(3)).attempts[0].id);
  attempt.bytes_total = 100;
  attempt.bytes_done = 85;  // after 5 s, so about 1 s is left
  attempt.advanced_at = start_ + seconds(5);
  EXPECT_FALSE(Look(seconds(5)));
}

TEST_F(BackupsTest, Look_WithoutAnotherWorker_FindsNothing) {
  EXPECT_FALSE(Look(seconds(5), false));
  EXPECT_FALSE(Look(seconds(5) + std::chrono::milliseconds(999))) << "not due before the interval";
  EXPECT_TRUE(Look(seconds(6)));
}

TEST_F(BackupsTest, Look_WhileTasksOfThePhaseWait_FindsNothing) {
  const AttemptId lost = one_.run().pool.At(OneJob::Map(0)).attempts[0].id;
  one_.Record(wire::MapOutputLost{lost, ""});
  one_.run().pool.LoseOutput(lost);
  EXPECT_FALSE(Look(seconds(5)));
}

TEST_F(BackupsTest, NextFor_SkipsATaskThatHasFailedOnTheWorker) {
  one_.Record(wire::AttemptFailed{{OneJob::Map(3), 0, 1}, "quick", {}, 1});
  EXPECT_TRUE(Look(seconds(5)));
  EXPECT_EQ(NextFor(quick_), std::nullopt);
  EXPECT_EQ(NextFor(one_.AddWorker("third")), OneJob::Map(3));
}

TEST_F(BackupsTest, NextFor_SkipsAWorkerThatHasHadABackupOfTheTask) {
  TaskPool& pool = one_.run().pool;
  const AttemptId backup =
      pool.StartBackup(OneJob::Map(3), one_.worker(quick_).ref(), "quick", one_.clock.Read()).id;
  pool.End(backup, wire::AttemptState::kAborted, "exception", 1);
  EXPECT_TRUE(Look(seconds(5)));
  EXPECT_EQ(NextFor(quick_), std::nullopt);
  EXPECT_EQ(NextFor(one_.AddWorker("third")), OneJob::Map(3));
}

TEST_F(BackupsTest, MayCommit_WaitsForLosersButNotForEver) {
  const AttemptId loser{OneJob::Reduce(0), 1, 1};
  backups_.Lost(loser, slow_);
  EXPECT_FALSE(backups_.MayCommit(OneJob::kId, start_)) << "nothing is to be committed yet";
  backups_.LetCommitWait(OneJob::kId, start_ + seconds(2));
  EXPECT_EQ(backups_.next_deadline(), start_ + seconds(2));

  EXPECT_THAT(backups_.Reported(slow_, {loser}), ElementsAre(OneJob::kId));
  EXPECT_FALSE(backups_.MayCommit(OneJob::kId, start_));
  backups_.Reported(quick_, {});  // not the worker that runs it
  EXPECT_FALSE(backups_.MayCommit(OneJob::kId, start_));
  backups_.Reported(slow_, {});
  EXPECT_TRUE(backups_.MayCommit(OneJob::kId, start_));
  EXPECT_FALSE(backups_.MayCommit(OneJob::kId, start_)) << "once is enough";

  backups_.Lost(loser, slow_);
  backups_.LetCommitWait(OneJob::kId, start_ + seconds(2));
  EXPECT_TRUE(backups_.MayCommit(OneJob::kId, start_ + seconds(2)));
}

}  // namespace
}  // namespace mr::coordinator
