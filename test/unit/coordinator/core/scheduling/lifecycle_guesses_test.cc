// Maps that guess their first row of a CSV file. core_chaos_test.cc has the random runs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "coordinator/core/components/can_run.h"
#include "coordinator/core/views/reruns.h"
#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

// Three maps of 100 bytes. The rows at their cuts begin at 110 and 210.
class GuessedRows : public testing::Test {
 protected:
  GuessedRows() { parts_.core.Commit(wire::VersionRaised{1}); }

  static wire::JobSpec Spec(uint32_t reducers = 1) {
    wire::JobSpec spec = test::MakeSpec(3, reducers);
    spec.config.reading.input_format = wire::InputFormat::kCsv;
    spec.config.plan.split_csv = true;
    return spec;
  }
  void Start(const wire::JobSpec& spec = Spec()) {
    id_ = parts_.Submit(spec);
    worker_ = parts_.Register("a", 4);
    parts_.worker(worker_).info.minor = 1;
    for (int i = 0; i < 3; ++i) maps_.push_back(Ask());
  }
  AttemptId Ask() { return parts_.Ask(worker_).value_or(AttemptId{}); }
  void Report(const AttemptId& id, const wire::RowBounds& rows, wire::Counters counters = {}) {
    wire::AttemptOutcome outcome = test::MakeSuccess(id, job().spec.config.shuffle.reducers);
    if (!outcome.result) return;
    auto& result = std::get<wire::MapResult>(*outcome.result);
    result.rows = rows;
    result.partition_digests.assign(result.partition_digests.size(), rows.first);
    outcome.counters = std::move(counters);
    if (job().map_only()) parts_.core.Commit(wire::CommitGrantedRecord{id, {}});
    parts_.lifecycle.OnOutcome(parts_.worker(worker_), outcome);
  }
  size_t SourceCount() {
    return parts_.core.sources.WorkFor(job(), run(), parts_.core.workers, 0).sources.size();
  }
  uint64_t FirstRowOf(const AttemptId& id) {
    return MapWorkOf(parts_.core, id.task).splits.front().first_row;
  }
  size_t PlannedMaps(wire::JobSpec spec) {
    spec.config.writing.output_dir = "/planned";
    return parts_.Send<wire::SubmitJobResponse>(wire::SubmitJobRequest{spec, true, 1}).map_count;
  }
  const JobEntry& job() const { return parts_.core.JobOf(id_); }
  JobRun& run() { return parts_.core.RunOf(id_); }

  test::CoreParts parts_;
  JobId id_;
  WorkerId worker_;
  std::vector<AttemptId> maps_;
};

TEST_F(GuessedRows, RightGuesses_CompleteInAnyOrder_AndReducesHearOnlyOfConfirmedOnes) {
  Start();
  Report(maps_[2], {210, 0, 0});
  Report(maps_[1], {110, 210, 210});
  EXPECT_EQ(job().maps_completed, 2u);
  EXPECT_EQ(SourceCount(), 0u);
  Report(maps_[0], {0, 110, 110});
  EXPECT_EQ(SourceCount(), 3u);
  EXPECT_EQ(run().pool.retried_count(Phase::kMap), 0u);
}

TEST_F(GuessedRows, WrongResult_LeavesNoTrace_AndOnlyItsMapRunsAgain) {
  for (const uint32_t reducers : {0u, 1u, 100u}) {
    maps_.clear();
    Start(Spec(reducers));
    Report(maps_[1], {105, 207, 210}, {{"rows", 7}, {"garbage", 1}});
    Report(maps_[2], {210, 0, 0}, {{"rows", 1}});
    Report(maps_[0], {0, 110, 105}, {{"rows", 1}});
    EXPECT_EQ(job().maps_completed, 2u);
    EXPECT_EQ(run().counters, (wire::Counters{{"rows", 2}}));
    EXPECT_EQ(job().partitions.all_bytes, 20u * reducers);
    EXPECT_THAT(job().partitions.records, testing::Each(2u));
    const AttemptId again = Ask();
    ASSERT_EQ(again.task, maps_[1].task);
    EXPECT_EQ(FirstRowOf(again), 110u);
    Report(again, {110, 210, 210});
    EXPECT_TRUE(job().maps_done());
    EXPECT_THAT(run().warnings, testing::IsEmpty());
    parts_.lifecycle.BeginFinish(id_, false, true, "");
    parts_.lifecycle.EndUncleaned(id_, "");
  }
}

TEST_F(GuessedRows, RunningWrongAttempt_IsAborted_AndItsLateResultIsNotAudited) {
  Start();
  Report(maps_[0], {0, 110, 105});
  EXPECT_FALSE(parts_.worker(worker_).running.contains(maps_[1]));
  Report(Ask(), {110, 210, 210});
  Report(maps_[1], {105, 207, 210});
  EXPECT_THAT(run().warnings, testing::IsEmpty());
  EXPECT_FALSE(parts_.core.comparisons.Contains(maps_[1]));
}

TEST_F(GuessedRows, WrongResult_OfAConfirmedMap_IsRejected) {
  Start();
  Report(maps_[0], {0, 110, 110});
  Report(maps_[1], {105, 207, 210});
  EXPECT_EQ(job().maps_completed, 1u);
  EXPECT_EQ(Ask().task, maps_[1].task);
}

TEST_F(GuessedRows, LostWrongOutput_IsNotComparedWithTheRightOne) {
  Start();
  Report(maps_[1], {105, 207, 210});
  parts_.outputs.Lose(maps_[1], "gone");
  Report(maps_[0], {0, 110, 105});
  Report(Ask(), {110, 210, 210});
  EXPECT_THAT(run().warnings, testing::IsEmpty());
  EXPECT_EQ(job().partitions.all_bytes, 20u);
}

TEST_F(GuessedRows, Failure_CountsOnlyOnceTheFirstRowIsKnown) {
  Start();
  parts_.Fail(maps_[1], wire::FailureCause::kFatal, "no such row");
  EXPECT_EQ(job().stage, JobStage::kActive);
  EXPECT_THAT(job().maps[1].failures, testing::IsEmpty());
  EXPECT_THAT(run().warnings, testing::IsEmpty());
  EXPECT_FALSE(run().pool.MayStart(maps_[1].task));
  Report(maps_[0], {0, 110, 110});
  parts_.Fail(Ask(), wire::FailureCause::kFatal, "no such row");
  EXPECT_EQ(job().stage, JobStage::kFinishing);
  EXPECT_EQ(job().maps[1].failures.size(), 1u);
}

TEST_F(GuessedRows, WorkerDeaths_OfAWrongGuess_AreForgotten) {
  Start();
  parts_.core.Commit(wire::WorkerDied{"b", 1, {maps_[1].task}, true});
  Report(maps_[0], {0, 110, 105});
  EXPECT_EQ(parts_.core.state().TollOf(maps_[1].task).deaths, 0u);
}

TEST_F(GuessedRows, CountersOfAWrongGuess_DoNotUseUpTheLimit) {
  Start();
  wire::Counters garbage;
  for (size_t i = 0; i < kMaxCountersPerJob; ++i) garbage[StrCat("c", i)] = 1;
  Report(maps_[2], {205, 0, 0}, garbage);
  Report(maps_[0], {0, 110, 110}, {{"rows", 1}});
  EXPECT_EQ(job().stage, JobStage::kActive);
  EXPECT_EQ(run().counters, (wire::Counters{{"rows", 1}}));
}

TEST_F(GuessedRows, StalledGuess_GivesItsSlotToTheMapThatWouldRefuteIt) {
  Start();
  parts_.Advance(std::chrono::seconds(3));
  parts_.lifecycle.PreemptStalledGuess(id_);
  EXPECT_EQ(parts_.worker(worker_).running.size(), 3u) << "the first map runs";
  parts_.lifecycle.Abort(maps_[0], "its worker was lost");
  parts_.lifecycle.PreemptStalledGuess(id_);
  EXPECT_THAT(parts_.worker(worker_).running, testing::ElementsAre(maps_[1]));
}

TEST_F(GuessedRows, Restart_KnowsTheSameRows_AndAdoptsNoWrongAttempt) {
  Start();
  Report(maps_[0], {0, 110, 105});
  test::CoreParts next = test::CoreParts::AfterRestartOf(parts_);
  EXPECT_EQ(MapWorkOf(next.core, maps_[1].task).splits.front().first_row, 110u);
  EXPECT_FALSE(next.core.RunOf(id_).row_starts.IsConfirmed(maps_[2].task));
  wire::RegisterRequest request = parts_.worker(worker_).info;
  request.running = {maps_[1], maps_[2]};
  EXPECT_THAT(next.Send<wire::RegisterResponse>(request).keep_running,
              testing::ElementsAre(maps_[2]));
}

TEST_F(GuessedRows, Submit_SplitsOnlyWhereEachMapCanBeConfirmed) {
  EXPECT_EQ(PlannedMaps(Spec()), 3u);
  std::vector<wire::JobSpec> whole(4, Spec());
  whole[0].config.plan.split_csv = false;  // as in the jobs of protocol 1.0
  whole[1].config.faults.max_failed_permille = 500;
  whole[2].config.splits.task_per_split = true;
  whole[3].inputs[0].compression = wire::Compression::kBgzf;
  for (const wire::JobSpec& spec : whole) EXPECT_EQ(PlannedMaps(spec), 1u);
}

TEST_F(GuessedRows, ProgramsOfProtocol1_0_GetWholeFiles_AndNoTaskOfASplitJob) {
  test::CoreParts old_group;
  const wire::SubmitJobRequest request{Spec(), false, 1};
  EXPECT_EQ(old_group.Send<wire::SubmitJobResponse>(request).map_count, 1u);
  Start();
  const Worker& old = parts_.worker(parts_.Register("old"));
  EXPECT_EQ(PlannedMaps(Spec()), 1u);
  for (const Phase phase : {Phase::kMap, Phase::kFinish})
    EXPECT_FALSE(CanRun(parts_.core, job(), phase, old));
}

}  // namespace
}  // namespace mr::coordinator
