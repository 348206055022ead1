#include "common/base/user_name.h"
#include "test/unit/submit/commands/command_testing.h"

namespace mr::submit {
namespace {

using DrainCommandTest = CommandTest;

wire::WorkerView DrainedWorker(uint32_t busy, uint32_t outputs_held) {
  wire::WorkerView worker;
  worker.name = "n5";
  worker.alive = true;
  worker.taken_out = true;
  worker.busy = busy;
  worker.outputs_held = outputs_held;
  return worker;
}

wire::ClusterResponse ClusterOf(const wire::WorkerView& worker) {
  wire::ClusterResponse cluster;
  cluster.workers = {wire::WorkerView(), worker};
  return cluster;
}

constexpr const char* kStillNeeded =
    "n5 gets no new tasks; it runs 2 and holds 3 map outputs that jobs still need";

TEST_F(DrainCommandTest, Answer_SaysWhetherTheWorkerCanBeStopped) {
  wire::WorkerView gone = DrainedWorker(2, 3), back = DrainedWorker(0, 0);
  gone.alive = false;
  back.taken_out = false;
  Answer<wire::DrainRequest>({wire::DrainResponse{DrainedWorker(2, 3)},
                              wire::DrainResponse{DrainedWorker(0, 0)}, wire::DrainResponse{gone},
                              wire::DrainResponse{back}});
  const wire::ClusterResponse empty;
  Answer<wire::GetClusterRequest>({empty, empty, empty});
  EXPECT_EQ(Run({"drain", "n5"}), Noted(kStillNeeded));
  EXPECT_EQ(Run({"drain", "n5", "--reason", "disk"}), Noted("n5 is drained: it can be stopped"));
  EXPECT_EQ(Run({"drain", "n5"}), Noted("n5 is gone; it will get no tasks when it comes back"));
  EXPECT_EQ(Run({"drain", "--undo", "n5"}), Noted("n5 gets tasks again"));
  const auto asked = Asked<wire::DrainRequest>();
  ASSERT_EQ(asked.size(), 4u);
  EXPECT_EQ(asked[0].worker, "n5");
  EXPECT_EQ(asked[0].reason, StrCat("taken out by ", UserName()));
  EXPECT_EQ(asked[1].reason, "disk");
  EXPECT_TRUE(asked[3].undo);
  EXPECT_EQ(asked[3].reason, "");
}

TEST_F(DrainCommandTest, Wait_UntilNoJobNeedsTheWorker) {
  Answer<wire::DrainRequest>({wire::DrainResponse{DrainedWorker(2, 3)}});
  Answer<wire::GetClusterRequest>({ClusterOf(DrainedWorker(0, 1)), ClusterOf(DrainedWorker(0, 0))});
  EXPECT_EQ(Run({"drain", "n5", "--wait"}), Noted("n5 is drained: it can be stopped"));
  EXPECT_EQ(Asked<wire::GetClusterRequest>().size(), 2u);
}

TEST_F(DrainCommandTest, Wait_EndsIfTheWorkerIsPutBack) {
  Answer<wire::DrainRequest>({wire::DrainResponse{DrainedWorker(2, 3)}});
  wire::WorkerView back = DrainedWorker(2, 3);
  back.taken_out = false;
  Answer<wire::GetClusterRequest>({ClusterOf(back)});
  EXPECT_EQ(Run({"drain", "n5", "--wait"}),
            Stopped(kExitNotFound, "n5 is in service again: a user put it back"));
}

// The coordinator knows that the name is drained, but the worker has not registered again yet.
TEST_F(DrainCommandTest, Wait_OutlivesARestartOfTheCoordinator) {
  Answer<wire::DrainRequest>({wire::DrainResponse{DrainedWorker(2, 3)}});
  wire::WorkerView unknown = DrainedWorker(0, 0);
  unknown.alive = false;
  unknown.slots = 0;
  Answer<wire::GetClusterRequest>(
      {ClusterOf(unknown), ClusterOf(DrainedWorker(1, 0)), ClusterOf(DrainedWorker(0, 0))});
  EXPECT_EQ(Run({"drain", "n5", "--wait"}), Noted("n5 is drained: it can be stopped"));
  EXPECT_EQ(Asked<wire::GetClusterRequest>().size(), 3u);
}

TEST_F(DrainCommandTest, Timeout_HasTheExitCodeOfAJobThatStillRuns) {
  Answer<wire::DrainRequest>({wire::DrainResponse{DrainedWorker(2, 3)}});
  EXPECT_EQ(Run({"drain", "n5", "--wait", "--timeout", "0s"}),
            Stopped(kExitStillRunning, StrCat("gave up waiting (--timeout): ", kStillNeeded)));
  EXPECT_EQ(Run({"drain", "n5", "--undo", "--wait"}),
            BadUsage("drain", "--undo cannot be combined with --wait or --reason"));
}

}  // namespace
}  // namespace mr::submit
