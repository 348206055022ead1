// How jobs begin and end.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/wire/codec.h"
#include "common/wire/output_name.h"
#include "coordinator/core/coordinator_core.h"
#include "coordinator/core/scheduling/lifecycle.h"
#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using test::CoreParts;
using testing::ElementsAre;
using testing::IsEmpty;

class LifecycleJobsTest : public testing::Test {
 protected:
  const JobEntry& Entry(JobId job) const { return parts_.core.JobOf(job); }
  bool MayFinish(JobId job) const {
    return parts_.core.RunOf(job).pool.MayStart({job, Phase::kFinish, 0});
  }
  void Kill(JobId job) { parts_.lifecycle.BeginFinish(job, false, true, "killed"); }

  CoreParts parts_;
  const WorkerId a_ = parts_.Register("a"), b_ = parts_.Register("b");
};

// Otherwise its finish task could never be sent, and the job would never end.
TEST_F(LifecycleJobsTest, JobWithTooManyOutputFiles_FailsWhileItsCleanupStillFits) {
  const JobId job = parts_.Submit(test::MakeSpec(1000, 0));
  while (Entry(job).stage == JobStage::kActive) {
    wire::AttemptOutcome outcome = test::MakeSuccess(*parts_.Ask(a_), 0);
    auto& files = std::get<wire::MapResult>(*outcome.result).files;
    files.assign(1000, {});
    for (size_t i = 0; i < files.size(); ++i) {
      const std::string output = i == 0 ? "part" : std::string(200, 'n') + std::to_string(i);
      files[i].name = wire::OutputFileName(output, outcome.attempt.task, wire::Compression::kNone);
    }
    parts_.core.Commit(wire::CommitGrantedRecord{outcome.attempt, parts_.worker(a_).ref()});
    parts_.lifecycle.OnOutcome(parts_.worker(a_), outcome);
  }
  EXPECT_EQ(Entry(job).reason,
            "the list of its 58,000 output files, skipped records and failed tasks is above the "
            "limit of 32.0 MiB. Use fewer tasks or fewer named outputs, or split the job");
  EXPECT_EQ(parts_.Ask(a_)->task.phase, Phase::kFinish);
  EXPECT_LT(wire::Encode(parts_.core.actions.replies.back().response).size(),
            wire::kBlobChunkBytes);
}

TEST_F(LifecycleJobsTest, GcForget_SparesActiveJobsAndWhatTheyResume) {
  const JobId failed = parts_.Submit(test::MakeSpec(1, 1, "/failed"));
  const JobId other = parts_.Submit(test::MakeSpec(1, 1, "/other"));
  Kill(failed);
  Kill(other);
  wire::JobSpec again = test::MakeSpec(1, 1, "/again");
  again.config.resume_from = failed;
  parts_.Submit(again);
  EXPECT_EQ(parts_.Send<wire::GcResponse>(wire::GcRequest{true, {}, true}).jobs, 1u);
  EXPECT_EQ(parts_.Send<wire::GcResponse>(wire::GcRequest{false, {}, false}).jobs, 0u);
  EXPECT_EQ(parts_.core.state().jobs.size(), 3u);
  EXPECT_EQ(parts_.Send<wire::GcResponse>(wire::GcRequest{false, {}, true}).jobs, 1u);
  EXPECT_EQ(parts_.core.state().jobs.size(), 2u);
  EXPECT_EQ(parts_.core.state().Find(other), nullptr);
}

TEST_F(LifecycleJobsTest, RetryOfGcForget_SparesJobsThatHaveEndedSince) {
  const auto forget = [this] {
    parts_.clients.Handle({"token", 11, 1}, wire::GcRequest{false, {}, true});
  };
  const JobId job = parts_.Submit(test::MakeSpec(1, 1));
  forget();
  Kill(job);
  forget();
  EXPECT_NE(parts_.core.state().Find(job), nullptr);
}

TEST_F(LifecycleJobsTest, RetryOfKillingATask_SparesItsNextAttempt) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 1));
  const TaskId task = parts_.Ask(a_)->task;
  const auto kill = [&] {
    parts_.clients.Handle({"token", 11, 1}, wire::KillRequest{job, task, ""});
  };
  kill();
  const AttemptId next = parts_.Ask(b_).value();
  kill();
  EXPECT_TRUE(parts_.worker(b_).running.contains(next));
}

// The loser may still be writing to the output directory.
TEST_F(LifecycleJobsTest, Commit_WaitsThreeHeartbeatsForASilentLoser) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 0));
  const AttemptId first = *parts_.Ask(a_);
  parts_.BackUp(first.task, b_);
  parts_.Succeed(first);
  ASSERT_EQ(Entry(job).stage, JobStage::kFinishing);
  parts_.Advance(3 * parts_.core.options.heartbeat - milliseconds(1));
  parts_.lifecycle.CommitIfQuiet(parts_.core.RunOf(job));
  EXPECT_FALSE(MayFinish(job));
  parts_.Advance(milliseconds(1));
  parts_.lifecycle.CommitIfQuiet(parts_.core.RunOf(job));
  EXPECT_TRUE(MayFinish(job));
}

TEST_F(LifecycleJobsTest, Cleanup_WaitsUntilTheLastAttemptHasEnded) {
  const JobId job = parts_.Submit(test::MakeSpec(2, 0));
  const AttemptId first = *parts_.Ask(a_), second = *parts_.Ask(b_);
  Kill(job);
  EXPECT_EQ(parts_.core.RunOf(job).finish_by,
            parts_.core.now.mono + parts_.core.options.cleanup_timeout);
  parts_.Fail(first, wire::FailureCause::kCancelled, "cancelled");
  EXPECT_FALSE(MayFinish(job));
  parts_.lifecycle.OnOutcome(parts_.worker(b_), test::MakeSuccess(second, 0));
  EXPECT_TRUE(MayFinish(job));
  EXPECT_EQ(Entry(job).maps_completed, 0u) << "it completed too late";
}

// A map output is lost while the last reduce runs, which has fetched it already.
TEST_F(LifecycleJobsTest, Success_CountsALostMapAsCompletedAndStopsItsRepetition) {
  const JobId job = parts_.Submit(test::MakeSpec(2, 1));
  const AttemptId lost = *parts_.Ask(a_);
  parts_.Succeed(lost);
  parts_.Succeed(*parts_.Ask(a_));
  const AttemptId reduce = *parts_.Ask(b_);
  parts_.outputs.Lose(lost, "its worker was lost");
  const AttemptId again = *parts_.Ask(a_);
  ASSERT_EQ(again.task, lost.task);

  parts_.Succeed(reduce);

  const JobRun& run = parts_.core.RunOf(job);
  EXPECT_TRUE(Entry(job).success);
  EXPECT_EQ(Entry(job).maps_completed, 2u);
  EXPECT_EQ(run.pool.completed_count(Phase::kMap), 2u);
  EXPECT_EQ(run.counters.at("records"), 15);
  EXPECT_EQ(run.pool.At(again).cause, "all reduces are done, so its output is not needed");
  EXPECT_EQ(parts_.worker(a_).busy_slots, 0u);
}

TEST_F(LifecycleJobsTest, End_IsToldToWorkersThatHadATask) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 0));
  parts_.Succeed(*parts_.Ask(a_));
  parts_.Succeed(*parts_.Ask(a_));  // the finish task
  ASSERT_EQ(Entry(job).stage, JobStage::kEnded);
  EXPECT_THAT(parts_.worker(a_).ended_jobs.Tell(true), ElementsAre(job));
  EXPECT_THAT(parts_.worker(b_).ended_jobs.Tell(true), IsEmpty());
  EXPECT_THAT(parts_.core.active, IsEmpty());
}

// A failed commit is never the job's fault, but after ten of them on each of two workers the job
// fails all the same.
TEST_F(LifecycleJobsTest, Commit_FailsTenTimes_CleansUpInstead) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 0));
  parts_.Succeed(*parts_.Ask(a_));
  for (int i = 0; i < 20; ++i) {
    EXPECT_TRUE(Entry(job).success);
    parts_.Fail(*parts_.Ask(i < 10 ? a_ : b_), wire::FailureCause::kException, "read-only");
    parts_.Advance(seconds(5));
    parts_.core.RunOf(job).pool.ReleaseDelayed(parts_.core.now.mono);
  }
  EXPECT_FALSE(Entry(job).success);
  EXPECT_EQ(Entry(job).reason,
            "j1-c0 was aborted 10 times by errors outside the job; the last: read-only");
  EXPECT_EQ(Entry(job).stage, JobStage::kFinishing);
  EXPECT_TRUE(MayFinish(job));
}

TEST_F(LifecycleJobsTest, ExpireHistory_DropsWhatWorkersKeptForResume) {
  parts_.core.options.history = 1;
  const JobId old = parts_.Submit(test::MakeSpec(2, 1));
  parts_.Succeed(*parts_.Ask(a_));
  Kill(old);
  parts_.Succeed(*parts_.Ask(b_));  // the cleanup
  parts_.lifecycle.ExpireHistory();
  EXPECT_NE(parts_.core.FindRun(old), nullptr);
  Kill(parts_.Submit(test::MakeSpec(1, 1)));
  parts_.lifecycle.ExpireHistory();
  EXPECT_EQ(parts_.core.FindRun(old), nullptr);
  EXPECT_EQ(parts_.core.state().Find(old), nullptr);
  EXPECT_THAT(parts_.core.takeovers.KeptBy(a_), IsEmpty());
  EXPECT_THAT(parts_.worker(a_).ended_jobs.Tell(true), ElementsAre(old));
}

// The process ended between the record of the last task and that of the job's end.
// Also what clients have asked for since then.
TEST_F(LifecycleJobsTest, EndedJob_IsPackedByTicks) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 1));
  while (const auto attempt = parts_.Ask(a_)) parts_.Succeed(*attempt);
  ASSERT_EQ(Entry(job).stage, JobStage::kEnded);
  CoreOptions next_life = parts_.core.options;
  ++next_life.epoch;
  CoordinatorCore core(next_life, parts_.clock.Read(), parts_.core.state());
  core.Step(parts_.clock.Read(), Tick{});
  EXPECT_EQ(core.state().At(job).PackTasks(), 0u) << "not packed after a restart";
  EXPECT_TRUE(core.state().At(job).maps[0].completion.has_value());
  core.Step(parts_.clock.Read(), Tick{});
  EXPECT_EQ(core.state().At(job).PackTasks(), 0u);
}

// The work is counted as tasks that are rebuilt, and as blocks of tasks that are unpacked.
TEST_F(LifecycleJobsTest, EndedJob_CostsANewLeaderNothingUntilItsTasksAreAskedFor) {
  const JobId job = parts_.Submit(test::MakeSpec(3, 2));
  for (int i = 0; i < 4; ++i) parts_.Succeed(*parts_.Ask(a_));
  Kill(job);
  parts_.Succeed(*parts_.Ask(a_));  // the cleanup
  Entry(job).PackTasks();
  const wire::WatchJobRequest watch{job, "", 0, 0, true};
  const wire::JobView before = parts_.Send<wire::JobResponse>(watch).job;

  CoreParts next = CoreParts::AfterRestartOf(parts_);
  next.core.JobOf(job).PackTasks();
  EXPECT_EQ(next.Send<wire::ListJobsResponse>(wire::ListJobsRequest{}).jobs.size(), 1u);
  next.Send<wire::ExplainResponse>(wire::ExplainRequest{job, {}});
  next.Send<wire::KillResponse>(wire::KillRequest{job, {}, ""});
  next.core.ShallowRunOf(job).Changed();
  const wire::JobView shallow = next.Send<wire::JobResponse>(watch).job;
  EXPECT_EQ(next.core.runs.at(job).pool.tasks(Phase::kMap).size(), 0u);
  EXPECT_EQ(next.core.JobOf(job).PackTasks(), 0u);
  EXPECT_EQ(shallow.map, before.map);
  EXPECT_EQ(shallow.reduce, before.reduce);
  EXPECT_EQ(shallow.counters, (wire::Counters{{"records", 20}}));

  wire::ListTasksRequest tasks;
  tasks.job = job;
  EXPECT_EQ(next.Send<wire::ListTasksResponse>(tasks).tasks.size(), 5u);
  EXPECT_EQ(next.Send<wire::JobResponse>(watch).job, shallow);
}

TEST_F(LifecycleJobsTest, ManyCounters_MakeShortPagesAndCountAgainstTheHistory) {
  const JobId job = parts_.Submit(test::MakeSpec(150, 1));
  wire::Counters counters;
  for (int i = 1000; i < 2000; ++i) counters[std::string(250, 'c') + std::to_string(i)] = 1;
  for (int i = 0; i < 150; ++i) {
    wire::AttemptOutcome outcome = test::MakeSuccess(*parts_.Ask(a_), 1);
    outcome.counters = counters;
    parts_.lifecycle.OnOutcome(parts_.worker(a_), outcome);
    parts_.core.actions = {};
  }
  wire::ListTasksRequest tasks;
  tasks.job = job;
  const auto page = parts_.Send<wire::ListTasksResponse>(tasks);
  EXPECT_EQ(page.total, 151u);
  EXPECT_EQ(page.tasks.size(), 125u) << "32 MiB";
  Kill(job);
  parts_.Succeed(*parts_.Ask(a_));
  EXPECT_GT(parts_.core.history.memory().tasks, 4u << 20);
}

TEST_F(LifecycleJobsTest, EndRecovery_FinishesAJobWhoseTasksAreAllDone) {
  const JobId job = parts_.Submit(test::MakeSpec(1, 0));
  const AttemptId map{{job, Phase::kMap, 0}, 0, 1};
  const auto result = std::get<wire::MapResult>(*test::MakeSuccess(map, 0).result);
  parts_.core.Commit(wire::CommitGrantedRecord{map, {}});
  parts_.core.Commit(wire::MapCompleted{map, {}, result, {}, {}});
  CoreParts next = CoreParts::AfterRestartOf(parts_);
  next.lifecycle.EndRecovery();
  EXPECT_EQ(next.core.JobOf(job).stage, JobStage::kActive) << "workers may still return";
  next.Advance(next.core.options.settle);
  next.lifecycle.EndRecovery();
  EXPECT_EQ(next.core.JobOf(job).stage, JobStage::kFinishing);
  EXPECT_TRUE(next.core.JobOf(job).success);
}

}  // namespace
}  // namespace mr::coordinator
