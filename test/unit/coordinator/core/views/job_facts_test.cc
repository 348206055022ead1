#include "coordinator/core/views/job_facts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;
using testing::IsEmpty;

class JobFactsTest : public testing::Test {
 protected:
  JobFacts FactsOf(JobId job) const { return MakeJobFacts(parts_.core, parts_.core.JobOf(job)); }
  test::CoreParts parts_;
};

TEST_F(JobFactsTest, CompletedMaps_GivePartitionsAndCounts) {
  const JobId job = parts_.Submit(test::MakeSpec(2, 3));
  const WorkerId worker = parts_.Register("a", 2);
  for (int i = 0; i < 2; ++i) parts_.Succeed(parts_.Ask(worker).value());
  const JobFacts facts = FactsOf(job);
  EXPECT_EQ(facts.slots, 2u);
  EXPECT_EQ(facts.reducers, 3u);
  EXPECT_EQ(facts.maps_completed, 2u);
  EXPECT_EQ(facts.map.tasks, 2u);
  EXPECT_EQ(facts.partitions.largest_bytes, 20u);
  EXPECT_EQ(facts.partitions.median_bytes, 20u);
  EXPECT_EQ(facts.failures.failed, 0u);
}

TEST_F(JobFactsTest, CombinersShareOfTheMapsTime) {
  const JobId job = parts_.Submit(test::MakeSpec(2, 1));
  const WorkerId worker = parts_.Register("a", 2);
  const AttemptId first = parts_.Ask(worker).value(), second = parts_.Ask(worker).value();
  parts_.Advance(seconds(10));
  wire::AttemptOutcome outcome = test::MakeSuccess(first, 1);
  outcome.times.stages.combine_ms = 3'000;
  parts_.lifecycle.OnOutcome(parts_.worker(worker), outcome);
  EXPECT_EQ(FactsOf(job).combine_percent, 30u);
  parts_.Succeed(second);
  EXPECT_EQ(FactsOf(job).combine_percent, 15u);
}

TEST_F(JobFactsTest, MedianTime_LeavesOutEmptyMaps) {
  const JobId job = parts_.Submit(test::MakeSpec(3, 1));
  const WorkerId worker = parts_.Register("a");
  for (const int records : {0, 0, 9}) {
    wire::AttemptOutcome outcome = test::MakeSuccess(parts_.Ask(worker).value(), 1);
    outcome.counters["mr.map_input_records"] = records;
    parts_.Advance(seconds(1 + records));
    parts_.lifecycle.OnOutcome(parts_.worker(worker), outcome);
  }
  EXPECT_EQ(FactsOf(job).map.median_ms, 10'000);
}

TEST_F(JobFactsTest, RunningTask_HasItsTimeSoFarAndItsBackup) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 1));
  const AttemptId attempt = parts_.Ask(parts_.Register("a")).value();
  parts_.Advance(seconds(7));
  parts_.BackUp(attempt.task, parts_.Register("b"));
  const JobFacts facts = FactsOf(job);
  ASSERT_EQ(facts.map.slowest.size(), 1u);
  const TaskTime& task = facts.map.slowest[0];
  EXPECT_EQ(task.task, attempt.task);
  EXPECT_EQ(task.ms, 7'000);
  EXPECT_EQ(task.worker, "a");
  EXPECT_EQ(task.backup_on, "b");
  EXPECT_TRUE(task.running);
}

TEST_F(JobFactsTest, Failures_AreGroupedByTheirKind) {
  const JobId job = parts_.Submit(test::MakeSpec(3, 1));
  const WorkerId worker = parts_.Register("a", 3);
  std::vector<AttemptId> attempts;
  for (int i = 0; i < 3; ++i) attempts.push_back(parts_.Ask(worker).value());
  parts_.Fail(attempts[0], wire::FailureCause::kTimeout, "too slow");
  parts_.Fail(attempts[1], wire::FailureCause::kException, "not a number: 'a'");
  parts_.Fail(attempts[2], wire::FailureCause::kException, "not a number: 'b'");
  const FailureFacts failures = FactsOf(job).failures;
  EXPECT_EQ(failures.attempts, 3u);
  EXPECT_EQ(failures.failed, 3u);
  EXPECT_EQ(failures.times, 2u);
  EXPECT_THAT(failures.cause, HasSubstr("not a number: 'a'"));
  EXPECT_EQ(failures.task, attempts[1].task);
  EXPECT_TRUE(failures.replayable);
}

TEST_F(JobFactsTest, CurrentFindings_AreComputedOnceASecond) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 1));
  parts_.Advance(seconds(12));
  ASSERT_EQ(CurrentFindings(parts_.core, job).size(), 1u);
  EXPECT_EQ(CurrentFindings(parts_.core, job)[0].text,
            "no task has run for 12 s: no worker is connected");
  ASSERT_TRUE(parts_.Ask(parts_.Register("a")).has_value());
  EXPECT_EQ(CurrentFindings(parts_.core, job).size(), 1u) << "still the same second";
  parts_.Advance(seconds(1));
  EXPECT_THAT(CurrentFindings(parts_.core, job), IsEmpty());
}

}  // namespace
}  // namespace mr::coordinator
