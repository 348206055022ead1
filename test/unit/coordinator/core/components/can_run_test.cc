#include "coordinator/core/components/can_run.h"

#include <gtest/gtest.h>

#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

wire::JobSpec WideJob(uint32_t slots) {
  wire::JobSpec spec = test::MakeSpec(2, 1);
  spec.config.limits.slots_per_task = slots;
  spec.config.code.plugin_build.abi_major = 2;
  return spec;
}

class CanRunTest : public testing::Test {
 protected:
  Obstacle ObstacleOf(WorkerId worker, Phase phase = Phase::kMap) {
    return ObstacleFor(core_, core_.JobOf(job_), phase, parts_.worker(worker));
  }
  // A fetch from the worker has failed twice.
  void Quarantine(WorkerId worker) {
    core_.health.Unreached(worker, "reader", 1);
    core_.health.QuarantineUnreached(parts_.worker(worker), core_.now.mono);
  }

  test::CoreParts parts_;
  CoreContext& core_ = parts_.core;
  const JobId job_ = parts_.Submit(WideJob(2));
  const WorkerId a_ = parts_.Register("a"), b_ = parts_.Register("b");
};

// Each new obstacle comes before those that are there already.
TEST_F(CanRunTest, ObstacleFor_IsTheFirstOfAll) {
  Worker& worker = parts_.worker(a_);
  EXPECT_EQ(ObstacleOf(a_), Obstacle::kNone);
  for (uint32_t i = 0; i < kFailuresToExclude; ++i) core_.health.CountFailure(job_, a_);
  EXPECT_EQ(ObstacleOf(a_), Obstacle::kExcluded);
  worker.info.slots = 1;
  EXPECT_EQ(ObstacleOf(a_), Obstacle::kSlots);
  worker.info.abi_major = 1;
  EXPECT_EQ(ObstacleOf(a_), Obstacle::kAbi);
  worker.trouble = "scratch is full";
  EXPECT_EQ(ObstacleOf(a_), Obstacle::kTrouble);
  Quarantine(a_);
  EXPECT_EQ(ObstacleOf(a_), Obstacle::kQuarantined);
  worker.taken_out = true;
  EXPECT_EQ(ObstacleOf(a_), Obstacle::kTakenOut);
  worker.told_to_leave = true;
  EXPECT_EQ(ObstacleOf(a_), Obstacle::kStopping);
  worker.alive = false;
  EXPECT_EQ(ObstacleOf(a_), Obstacle::kGone);
  EXPECT_EQ(ObstacleOf(b_), Obstacle::kNone);
}

TEST_F(CanRunTest, ObstacleFor_FinishTask_NeedsOneSlotAndNoPlugin) {
  Worker& worker = parts_.worker(a_);
  worker.info.slots = 1;
  worker.info.abi_major = 1;
  worker.trouble = "scratch is full";
  EXPECT_EQ(ObstacleOf(a_, Phase::kFinish), Obstacle::kNone);
}

TEST_F(CanRunTest, AnotherMayReach_OnceAndOnlyWhereTheTaskHasNotFailed) {
  const TaskId map{job_, Phase::kMap, 0};
  const auto fail_on = [&](const std::string& worker, uint32_t number) {
    wire::Failure failure;
    failure.cause = wire::FailureCause::kBadInput;
    core_.Commit(wire::AttemptFailed{{map, number, 1}, worker, failure, 1});
  };
  const auto may = [&] {
    return AnotherMayReach(core_, core_.JobOf(job_), map, parts_.worker(a_));
  };
  EXPECT_FALSE(may()) << "nothing has failed";
  fail_on("a", 0);
  EXPECT_TRUE(may());
  parts_.worker(b_).taken_out = true;
  EXPECT_FALSE(may());
  parts_.worker(b_).taken_out = false;
  fail_on("b", 1);
  parts_.Register("c");
  EXPECT_FALSE(may()) << "two workers could not read it";
}

TEST_F(CanRunTest, HasWork_RespectsMaxRunning) {
  const auto has_work = [&] { return HasWork(core_, core_.JobOf(job_), core_.RunOf(job_)); };
  core_.Commit(wire::JobChanged{job_, std::nullopt, "", 1, {}});
  EXPECT_TRUE(has_work());
  const std::optional<AttemptId> map = parts_.Ask(a_);
  ASSERT_TRUE(map.has_value());
  EXPECT_FALSE(has_work());
  parts_.Succeed(*map);
  EXPECT_TRUE(has_work());
}

TEST_F(CanRunTest, IsDispensable_UnlessAJobNeedsTheWorker) {
  const auto dispensable = [&](WorkerId id) { return IsDispensable(core_, parts_.worker(id)); };
  EXPECT_TRUE(dispensable(a_));
  const WorkerId large = parts_.Register("large", 4);
  EXPECT_TRUE(dispensable(large));
  parts_.Submit(WideJob(4));
  EXPECT_FALSE(dispensable(large)) << "it is the only one with four slots";
  EXPECT_TRUE(dispensable(a_));
  for (const WorkerId other : {b_, large}) parts_.worker(other).trouble = "scratch is full";
  EXPECT_FALSE(dispensable(a_));
}

}  // namespace
}  // namespace mr::coordinator
