#include "coordinator/core/components/suspects.h"

#include <gtest/gtest.h>

#include "test/unit/coordinator/support/one_job.h"

namespace mr::coordinator {
namespace {

using test::OneJob;

TEST(Suspects, Update_SuspectsATaskAfterTwoDeathsUntilItCompletes) {
  OneJob one(2, 1);
  const WorkerId worker = one.AddWorker("w1");
  const AttemptId attempt = one.Start(OneJob::Map(0), worker);
  Suspects suspects;
  one.Record(wire::WorkerDied{"a", 1, {OneJob::Map(0), OneJob::Map(1)}, false});
  suspects.Update(one.state);
  EXPECT_TRUE(suspects.empty());

  one.Record(wire::WorkerDied{"b", 2, {OneJob::Map(0)}, true});
  suspects.Update(one.state);
  EXPECT_TRUE(suspects.Contains(OneJob::Map(0)));
  EXPECT_FALSE(suspects.Contains(OneJob::Map(1)));

  one.CompleteMap(attempt);
  suspects.Update(one.state);
  EXPECT_TRUE(suspects.empty());
}

// The next death would fail the task.
TEST(Suspects, Update_WithALimitOfOneDeath_SuspectsAfterTheFirst) {
  wire::JobSpec spec = test::MakeSpec(2, 1);
  spec.config.faults.max_worker_deaths = 1;
  OneJob one(spec);
  one.Record(wire::WorkerDied{"a", 1, {OneJob::Map(0), OneJob::Map(1)}, false});
  Suspects suspects;
  suspects.Update(one.state);
  EXPECT_TRUE(suspects.Contains(OneJob::Map(0)));
}

TEST(Suspects, TookBack_MakesATaskDoubtfulUntilTheWorkerIsHeard) {
  OneJob one(2, 1);
  const WorkerId worker = one.AddWorker("w1");
  const AttemptId attempt = one.Start(OneJob::Map(0), worker);
  Suspects suspects;
  suspects.TookBack(worker, attempt);
  EXPECT_TRUE(suspects.IsDoubtful(OneJob::Map(0), one.state));
  EXPECT_FALSE(suspects.IsDoubtful(OneJob::Map(1), one.state));
  suspects.Heard(worker);
  EXPECT_FALSE(suspects.IsDoubtful(OneJob::Map(0), one.state));

  suspects.TookBack(worker, attempt);
  EXPECT_EQ(suspects.ExtractTakenBack(worker), std::set{attempt});
  EXPECT_TRUE(suspects.ExtractTakenBack(worker).empty());
}

// A queued attempt may have begun unseen, so its task may be the cause until it has completed.
TEST(Suspects, MayConcern_AJobUntilTheTasksOfTheDeadWorkerAreCompleted) {
  OneJob one(2, 1);
  const WorkerId worker = one.AddWorker("w1");
  Suspects suspects;
  EXPECT_FALSE(suspects.MayConcern(OneJob::kId, one.state));
  suspects.MayHaveBegun(OneJob::Map(0));
  one.Record(wire::WorkerDied{"a", 1, {OneJob::Map(1)}, false});
  one.CompleteMap(one.Start(OneJob::Map(1), worker));
  EXPECT_TRUE(suspects.MayConcern(OneJob::kId, one.state));
  EXPECT_FALSE(suspects.MayConcern(JobId{9, 9}, one.state));
  one.CompleteMap(one.Start(OneJob::Map(0), worker));
  EXPECT_FALSE(suspects.MayConcern(OneJob::kId, one.state));
  one.Record(wire::WorkerDied{"a", 2, {OneJob::Reduce(0)}, true});
  EXPECT_TRUE(suspects.MayConcern(OneJob::kId, one.state));
}

TEST(Suspects, ReserveWorkers_ChoosesAgainOnlyWhenSomethingHasChanged) {
  OneJob one(2, 1);
  for (uint64_t process : {1, 2})
    one.Record(wire::WorkerDied{"a", process, {OneJob::Map(1)}, true});
  Suspects suspects;
  suspects.Update(one.state);
  int asked = 0;
  const auto choose = [&](const TaskId&) {
    ++asked;
    return std::optional(WorkerId{5});
  };
  suspects.ReserveWorkers(1, choose);
  suspects.ReserveWorkers(1, choose);
  EXPECT_EQ(asked, 1);
  EXPECT_EQ(suspects.reserved().at(OneJob::Map(1)), WorkerId{5});
  suspects.ReserveWorkers(2, choose);
  EXPECT_EQ(asked, 2);
  one.Record(wire::WorkerReturned{"a", 1});
  suspects.Update(one.state);
  suspects.ReserveWorkers(2, choose);
  EXPECT_TRUE(suspects.reserved().empty());
}

TEST(MayHaveRunUserCode, AReduceOnlyWhenItHasItsSources) {
  OneJob one(1, 1);
  const WorkerId worker = one.AddWorker("w1");
  const AttemptId map = one.Start(OneJob::Map(0), worker);
  EXPECT_TRUE(MayHaveRunUserCode(one.job(), one.run().pool, map));
  one.CompleteMap(map);
  const AttemptId reduce = one.Start(OneJob::Reduce(0), worker);
  EXPECT_TRUE(MayHaveRunUserCode(one.job(), one.run().pool, reduce));
  one.Record(wire::MapOutputLost{map, ""});
  one.run().pool.LoseOutput(map);
  EXPECT_FALSE(MayHaveRunUserCode(one.job(), one.run().pool, reduce));
  one.run().pool.Stop();
  EXPECT_FALSE(MayHaveRunUserCode(one.job(), one.run().pool, reduce)) << "it is being cancelled";
}

}  // namespace
}  // namespace mr::coordinator
