#include "coordinator/core/views/explain.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using testing::IsEmpty;

class ExplainTest : public testing::Test {
 protected:
  wire::ExplainResponse ExplainJob(JobId job) const {
    return Explain(parts_.core, parts_.core.JobOf(job), std::nullopt);
  }
  wire::ExplainResponse ExplainTask(const TaskId& task) const {
    return Explain(parts_.core, parts_.core.JobOf(task.job), task);
  }
  test::CoreParts parts_;
};

TEST_F(ExplainTest, ManyTasks_AreCountedAndTheFirstTenNamed) {
  const JobId job = parts_.Submit(test::MakeSpec(12, 1));
  const wire::ExplainResponse answer = ExplainJob(job);
  EXPECT_EQ(answer.summary,
            "j1 is queued: map 0 of 12 done, 0 running; reduce 0 of 1 done, 0 running");
  ASSERT_EQ(answer.waiting.size(), 2u);
  EXPECT_EQ(answer.waiting[0].count, 12u);
  EXPECT_EQ(answer.waiting[0].tasks.size(), 10u);
  EXPECT_EQ(answer.waiting[0].fix, "mrworker -c COORDINATOR, on each host");
  EXPECT_EQ(answer.waiting[1].reason,
            "reduces start when all maps are completed; 12 of 12 maps are not");
}

// An answer must stay short, even if each of 100,000 tasks has a reason of its own.
TEST_F(ExplainTest, MoreThan50Reasons_ShareTheLastGroup) {
  const JobId job = parts_.Submit(test::MakeSpec(60, 0));
  TaskPool& pool = parts_.core.RunOf(job).pool;
  for (uint32_t i = 0; i < 60; ++i) {
    const AttemptId attempt = pool.Start({job, Phase::kMap, i}, {}, "a", parts_.core.now).id;
    pool.End(attempt, wire::AttemptState::kAborted, StrCat("error ", i), 1, parts_.core.now.mono);
  }
  const std::vector<wire::WaitingTasks> waiting = ExplainJob(job).waiting;
  ASSERT_EQ(waiting.size(), 50u);
  EXPECT_EQ(waiting[48].reason,
            "it backs off for up to 5 s; its last attempt was aborted: error 48");
  EXPECT_EQ(waiting[49].reason, "several other reasons");
  EXPECT_EQ(waiting[49].fix, "mrsubmit tasks j1");
  EXPECT_EQ(waiting[49].count, 11u);
}

TEST_F(ExplainTest, WorkersThatTakeNoTasks_AreGroupedByReason) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 0));
  for (int i = 10; i < 21; ++i) parts_.worker(parts_.Register(StrCat("w", i))).taken_out = true;
  parts_.worker(parts_.Register("last")).draining = true;
  const wire::WaitingTasks why = ExplainJob(job).waiting.at(0);
  EXPECT_EQ(why.reason,
            "no worker takes tasks: 11 are drained by mrsubmit drain (w10, w11, w12, w13, w14, "
            "w15, w16, w17, w18, w19, …); 1 is being stopped (last)");
  EXPECT_EQ(why.fix, "mrsubmit drain --undo w10");
}

TEST_F(ExplainTest, WorkerWithAnOlderProtocol_IsNotBlamedOnThePlugin) {
  wire::JobSpec spec = test::MakeSpec(2, 0);
  spec.config.code.params["mr_hot_keys"] = "broadcast:left:0:0:16";
  const JobId job = parts_.Submit(spec);
  parts_.worker(parts_.Register("old")).info.minor = 2;
  EXPECT_EQ(ExplainJob(job).waiting.at(0).reason,
            "the job was planned for protocol 1.3, which no available worker speaks (old)");
}

// A worker on probation has free slots, but takes one task at a time.
TEST_F(ExplainTest, WorkerOnProbation_HasNoFreeSlotWhileItIsBusy) {
  const JobId job = parts_.Submit(test::MakeSpec(2, 0));
  const WorkerId a = parts_.Register("a", 4);
  parts_.core.health.Unreached(a, "b", 1);
  parts_.core.health.QuarantineUnreached(parts_.worker(a), parts_.core.now.mono);
  parts_.core.health.BeginProbing(a);
  const TaskId last{job, Phase::kMap, 1};
  EXPECT_EQ(ExplainTask(last).waiting.at(0).reason,
            "a slot is free on a, which has not asked for work yet");
  ASSERT_TRUE(parts_.Ask(a).has_value());
  EXPECT_EQ(
      ExplainTask(last).waiting.at(0).reason,
      "the only free slots are on a, on probation after a quarantine: one task at a time until "
      "one succeeds");
}

TEST_F(ExplainTest, RunningTask_IsWhereItsAttemptsAre) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 0));
  const WorkerId a = parts_.Register("a"), b = parts_.Register("b");
  const TaskId map{job, Phase::kMap, 0};
  ASSERT_TRUE(parts_.Ask(a).has_value());
  parts_.BackUp(map, b);
  EXPECT_EQ(ExplainTask(map).summary, "j1-m0 is running on a and on b (backup attempt)");
  EXPECT_THAT(ExplainTask(map).waiting, IsEmpty());
}

}  // namespace
}  // namespace mr::coordinator
