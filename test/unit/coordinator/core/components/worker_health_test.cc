#include "coordinator/core/components/worker_health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/unit/coordinator/support/one_job.h"

namespace mr::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using test::OneJob;
using testing::ElementsAre;
using testing::HasSubstr;

class WorkerHealthTest : public testing::Test {
 protected:
  Time now() const { return one_.clock.Read().mono; }
  Attempt AttemptOn(WorkerId worker) const {
    Attempt attempt;
    attempt.id = {OneJob::Map(0), 0, 1};
    attempt.worker = {worker, SessionId{1}};
    attempt.assigned_at = now();
    return attempt;
  }
  // Fails `times` attempts on `bad_`, 5 ms after their start.
  void Fail(int times, wire::FailureCause cause = wire::FailureCause::kIo) {
    wire::Failure failure;
    failure.cause = cause;
    failure.message = "no such file";
    for (int i = 0; i < times; ++i) {
      const Attempt attempt = AttemptOn(bad_);
      one_.clock.Advance(milliseconds(5));
      health_.Failed(attempt, failure, now());
    }
  }
  void Succeed(WorkerId worker) { health_.Succeeded(AttemptOn(worker), now()); }
  bool IsBlackHole() const { return health_.IsBlackHole(bad_, one_.runs, now()); }

  OneJob one_{9, 1};
  const WorkerId bad_ = one_.AddWorker("bad");
  const WorkerId good_ = one_.AddWorker("good");
  WorkerHealth health_;
};

TEST_F(WorkerHealthTest, CountFailure_ExcludesTheWorkerFromTheJobAfterThree) {
  EXPECT_FALSE(health_.CountFailure(OneJob::kId, bad_));
  EXPECT_FALSE(health_.CountFailure(OneJob::kId, bad_));
  EXPECT_FALSE(health_.Excludes(OneJob::kId, bad_));
  EXPECT_TRUE(health_.CountFailure(OneJob::kId, bad_));
  EXPECT_TRUE(health_.Excludes(OneJob::kId, bad_));
  EXPECT_FALSE(health_.Excludes(OneJob::kId, good_));
  EXPECT_FALSE(health_.Excludes(JobId{2, 1}, bad_));
  health_.Forgive(OneJob::kId);
  EXPECT_FALSE(health_.Excludes(OneJob::kId, bad_));
}

TEST_F(WorkerHealthTest, Forgive_CoversWorkersThatHaveNotReturnedYet) {
  for (int i = 0; i < 3; ++i) health_.CountEarlierFailure(OneJob::kId, "bad");
  health_.Forgive(OneJob::kId);
  health_.Met(bad_, "bad");
  EXPECT_FALSE(health_.Excludes(OneJob::kId, bad_));
}

TEST_F(WorkerHealthTest, Met_CountsFailuresOfEarlierLives) {
  for (int i = 0; i < 3; ++i) health_.CountEarlierFailure(OneJob::kId, "bad");
  EXPECT_FALSE(health_.Excludes(OneJob::kId, bad_));
  health_.Met(bad_, "bad");
  health_.Met(good_, "good");
  EXPECT_TRUE(health_.Excludes(OneJob::kId, bad_));
  EXPECT_FALSE(health_.Excludes(OneJob::kId, good_));
}

TEST_F(WorkerHealthTest, BlackHole_FailsFiveTimesWhileAnotherWorkerSucceeds) {
  Fail(4);
  Succeed(good_);
  EXPECT_FALSE(IsBlackHole());
  Fail(1);
  EXPECT_TRUE(IsBlackHole());
  EXPECT_THAT(health_.QuarantineBlackHole(bad_, one_.runs, now()), ElementsAre(OneJob::kId));
  EXPECT_TRUE(health_.IsQuarantined(bad_));
  EXPECT_THAT(health_.ReasonFor(bad_), HasSubstr("no such file"));
}

TEST_F(WorkerHealthTest, JobThatFailsEverywhere_IsNotTheWorkersFault) {
  Fail(20);
  EXPECT_FALSE(IsBlackHole());
}

// The other attempt has run much longer than the failed ones.
TEST_F(WorkerHealthTest, BlackHole_FailsWhileAnotherWorkerRunsAnAttemptForLong) {
  one_.Start(OneJob::Map(1), good_);
  Fail(5);
  EXPECT_FALSE(IsBlackHole());
  one_.clock.Advance(seconds(3));
  EXPECT_TRUE(IsBlackHole());
}

TEST_F(WorkerHealthTest, FailuresThatSayNothing_DoNotCount) {
  Succeed(good_);
  Fail(9, wire::FailureCause::kFetch);
  Fail(9, wire::FailureCause::kBadParameter);
  EXPECT_FALSE(IsBlackHole());
}

TEST_F(WorkerHealthTest, Probation_EndsWithOneFailureOrOneSuccess) {
  Fail(5);
  Succeed(good_);
  health_.QuarantineBlackHole(bad_, one_.runs, now());
  EXPECT_FALSE(health_.MayProbe(bad_, now() + seconds(9)));
  EXPECT_TRUE(health_.MayProbe(bad_, now() + seconds(10)));
  health_.BeginProbing(bad_);
  EXPECT_TRUE(health_.IsProbing(bad_));
  EXPECT_FALSE(health_.IsQuarantined(bad_));

  Fail(1);
  ASSERT_TRUE(IsBlackHole());
  health_.QuarantineBlackHole(bad_, one_.runs, now());
  EXPECT_FALSE(health_.MayProbe(bad_, now() + seconds(19))) << "longer than the first time";
  health_.BeginProbing(bad_);

  EXPECT_TRUE(health_.Succeeded(AttemptOn(bad_), now()));
  EXPECT_FALSE(health_.IsProbing(bad_));
  EXPECT_FALSE(health_.Succeeded(AttemptOn(bad_), now()));
}

TEST_F(WorkerHealthTest, Unreached_IsBelievedOfTwoReaders) {
  EXPECT_FALSE(health_.Unreached(bad_, "good", 2));
  EXPECT_FALSE(health_.Unreached(bad_, "good", 2));
  EXPECT_TRUE(health_.Unreached(bad_, "third", 2));
  health_.QuarantineUnreached(one_.worker(bad_), now());
  EXPECT_THAT(health_.ReasonFor(bad_), HasSubstr("tcp://bad (tried by good, third)"));
}

TEST_F(WorkerHealthTest, Unreached_IsBelievedOfTheOnlyOtherWorkerTwice) {
  EXPECT_FALSE(health_.Unreached(bad_, "good", 1));
  EXPECT_TRUE(health_.Unreached(bad_, "good", 1));
}

TEST_F(WorkerHealthTest, Reached_ForgetsFailedFetches) {
  one_.CompleteMap(one_.Start(OneJob::Map(2), bad_));
  EXPECT_FALSE(health_.Unreached(bad_, "good", 1));
  health_.Reached(good_, OneJob::kId, one_.workers);
  EXPECT_FALSE(health_.Unreached(bad_, "good", 1));
}

}  // namespace
}  // namespace mr::coordinator
