#include "worker/agent/core/results.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/wire/codec.h"
#include "test/unit/worker/agent/core/agent_core_fixture.h"

namespace mr::worker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

void Owe(Results& results, wire::AttemptOutcome outcome) {
  const uint64_t bytes = wire::RoomFor(outcome);
  results.Owe(std::move(outcome), true, bytes);
}

wire::ReportRequest ReportOf(const Results& results) {
  wire::ReportRequest report;
  results.AddTo(report);
  return report;
}

TEST(Results, Owe_IsReportedUntilRecorded) {
  Results results;
  Owe(results, Good(Map(0)));
  EXPECT_EQ(ReportOf(results).outcomes.size(), 1u);
  EXPECT_EQ(ReportOf(results).outcomes.size(), 1u) << "again";
  EXPECT_EQ(results.output_count(), 0u);
  results.Record(Map(0));
  EXPECT_THAT(ReportOf(results).outcomes, IsEmpty());
  EXPECT_EQ(results.output_count(), 1u) << "its output stays";
}

// Reports are limited. What does not fit counts as running until the next report.
TEST(Results, AddTo_LeavesLargeOutcomesForTheNextReport) {
  Results results;
  for (const uint32_t map : {0, 1, 2}) {
    wire::AttemptOutcome outcome = Good(Map(map));
    outcome.counters["x" + std::string(kMaxOutcomeBytes / 2 - 200, 'x')] = 1;
    Owe(results, std::move(outcome));
  }
  const wire::ReportRequest first = ReportOf(results);
  ASSERT_EQ(first.outcomes.size(), 2u);
  ASSERT_EQ(first.progress.size(), 1u);
  EXPECT_EQ(first.progress.front().attempt, Map(2));
  results.Record(Map(0));
  results.Record(Map(1));
  EXPECT_EQ(ReportOf(results).outcomes.size(), 1u);
  EXPECT_EQ(ReportOf(results).progress.size(), 0u);
}

TEST_F(AgentCoreTest, OutcomeThatNoReportHasRoomFor_FailsItsAttempt) {
  Register();
  wire::AttemptOutcome outcome = Good(Map(0));
  outcome.counters[std::string(kMaxOutcomeBytes, 'x')] = 1;
  Step(TaskReported{Run(Map(0)), std::move(outcome)});
  const wire::AttemptOutcome reported = Sent<wire::ReportRequest>().value().outcomes.at(0);
  EXPECT_FALSE(reported.result);
  EXPECT_THAT(reported.failure.value().message, testing::HasSubstr("Use fewer counters"));
}

TEST(Results, Inventory_HasRoomForTheNewestOutputs) {
  Results results;
  for (uint32_t map = 0; map <= kMaxInventory; ++map) {
    Owe(results, Good(Map(map)));
    results.Record(Map(map));
  }
  wire::RegisterRequest inventory;
  results.AddTo(inventory);
  ASSERT_EQ(inventory.map_outputs.size(), kMaxInventory);
  EXPECT_EQ(inventory.map_outputs.front(), Map(1));
  EXPECT_LT(wire::Encode(wire::Request{.cluster = {}, .body = inventory}).size(),
            wire::kMaxRequestBytes);
}

// A new session gets unrecorded outcomes as running attempts, and names those that it keeps.
TEST(Results, KeepOnly_ForgetsTheRest) {
  Results results;
  for (uint32_t map : {0, 1, 2, 3}) Owe(results, Good(Map(map)));
  results.Record(Map(2));
  results.Record(Map(3));
  wire::RegisterRequest inventory;
  results.AddTo(inventory);
  EXPECT_THAT(inventory.running, ElementsAre(Map(0), Map(1)));
  EXPECT_THAT(inventory.map_outputs, ElementsAre(Map(0), Map(1), Map(2), Map(3)));
  EXPECT_THAT(results.KeepOnly({Map(1)}, {Map(2)}), ElementsAre(Map(0), Map(3)));
  EXPECT_TRUE(results.Contains(Map(1)) && results.Contains(Map(2)));
  EXPECT_FALSE(results.Contains(Map(0)) || results.Contains(Map(3)));
}

TEST(Results, ServedCount_LeavesOutWhatIsKeptForResume) {
  Results results;
  for (const AttemptId& map : {Map(0, 1), Map(0, 2)}) {
    Owe(results, Good(map));
    results.Record(map);
  }
  results.KeepForResume(Map(0, 1).task.job);
  EXPECT_EQ(results.output_count(), 2u);
  EXPECT_EQ(results.served_count(), 1u);
  results.Drop(Map(0, 2).task.job);
  EXPECT_EQ(results.served_count(), 0u);
  EXPECT_EQ(results.output_count(), 1u);
}

}  // namespace
}  // namespace mr::worker
