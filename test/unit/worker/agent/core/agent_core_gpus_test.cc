// Which process gets which GPU, and when.
#include "test/unit/worker/agent/core/agent_core_fixture.h"

namespace mr::worker {
namespace {

class AgentGpusTest : public AgentCoreTest {
 protected:
  using Numbers = std::vector<uint32_t>;

  AgentGpusTest() : AgentCoreTest(WithTwoGpus()) {
    Register();
    Do(PluginArrived{"abc"});
  }
  static AgentConfig WithTwoGpus() {
    AgentConfig config = Config();
    config.slots = 4;
    config.gpus = {"a", "b"};
    return config;
  }
  void Do(AgentEvent event) {
    Step(std::move(event));
    Note();
  }
  void Assign(const AttemptId& attempt, uint32_t gpu_milli) {
    wire::Assignment assignment = AssignmentOf(attempt);
    assignment.config.limits.gpu_milli = gpu_milli;
    Answer(Channel::kWork, wire::WorkResponse{wire::WorkVerdict::kAssigned, {assignment}});
  }
  StartAttempt Started() const { return All<StartAttempt>().at(0); }
  // Makes the worker ask for work again.
  wire::GpuRoom Room() {
    Answer(Channel::kWork, wire::WorkResponse{});
    return Sent<wire::WorkRequest>().value_or(wire::WorkRequest()).gpu_room;
  }
};

TEST_F(AgentGpusTest, Shares_AreSpread_AndAProcessKeepsItsDevice) {
  Assign(Map(0), 250);
  EXPECT_EQ(Started().gpus.devices, Numbers{0});
  Assign(Map(1), 250);
  EXPECT_EQ(Started().gpus.devices, Numbers{1});
  EXPECT_EQ(Room().free_milli, (Numbers{750, 750}));

  Do(TaskReported{1, Good(Map(1))});
  EXPECT_EQ(Room(), (wire::GpuRoom{{750, 1000}, {JobId{1}}, 1}));
  Assign(Map(2), 250);
  EXPECT_TRUE(Started().reuse);
  EXPECT_EQ(Started().slot, 1u);
  EXPECT_EQ(Room().free_milli, (Numbers{750, 750}));
}

TEST_F(AgentGpusTest, IdleProcess_IsStoppedOnlyIfItIsInTheWay_AndMustExitFirst) {
  Assign(Map(0), 1000);
  const GpuLease first = Started().gpus;
  Do(TaskReported{0, Good(Map(0))});
  Assign(Map(0, 2), 1000);
  EXPECT_EQ(Started().gpus.devices, Numbers{1});
  EXPECT_TRUE(All<StopTask>().empty());
  Do(TaskReported{1, Good(Map(0, 2))});

  Assign(Map(0, 3), 500);
  ASSERT_EQ(All<StopTask>().size(), 1u);
  EXPECT_EQ(All<StopTask>()[0].slot, 0u);
  EXPECT_TRUE(All<StartAttempt>().empty());
  After(100);
  EXPECT_TRUE(All<StopTask>().empty()) << "the model on the other device stays loaded";
  EXPECT_TRUE(All<StartAttempt>().empty());
  Do(GpusReleased{first});
  EXPECT_EQ(Started().gpus.devices, Numbers{0});
}

TEST_F(AgentGpusTest, ProcessThatSurvivesItsAttempt_KeepsItsDevices) {
  Assign(Map(0), 2000);
  const GpuLease both = Started().gpus;
  EXPECT_EQ(both.devices, (Numbers{0, 1}));
  Do(SlotsStuck{1});
  Do(TaskDied{0, {}, ""});
  EXPECT_EQ(Room().free_milli, (Numbers{0, 0}));
  Do(GpusReleased{both});
  EXPECT_EQ(Room().free_milli, (Numbers{1000, 1000}));
}

}  // namespace
}  // namespace mr::worker
