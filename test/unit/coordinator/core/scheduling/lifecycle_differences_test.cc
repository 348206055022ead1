// Maps that are not deterministic: what the warning says, and how long it waits for the record.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/core/scheduling/lifecycle.h"
#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;

class LifecycleDifferencesTest : public testing::Test {
 protected:
  explicit LifecycleDifferencesTest(wire::Audit audit = wire::Audit::kWarn)
      : job_(parts_.Submit(SpecWith(audit))) {}

  static wire::JobSpec SpecWith(wire::Audit audit) {
    wire::JobSpec spec = test::MakeSpec(1, 1);
    spec.config.faults.audit = audit;
    return spec;
  }
  // The backup on b wins. Then the first attempt completes on a, with other records.
  AttemptId LoseWithOtherRecords(uint64_t segment_bytes = 10) {
    const AttemptId slow = *parts_.Ask(a_);
    const AttemptId backup = parts_.BackUp(slow.task, b_);
    wire::AttemptOutcome first = test::MakeSuccess(backup, 1);
    std::get<wire::MapResult>(*first.result).partition_bytes = {segment_bytes};
    parts_.lifecycle.OnOutcome(parts_.worker(b_), first);
    outcome_ = test::MakeSuccess(slow, 1);
    std::get<wire::MapResult>(*outcome_.result).partition_digests = {8};
    parts_.lifecycle.OnOutcome(parts_.worker(a_), outcome_);
    return slow;
  }
  std::vector<std::string> warnings() { return parts_.core.RunOf(job_).warnings; }
  std::vector<AttemptId> Dropped() { return parts_.worker(a_).drop_outputs.Tell(true); }
  void EndOverdue() {
    const CoreContext& core = parts_.core;
    parts_.lifecycle.EndComparisons(core.comparisons.Overdue(core.workers, core.now.mono));
  }

  test::CoreParts parts_;
  const JobId job_;
  const WorkerId a_ = parts_.Register("a"), b_ = parts_.Register("b");
  wire::AttemptOutcome outcome_;
};

TEST_F(LifecycleDifferencesTest, WorkerFindsTheFirstRecord_AndDropsItsOutputAfterwards) {
  const AttemptId loser = LoseWithOtherRecords();
  const auto asked = parts_.core.comparisons.OpenFor(a_);
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_EQ(asked[0].now.attempt, loser);
  EXPECT_EQ(asked[0].before.worker.worker, b_);
  parts_.lifecycle.OnOutcome(parts_.worker(a_), outcome_);  // the report is repeated
  EXPECT_THAT(warnings(), IsEmpty());
  EXPECT_THAT(Dropped(), IsEmpty());

  const wire::RecordDifference record{0, "\"x\"", "\"0.31\"", ""};
  parts_.lifecycle.OnCompared(b_, {loser, record});
  EXPECT_THAT(warnings(), IsEmpty()) << "another worker was asked";
  parts_.lifecycle.OnCompared(a_, {loser, record});
  parts_.lifecycle.OnCompared(a_, {loser, record});
  EXPECT_THAT(warnings(),
              ElementsAre(AllOf(
                  HasSubstr("; first difference at key \"x\": \"0.31\" before, no value now. The"),
                  EndsWith("may differ from run to run."))));
  EXPECT_THAT(Dropped(), ElementsAre(loser));
}

TEST_F(LifecycleDifferencesTest, WithoutAnAnswer_TheWarningSaysHowToFindTheRecord) {
  const AttemptId loser = LoseWithOtherRecords();
  EndOverdue();
  EXPECT_THAT(warnings(), IsEmpty());
  parts_.Advance(MapComparisons::kPatience);
  EndOverdue();
  EXPECT_THAT(warnings(), ElementsAre(EndsWith("mrsubmit replay j1-m0 --all")));
  EXPECT_THAT(Dropped(), ElementsAre(loser));
}

TEST_F(LifecycleDifferencesTest, WorkerThatStops_IsNotWaitedFor) {
  LoseWithOtherRecords();
  parts_.worker(a_).draining = true;
  EndOverdue();
  EXPECT_THAT(warnings(), ElementsAre(EndsWith("--all")));
}

TEST_F(LifecycleDifferencesTest, EndOfTheJob_DoesNotWait) {
  LoseWithOtherRecords();
  parts_.lifecycle.BeginFinish(job_, false, true, "killed");
  EXPECT_THAT(warnings(), IsEmpty());
  parts_.Succeed(*parts_.Ask(b_));  // the cleanup
  EXPECT_EQ(parts_.core.JobOf(job_).stage, JobStage::kEnded);
  EXPECT_THAT(warnings(), ElementsAre(EndsWith("mrsubmit replay j1-m0 --all")));
  EXPECT_THAT(parts_.core.comparisons.OpenFor(a_), IsEmpty());
}

TEST_F(LifecycleDifferencesTest, LargeOutputs_AreNotCompared) {
  const AttemptId loser = LoseWithOtherRecords(wire::kMaxComparedBytes + 1);
  EXPECT_THAT(warnings(), ElementsAre(EndsWith("--all")));
  EXPECT_THAT(Dropped(), ElementsAre(loser));
}

class LifecycleStrictAuditTest : public LifecycleDifferencesTest {
 protected:
  LifecycleStrictAuditTest() : LifecycleDifferencesTest(wire::Audit::kFail) {}
};

TEST_F(LifecycleStrictAuditTest, JobFailsAtOnce) {
  LoseWithOtherRecords();
  EXPECT_EQ(parts_.core.JobOf(job_).stage, JobStage::kFinishing);
  EXPECT_THAT(parts_.core.comparisons.OpenFor(a_), IsEmpty());
}

}  // namespace
}  // namespace mr::coordinator
