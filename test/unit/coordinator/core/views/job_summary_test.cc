#include "coordinator/core/views/job_summary.h"

#include <gtest/gtest.h>

#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using std::chrono::seconds;
using test::CoreParts;

class JobSummaryTest : public testing::Test {
 protected:
  // What clients see of the job, without what belongs to the cluster.
  static wire::JobView ViewOf(CoreParts& parts, JobId job) {
    wire::WatchJobRequest request;
    request.job = job;
    request.details = true;
    wire::JobView view = parts.Send<wire::JobResponse>(request).job;
    view.version = 0;
    view.workers = view.slots_busy = view.slots_total = 0;
    view.kept_maps = 0;
    view.kept_until_unix_ms = 0;
    return view;
  }
  wire::AttemptOutcome Took(const AttemptId& attempt, Duration time) const {
    wire::AttemptOutcome outcome = test::MakeSuccess(
        attempt, parts_.core.JobOf(attempt.task.job).spec.config.shuffle.reducers);
    const int64_t ms = std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
    outcome.times = {parts_.core.now.unix_ms - ms, parts_.core.now.unix_ms, ms, 1 << 20};
    return outcome;
  }
  void ExpectSameAfterRestart(JobId job) {
    ASSERT_EQ(parts_.core.JobOf(job).stage, JobStage::kEnded);
    const wire::JobView before = ViewOf(parts_, job);
    CoreParts next = CoreParts::AfterRestartOf(parts_);
    EXPECT_EQ(ViewOf(next, job), before);
    const Result<State> saved = DecodeState(EncodeState(parts_.core.state()));
    ASSERT_TRUE(saved.has_value());
    EXPECT_EQ(saved->At(job).summary, parts_.core.JobOf(job).summary);
  }

  CoreParts parts_;
  const WorkerId a_ = parts_.Register("a"), b_ = parts_.Register("b");
};

TEST_F(JobSummaryTest, Success_LooksTheSameAfterARestart) {
  const JobId job = parts_.Submit(test::MakeSpec(2, 1));
  parts_.Advance(seconds(12));
  const AttemptId first = *parts_.Ask(a_), second = *parts_.Ask(a_);
  const AttemptId backup = parts_.BackUp(first.task, b_);
  parts_.Advance(seconds(3));
  // Completed in another order than that of the tasks.
  parts_.lifecycle.OnOutcome(parts_.worker(a_), Took(second, seconds(2)));
  parts_.lifecycle.OnOutcome(parts_.worker(b_), Took(backup, seconds(1)));
  parts_.Fail(first, wire::FailureCause::kCancelled, "another attempt of the task was first");
  parts_.Succeed(*parts_.Ask(b_));
  parts_.Succeed(*parts_.Ask(b_));  // the finish task

  const wire::JobSummary& summary = parts_.core.JobOf(job).summary;
  EXPECT_EQ(summary.map.backups, 1u);
  EXPECT_EQ(summary.map.backups_won, 1u);
  EXPECT_EQ(summary.map.durations_ms, (std::vector<uint32_t>{2'000, 1'000}));
  ExpectSameAfterRestart(job);
}

TEST_F(JobSummaryTest, Failure_LooksTheSameAfterARestart) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 1));
  parts_.Fail(*parts_.Ask(a_), wire::FailureCause::kFatal, "not a number: 'n/a'");
  parts_.Succeed(*parts_.Ask(b_));  // the cleanup
  ASSERT_TRUE(parts_.core.JobOf(job).summary.failure.has_value());
  ExpectSameAfterRestart(job);
}

TEST_F(JobSummaryTest, KilledBeforeItsStart_HasNoStart) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 1));
  parts_.lifecycle.BeginFinish(job, false, true, "killed by a user");
  EXPECT_EQ(parts_.core.JobOf(job).summary.started_unix_ms, 0);
  ExpectSameAfterRestart(job);
}

}  // namespace
}  // namespace mr::coordinator
