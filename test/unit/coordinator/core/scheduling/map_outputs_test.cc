#include "coordinator/core/scheduling/map_outputs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using std::chrono::minutes;
using test::CoreParts;
using testing::ElementsAre;
using testing::IsEmpty;

// Both maps of a job have run on one worker.
class MapOutputsTest : public testing::Test {
 protected:
  MapOutputsTest() {
    for (AttemptId& map : maps_) {
      map = *parts_.Ask(holder_);
      parts_.Succeed(map);
    }
  }
  // The `number`th attempt of the reduce could not fetch from `source`.
  void FailToFetch(const AttemptId& source, uint32_t number, WorkerId reader,
                   const std::string& type = "") {
    wire::Failure failure;
    failure.cause = wire::FailureCause::kFetch;
    failure.type = type;
    failure.failed_source = source;
    parts_.outputs.OnFetchFailure(parts_.worker(reader), {{job_, Phase::kReduce, 0}, number, 1},
                                  failure);
  }
  size_t held() { return parts_.worker(holder_).map_outputs.size(); }
  std::string CauseOf(const AttemptId& map) { return parts_.core.AttemptOf(map).cause; }

  CoreParts parts_;
  const JobId job_ = parts_.Submit(test::MakeSpec(2, 1));
  const WorkerId holder_ = parts_.Register("holder"), reader_ = parts_.Register("reader");
  AttemptId maps_[2];
};

TEST_F(MapOutputsTest, Lose_TakesTheMapOutOfTheSumsAndRunsItAgain) {
  const JobRun& run = parts_.core.RunOf(job_);
  parts_.outputs.Lose(maps_[0], "the disk is gone");
  EXPECT_EQ(parts_.core.JobOf(job_).partitions.all_bytes, 20u) << "the reduce will read as much";
  EXPECT_EQ(run.counters.at("records"), 5);
  EXPECT_EQ(run.input_bytes_done, 100u);
  EXPECT_TRUE(run.pool.MayStart(maps_[0].task));
  EXPECT_EQ(CauseOf(maps_[0]), "the disk is gone");
  EXPECT_THAT(parts_.worker(holder_).map_outputs, ElementsAre(maps_[1]));
  EXPECT_THAT(parts_.worker(holder_).drop_outputs.Tell(true), ElementsAre(maps_[0]));
}

TEST_F(MapOutputsTest, OnFetchFailure_ThreeReports_LoseTheOutput) {
  for (const uint32_t number : {0, 1, 1}) FailToFetch(maps_[0], number, holder_);
  EXPECT_EQ(held(), 2u) << "one of them was repeated";
  FailToFetch(maps_[0], 2, holder_);
  EXPECT_EQ(held(), 1u);
  EXPECT_EQ(CauseOf(maps_[0]), "3 reduces could not fetch it");
}

TEST_F(MapOutputsTest, OnFetchFailure_MissingOrDamaged_LosesItAtOnce) {
  FailToFetch(maps_[0], 0, reader_, "time-out");
  EXPECT_EQ(held(), 2u);
  FailToFetch(maps_[0], 1, reader_, "not found");
  FailToFetch(maps_[1], 1, reader_, "data loss");
  EXPECT_EQ(held(), 0u);
  EXPECT_EQ(CauseOf(maps_[1]), "its worker does not have it");
}

TEST_F(MapOutputsTest, OnFetchFailure_OfAnotherOutput_IsIgnored) {
  AttemptId newer = maps_[0], foreign = maps_[0], reduce = maps_[0], beyond = maps_[0];
  newer.number = 1;
  foreign.task.job.nonce = 1;
  reduce.task.phase = Phase::kReduce;
  beyond.task.index = 99;
  for (const AttemptId& source : {newer, foreign, reduce, beyond})
    FailToFetch(source, 0, reader_, "not found");
  EXPECT_EQ(held(), 2u);
}

TEST_F(MapOutputsTest, OnFetchFailure_OfTwoWorkers_QuarantinesTheHolder) {
  const WorkerId third = parts_.Register("third");
  FailToFetch(maps_[0], 0, reader_);
  EXPECT_FALSE(parts_.core.health.IsQuarantined(holder_));
  FailToFetch(maps_[1], 1, third);
  EXPECT_TRUE(parts_.core.health.IsQuarantined(holder_));
  EXPECT_EQ(held(), 0u);
  EXPECT_EQ(CauseOf(maps_[0]), "worker holder cannot be reached");
}

TEST_F(MapOutputsTest, OnFetchFailure_Quarantine_KeepsTheOutputsOfOtherJobs) {
  wire::JobSpec spec = test::MakeSpec(2, 1, "/other");
  spec.config.limits.priority = wire::Priority::kHigh;
  parts_.Submit(spec);
  const AttemptId other = parts_.Ask(holder_).value();
  parts_.Succeed(other);
  FailToFetch(maps_[0], 0, reader_);
  FailToFetch(maps_[1], 1, reader_);
  EXPECT_THAT(parts_.worker(holder_).map_outputs, ElementsAre(other));
}

TEST_F(MapOutputsTest, Keep_OutputsOfAKilledJobForAnHour) {
  parts_.lifecycle.BeginFinish(job_, false, true, "killed");
  parts_.Succeed(*parts_.Ask(reader_));  // the cleanup
  ASSERT_EQ(parts_.core.JobOf(job_).stage, JobStage::kEnded);
  EXPECT_THAT(parts_.worker(holder_).kept_jobs.Tell(false), ElementsAre(job_));
  parts_.Advance(minutes(59));
  parts_.outputs.DropExpired();
  EXPECT_THAT(parts_.core.takeovers.KeptBy(holder_), ElementsAre(maps_[0], maps_[1]));
  parts_.Advance(minutes(1));
  parts_.outputs.DropExpired();
  EXPECT_THAT(parts_.core.takeovers.KeptBy(holder_), IsEmpty());
  EXPECT_THAT(parts_.worker(holder_).kept_jobs.Tell(false), IsEmpty());
  EXPECT_THAT(parts_.worker(holder_).ended_jobs.Tell(false), ElementsAre(job_));
}

TEST_F(MapOutputsTest, Adopt_AfterARestart_OnlyWhatHasWonAndIsMissing) {
  CoreParts next = CoreParts::AfterRestartOf(parts_);
  Worker& first = next.worker(next.Register("first"));
  AttemptId loser = maps_[0];
  loser.number = 1;
  next.outputs.Adopt(first, loser);
  EXPECT_THAT(first.map_outputs, IsEmpty());
  next.outputs.Adopt(first, maps_[0]);
  EXPECT_THAT(next.core.RunOf(job_).pool.unplaced(), ElementsAre(1u));
  Worker& second = next.worker(next.Register("second"));
  next.outputs.Adopt(second, maps_[0]);
  EXPECT_THAT(second.map_outputs, IsEmpty()) << "the first worker has it";
}

}  // namespace
}  // namespace mr::coordinator
