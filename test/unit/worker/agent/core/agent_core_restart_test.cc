// Map outputs across an absence of the coordinator, and across a restart of the worker.
#include "test/unit/worker/agent/core/agent_core_fixture.h"

namespace mr::worker {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class RestartedAgentTest : public AgentCoreTest {
 protected:
  RestartedAgentTest() : AgentCoreTest(WithFoundOutputs()) {}

  static AgentConfig WithFoundOutputs() {
    AgentConfig config = Config();
    config.holding_timeout_ms = 100'000;
    config.keeps_outputs = true;
    config.found_outputs = {{Map(0)}, {Map(1), Good(Map(1))}};
    return config;
  }
  void RegisterWithBoth(std::vector<wire::ServedJob> served = {{JobId{1}, {}}}) {
    clock_.Advance(milliseconds(2000));
    wire::RegisterResponse response;
    response.keep_outputs = {Map(0), Map(1)};
    response.served_jobs = std::move(served);
    Register(response);
  }
  template <class R>
  R Request() {
    const std::optional<R> sent = Sent<R>();
    EXPECT_TRUE(sent.has_value());
    return sent.value_or(R());
  }
};

TEST_F(RestartedAgentTest, OffersOnlyVerifiedOutputs) {
  Step(OutputsDamaged{{Map(0)}});
  EXPECT_FALSE(Sent<wire::RegisterRequest>());
  Step(FoundOutputsVerified{});
  EXPECT_THAT(Request<wire::RegisterRequest>().map_outputs, ElementsAre(Map(1)));
  EXPECT_THAT(Request<wire::RegisterRequest>().running, ElementsAre(Map(1)));
}

TEST_F(RestartedAgentTest, ReportsDamageThatIsFoundAfterTheRegistration) {
  RegisterWithBoth();
  Step(OutputsDamaged{{Map(0), Map(9)}});
  After(500);
  EXPECT_THAT(Request<wire::ReportRequest>().lost_outputs, ElementsAre(Map(0)));
  AnswerReport();
  After(500);
  EXPECT_THAT(Request<wire::ReportRequest>().lost_outputs, IsEmpty());
}

TEST_F(RestartedAgentTest, KeepsAnOutputWhoseAcknowledgementWasLost) {
  RegisterWithBoth();
  EXPECT_EQ(core_.output_count(), 2u);
  EXPECT_EQ(core_.owed_count(), 0u);
}

TEST_F(RestartedAgentTest, WithdrawsOutputsIfTheCoordinatorSendsNoKeys) {
  RegisterWithBoth({});
  EXPECT_EQ(All<DropAttempt>().size(), 2u);
  EXPECT_THAT(Request<wire::RegisterRequest>().map_outputs, IsEmpty());
}

TEST_F(RestartedAgentTest, SavesItsOutputsAndWaitsLongerWithThem) {
  RegisterWithBoth();
  Finish(Map(2));
  After(99'999);
  EXPECT_THAT(Text(), Contains("save j1-m2.0"));
  EXPECT_FALSE(HasExit(7));
  After(1);
  EXPECT_TRUE(HasExit(7));
  EXPECT_THAT(core_.OutputsToKeep(), ElementsAre(Map(0), Map(1), Map(2)));
}

TEST_F(RestartedAgentTest, DoesNotWaitWithOutputsOfEndedJobs) {
  RegisterWithBoth();
  Answer(Channel::kWork, wire::WorkResponse{.ended_jobs = {JobId{1}}});
  After(30'000);
  EXPECT_TRUE(HasExit(7));
}

TEST_F(RestartedAgentTest, KeepsNothingIfTheClusterEnds) {
  RegisterWithBoth();
  Answer(Channel::kWork, wire::WorkResponse{wire::WorkVerdict::kLeave});
  EXPECT_THAT(core_.OutputsToKeep(), IsEmpty());
}

}  // namespace
}  // namespace mr::worker
