#include "submit/doctor/cluster_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/abi/mr_abi.h"
#include "common/base/strings.h"
#include "submit/doctor/path_check.h"

namespace mr::submit {
namespace {

using testing::HasSubstr;

wire::WorkerView MakeWorker(const std::string& name) {
  wire::WorkerView worker;
  worker.name = name;
  worker.version = "1.2.3";
  worker.alive = true;
  worker.slots = 4;
  worker.scratch_free_bytes = 1ull << 30;
  worker.abi_major = MR_ABI_MAJOR;
  worker.abi_minor = MR_ABI_MINOR;
  return worker;
}

ClusterState Healthy() {
  ClusterState state;
  state.endpoint = "tcp://127.0.0.1:4610";
  state.cluster.version = "1.2.3";
  state.cluster.workers = {MakeWorker("w1"), MakeWorker("w2")};
  state.cluster.members = {{1, "a:4611", true, true, 9, ""}, {2, "b:4611", false, true, 9, ""}};
  return state;
}

// The only finding that is not all right, as "NAME: TEXT".
std::string Problem(const ClusterState& state) {
  std::string problem;
  for (const Finding& finding : JudgeCluster(state, "1.2.3")) {
    if (finding.result == Health::kOk) continue;
    EXPECT_EQ(problem, "") << "more than one problem";
    EXPECT_NE(finding.fix, "") << finding.text;
    problem = StrCat(finding.name, ": ", finding.text);
  }
  return problem;
}

TEST(JudgeCluster, HealthyCluster_HasNoProblems) { EXPECT_EQ(Problem(Healthy()), ""); }

TEST(JudgeCluster, WorkerWithoutRows_IsNoProblem) {
  ClusterState state = Healthy();
  state.cluster.workers[1].abi_minor = 1;
  EXPECT_EQ(Problem(state), "");
  state.cluster.workers[1].abi_minor = 0;
  EXPECT_EQ(Problem(state), "worker: w2 runs plugins of ABI 1.0, but here they are built for 1.1");
}

TEST(JudgeCluster, FindsWhatDiffers) {
  ClusterState state = Healthy();
  state.cluster.workers[1].version = "1.2.2";
  EXPECT_EQ(Problem(state), "worker: w2 has version 1.2.2");

  state = Healthy();
  state.cluster.workers[1].abi_major = MR_ABI_MAJOR + 1;
  EXPECT_THAT(Problem(state), HasSubstr("worker: w2 runs plugins of ABI"));

  state = Healthy();
  state.cluster.workers[1].clock_ahead_ms = -90'000;
  EXPECT_THAT(Problem(state), HasSubstr("clocks: the clock of worker w2 is 90 s behind"));

  state = Healthy();
  state.cluster.members[1].answers = false;
  EXPECT_EQ(Problem(state), "members: 1 of 2 answer; member 1 leads");

  state = Healthy();
  state.endpoint = "tcp://head:4610";
  EXPECT_THAT(Problem(state), HasSubstr("keys: none, so anyone who can reach tcp://head:4610"));

  state = Healthy();
  state.cluster.workers.clear();
  EXPECT_EQ(Problem(state), "workers: none is alive, so no job can run");
}

TEST(JudgeSharedPath, NamesWorkersThatSeeAnotherDirectory) {
  wire::ProbePathResponse response;
  response.workers = {{"w1", {1, "text", "", 0, 3}}, {"w2", {1, "text", "", 0, 8}}};
  EXPECT_EQ(
      JudgeSharedPath(response, "text"),
      (Finding{"", Health::kOk, "the same on 2 workers; publishing a file takes up to 8 ms", ""}));

  response.awaited = {"w3"};
  EXPECT_EQ(JudgeSharedPath(response, "text").text, "no answer from w3");

  response.workers[1].file = {1, "text", "permission denied", 0, 0};
  EXPECT_EQ(JudgeSharedPath(response, "text").text,
            "worker w2 cannot write there: permission denied");

  response.workers[0].file = {1, "", "no such file", 0, 0};
  EXPECT_EQ(JudgeSharedPath(response, "text").text, "another directory, or none, on w1");
}

}  // namespace
}  // namespace mr::submit
