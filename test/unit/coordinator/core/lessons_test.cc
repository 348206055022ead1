// The lessons that concern the coordinator's core, with their numbers in the list of lessons.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/support/manual_clock.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using test::Script;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::string RunAll(Script& script, std::initializer_list<const char*> lines) {
  std::string last;
  for (const char* line : lines) last = script.Run(line);
  return last;
}

// If an answer is lost, the client retries the request. The retry must not take effect again.
TEST(Lesson03, LostReply_OfEachRequest_TakesEffectOnce) {
  for (const char* lost : {"submit maps=1 reducers=1", "register w1", "work w1",
                           "report w1 done=j1-m0.0", "work w1", "report w1 commit=j1-r0.0",
                           "report w1 done=j1-r0.0", "work w1", "report w1 done=j1-c0.0"}) {
    Script script;
    script.Run("plugin");
    for (const std::string line : {"submit maps=1 reducers=1", "register w1", "work w1",
                                   "report w1 done=j1-m0.0", "work w1", "report w1 commit=j1-r0.0",
                                   "report w1 done=j1-r0.0", "work w1", "report w1 done=j1-c0.0"}) {
      const std::string first = script.Run(line);
      if (line != lost) continue;
      const std::string again = script.Run(line + " same");
      EXPECT_THAT(again, Not(HasSubstr("+ "))) << line;  // nothing more to record
      EXPECT_THAT(first, HasSubstr(again.substr(0, again.find('\n')))) << line;
    }
    EXPECT_THAT(script.Run("jobs"), HasSubstr("j1 succeeded: map 1/1 reduce 1/1")) << lost;
    EXPECT_THAT(script.invariants().problems(), IsEmpty());
  }
}

// A worker without work must stay, because it may get the work of one that dies.
TEST(Lesson04, WorkerOfTheLastMapDies_JobCompletes) {
  Script script;
  RunAll(script, {"plugin", "submit maps=1 reducers=1", "register w1", "register w2", "work w1"});

  EXPECT_THAT(RunAll(script, {"report w1 running=j1-m0.0", "work w2 hold=0ms"}),
              HasSubstr("nothing"));
  RunAll(script, {"advance 6s", "report w2", "advance 6s"});

  EXPECT_THAT(script.Run("work w2"), HasSubstr("assigned j1-m0.1"));
}

TEST(Lesson04, WorkerOfTheLastReduceDies_JobCompletes) {
  Script script;
  RunAll(script, {"plugin", "submit maps=1 reducers=1", "register w1", "register w2", "work w2",
                  "report w2 done=j1-m0.0", "work w1", "report w1 running=j1-r0.0"});

  EXPECT_THAT(script.Run("work w2 hold=0ms"), HasSubstr("nothing"));
  RunAll(script, {"advance 6s", "report w2", "advance 6s"});

  EXPECT_THAT(script.Run("work w2"), HasSubstr("assigned j1-r0.1"));
  RunAll(script, {"report w2 commit=j1-r0.1", "report w2 done=j1-r0.1", "work w2",
                  "report w2 done=j1-c0.0"});
  EXPECT_THAT(script.Run("jobs"), HasSubstr("j1 succeeded"));
}

TEST(Lesson04, NobodyIsToldToLeave_WhileAJobIsActive) {
  Script script;
  RunAll(script, {"set exit_when_idle=1s", "plugin", "submit maps=1 reducers=1", "register w1"});
  EXPECT_THAT(RunAll(script, {"work w1", "report w1 running=j1-m0.0", "advance 5s"}),
              Not(HasSubstr("stop")));
  EXPECT_THAT(script.Run("work w1 accepted=j1-m0.0 hold=0ms"), HasSubstr("nothing"));
}

// Requests that the core does not serve are refused with an error.
TEST(Lesson08, RequestOfTheServer_IsRefused) {
  Script script;
  wire::Request request;
  request.body = wire::PutBlobRequest{};
  const Actions actions = script.core().Step(
      ManualClock().Read(), RequestReceived{"c", request, wire::Principal::Owner()});
  ASSERT_EQ(actions.replies.size(), 1u);
  EXPECT_EQ(std::get<wire::ErrorResponse>(actions.replies[0].response.body).code,
            ErrorCode::kUnsupported);
}

TEST(Lesson08, OtherProtocolVersion_IsRefusedNamingBoth) {
  Script script;
  wire::Request request;
  request.protocol = 99;
  request.body = wire::GetClusterRequest{};
  const Actions actions = script.core().Step(
      ManualClock().Read(), RequestReceived{"c", request, wire::Principal::Owner()});
  EXPECT_THAT(std::get<wire::ErrorResponse>(actions.replies[0].response.body).text,
              HasSubstr("99"));
}

// No data of an earlier answer or session may appear in a later one.
TEST(Lesson15, SecondRegistration_KeepsNothingOfTheFirst) {
  Script script;
  RunAll(script, {"plugin", "submit maps=2 reducers=1", "register w1 slots=8", "work w1",
                  "report w1 draining", "advance 1s"});

  EXPECT_THAT(script.Run("register w1 slots=1"), Not(HasSubstr("keep")));

  const wire::WorkerView worker = script.core().ClusterView().workers.at(0);
  EXPECT_EQ(worker.slots, 1u);
  EXPECT_EQ(worker.busy, 0u);
  EXPECT_FALSE(worker.draining);
}

TEST(CoordinatorCore, Stalled_HearsItsWorkersBeforeBuryingThem) {
  Script script;
  RunAll(script, {"plugin", "register w1"});
  ManualClock clock;
  // the coordinator itself was stalled: no tick came for a minute
  clock.Advance(std::chrono::seconds(60));
  (void)script.core().Step(clock.Read(), Tick{});
  EXPECT_TRUE(script.core().ClusterView().workers.at(0).alive);
  for (int i = 0; i < 6; ++i) {
    clock.Advance(std::chrono::seconds(1));
    (void)script.core().Step(clock.Read(), Tick{});
  }
  EXPECT_FALSE(script.core().ClusterView().workers.at(0).alive);
}

TEST(CoordinatorCore, StalledAfterARestart_StillWaitsForMapOutputs) {
  Script script;
  RunAll(script, {"plugin", "submit maps=1 reducers=1", "register w1", "work w1",
                  "report w1 done=j1-m0.0", "restart"});
  ManualClock clock;
  clock.Advance(std::chrono::seconds(60));
  EXPECT_TRUE(script.core().Step(clock.Read(), Tick{}).records.empty());
  clock.Advance(std::chrono::seconds(5));
  EXPECT_FALSE(script.core().Step(clock.Read(), Tick{}).records.empty()) << "the output is lost";
}

TEST(CoordinatorCore, ResumeAfterARestart_WaitsOneLeaseForKeptOutputs) {
  Script script;
  RunAll(script, {"plugin", "submit maps=1 reducers=1", "register w1", "work w1",
                  "report w1 done=j1-m0.0", "kill j1", "work w1", "report w1 done=j1-c0.0",
                  "restart", "submit maps=1 reducers=1 resume=j1", "register w2"});
  EXPECT_THAT(RunAll(script, {"advance 9s", "report w2", "work w2 hold=0s"}),
              testing::Not(testing::HasSubstr("j2-m0")));
  EXPECT_THAT(RunAll(script, {"advance 2s", "work w2 hold=0s"}),
              testing::HasSubstr("assigned j2-m0.0"));
}

TEST(CoordinatorCore, KilledBeforeItsCommit_KeepsItsMapOutputs) {
  Script script;
  RunAll(script,
         {"plugin", "submit maps=1 reducers=1", "register w1", "work w1", "report w1 done=j1-m0.0",
          "work w1", "report w1 commit=j1-r0.0", "report w1 done=j1-r0.0", "kill j1", "work w1"});
  EXPECT_THAT(script.Run("report w1 done=j1-c0.0"), testing::HasSubstr("keep j1"));
}

TEST(CoordinatorCore, FetchFromBeforeARestart_CostsNoOutput) {
  Script script;
  RunAll(script, {"plugin", "submit maps=1 reducers=1", "register w1", "register w2", "work w1",
                  "report w1 done=j1-m0.0", "work w2", "restart", "register w1 outputs=j1-m0.0@1",
                  "advance 100ms", "register w2 back running=j1-r0.0@1"});
  EXPECT_THAT(script.Run("report w2 fetch=j1-r0.0@1:j1-m0.0@1"),
              testing::AllOf(testing::HasSubstr("recorded"),
                             testing::Not(testing::HasSubstr("MapOutputLost"))));
}

TEST(CoordinatorCore, OverbookedWorker_ReturnsTheAttemptThatCannotBegin) {
  Script script;
  RunAll(script, {"plugin", "submit maps=2 reducers=0", "register w1 slots=2", "work w1 free=2",
                  "work w1 accepted=j1-m0.0"});
  EXPECT_THAT(script.Run("report w1 running=j1-m0.0 queued=j1-m1.0"),
              testing::Not(testing::HasSubstr("j1-m1.0")));
  EXPECT_THAT(script.Run("report w1 running=j1-m0.0 queued=j1-m1.0 stuck=1"),
              testing::HasSubstr("j1-m1.0"));
}

TEST(CoordinatorCore, StaleEpoch_IsFenced) {
  Script script;
  script.Run("register w1");
  wire::Request request;
  request.epoch = 99;
  request.body = wire::ReportRequest{};
  const Actions actions = script.core().Step(
      ManualClock().Read(), RequestReceived{"w1", request, wire::Principal::Owner()});
  EXPECT_EQ(std::get<wire::ErrorResponse>(actions.replies[0].response.body).code,
            ErrorCode::kFenced);
}

// Map outputs that stay on one host are not compressed, unless the user chose a codec.
TEST(CoordinatorCore, AutoCodec_IsNoneWhileAllWorkersShareAHost) {
  const auto codec_of_next_map = [](Script& script, uint64_t worker) {
    wire::Request request;
    request.client = worker;
    request.request_id = 1000;
    wire::WorkRequest work;
    work.worker = script.core().workers().At(WorkerId{worker}).ref();
    work.free_slots = 1;
    request.body = work;
    const Actions actions = script.core().Step(
        ManualClock().Read(), RequestReceived{"c", request, wire::Principal::Owner()});
    const auto& response = std::get<wire::WorkResponse>(actions.replies.at(0).response.body);
    return response.assignments.at(0).config.shuffle.shuffle_codec;
  };
  Script script;
  RunAll(script,
         {"plugin", "submit maps=3 reducers=1", "register w1 host=one", "register w2 host=one"});
  EXPECT_EQ(codec_of_next_map(script, 1), wire::Compression::kNone);
  EXPECT_EQ(codec_of_next_map(script, 2), wire::Compression::kNone);
  script.Run("register w3 host=two");
  EXPECT_EQ(codec_of_next_map(script, 3), wire::Compression::kAuto);
}

// As in the server, a tick comes only when the core has asked for one.
TEST(Leases, SteadyRequests_DoNotKeepASilentWorkerAlive) {
  Script script;
  script.Run("register w1");
  ManualClock clock;
  const Time start = clock.Read().mono;
  wire::Request request;
  request.body = wire::GetClusterRequest{};
  Time deadline = start;
  while (script.core().workers().alive_count() > 0 &&
         clock.Read().mono - start < std::chrono::minutes(1)) {
    clock.Advance(std::chrono::milliseconds(250));
    const Event event = clock.Read().mono >= deadline
                            ? Event(Tick{})
                            : Event(RequestReceived{"c", request, wire::Principal::Owner()});
    deadline = script.core().Step(clock.Read(), event).next_deadline.value_or(deadline);
  }
  EXPECT_EQ(clock.Read().mono - start, CoreOptions().lease);
}

}  // namespace
}  // namespace mr::coordinator
