// How the agent's core keeps and releases the processes and map outputs of jobs.
#include "test/unit/worker/agent/core/agent_core_fixture.h"

namespace mr::worker {
namespace {

TEST_F(AgentCoreTest, Slot_ProcessIsReusedForTheSameJobOnly) {
  Register();
  const uint32_t slot = Run(Map(0));
  Step(TaskReported{slot, Good(Map(0))});
  Note();
  AnswerReport({.recorded = {Map(0)}});
  Run(Map(1));
  EXPECT_TRUE(All<StartAttempt>().front().reuse);
  EXPECT_EQ(All<StartAttempt>().front().slot, slot);
  Step(TaskReported{slot, Good(Map(1))});
  Note();
  Run(Map(0, 2));
  EXPECT_FALSE(All<StartAttempt>().front().reuse);
}

TEST_F(AgentCoreTest, Slot_ProcessOfTheOldPluginIsNotReused) {
  Register();
  const uint32_t slot = Run(Map(0));
  Step(TaskReported{slot, Good(Map(0))});
  Note();
  AnswerReport({.recorded = {Map(0)}});
  wire::Assignment changed = AssignmentOf(Map(1));
  changed.config.code.plugin_sha256 = "def";
  Answer(Channel::kWork, wire::WorkResponse{wire::WorkVerdict::kAssigned, {changed}});
  Step(PluginArrived{"def"});
  ASSERT_EQ(All<StartAttempt>().size(), 1u);
  EXPECT_FALSE(All<StartAttempt>().front().reuse);
  EXPECT_EQ(All<StopTask>().size(), 1u);
}

// A finish task runs no user code, so its process may have started without a plugin.
TEST_F(AgentCoreTest, Slot_ProcessOfAFinishTaskIsNotReusedForAMap) {
  Register();
  wire::Assignment finish = AssignmentOf({{JobId{1}, Phase::kFinish, 0}, 0, 1});
  finish.work = wire::FinishWork{};
  Answer(Channel::kWork, wire::WorkResponse{wire::WorkVerdict::kAssigned, {finish}});
  EXPECT_TRUE(All<FetchPlugin>().empty());
  ASSERT_EQ(All<StartAttempt>().size(), 1u);
  Step(TaskReported{All<StartAttempt>().front().slot, Good(finish.attempt)});
  Note();
  Run(Map(1));
  EXPECT_FALSE(All<StartAttempt>().front().reuse);
}

TEST_F(AgentCoreTest, Slot_ProcessOfAFailedAttemptIsNotReused) {
  Register();
  Run(Map(0));
  wire::AttemptOutcome failed;
  failed.attempt = Map(0);
  failed.failure = wire::Failure{};
  Step(TaskReported{0, failed});
  EXPECT_EQ(All<StopTask>().size(), 1u);
}

TEST_F(AgentCoreTest, EndedJob_DropsOutputsAndIdleProcesses) {
  Register();
  const uint32_t slot = Run(Map(0));
  Step(TaskReported{slot, Good(Map(0))});
  Note();
  AnswerReport({.recorded = {Map(0)}, .ended_jobs = {JobId{1}}});
  EXPECT_THAT(Text(), ::testing::IsSupersetOf({StrCat("stop the idle process of slot ", slot),
                                               std::string("drop j1")}));
}

TEST_F(AgentCoreTest, KeptJob_LosesItsProcessesButNotItsOutputs) {
  Register();
  wire::ReportResponse kept;
  kept.kept_jobs = {JobId{1}};
  Finish(Map(0), kept);
  EXPECT_EQ(All<StopTask>().size(), 1u);
  EXPECT_EQ(All<DropJob>().size(), 0u);
  EXPECT_EQ(All<KeepJob>().size(), 1u);
  After(5000);
  Note();
  Fence();
  const auto inventory = Sent<wire::RegisterRequest>();
  ASSERT_TRUE(inventory.has_value());
  EXPECT_THAT(inventory->map_outputs, ::testing::ElementsAre(Map(0)));
  wire::RegisterResponse keep;
  keep.keep_outputs = {Map(0)};
  Register(keep);
  EXPECT_EQ(All<DropAttempt>().size(), 0u);
}

// The coordinator asks where the outputs of two attempts differ, until it has the answer.
TEST_F(AgentCoreTest, Comparison_IsMadeOnce_AndReportedAtOnce) {
  Register();
  wire::MapComparison question;
  question.now.attempt = Map(0);
  for (const size_t comparisons : {1u, 0u}) {
    After(500);
    ASSERT_TRUE(Sent<wire::ReportRequest>());
    wire::ReportResponse response;
    response.comparisons = {question};
    AnswerReport(response);
    EXPECT_EQ(All<CompareOutputs>().size(), comparisons);
  }
  const wire::ComparedMaps compared{Map(0), wire::RecordDifference{0, "\"x\"", "1", "2"}};
  Step(MapsCompared{compared});
  const auto report = Sent<wire::ReportRequest>();
  ASSERT_TRUE(report);
  EXPECT_THAT(report->compared_maps, ::testing::ElementsAre(compared));
}

}  // namespace
}  // namespace mr::worker
