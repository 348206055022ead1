// Capsules, and the real mrtask that runs them.
#include "worker/task/tools/replay.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <cstdlib>

#include "common/base/strings.h"
#include "common/net/context.h"
#include "common/wire/codec.h"
#include "test/support/paths.h"
#include "worker/shuffle/job_keys.h"
#include "worker/shuffle/run_files.h"
#include "worker/shuffle/segment_server.h"

namespace mr::worker {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Not;

constexpr std::string_view kInput = "alpha\nbeta\n!boom\ngamma\n";

class ReplayTest : public ::testing::Test {
 protected:
  void SetUp() override {
    folder_ = *CreateTemporaryDirectory(JoinPath(::testing::TempDir(), "replay-"));
    ASSERT_TRUE(WriteFileAtomically(PosixEnv(), JoinPath(folder_, "in.txt"), kInput));
  }
  void TearDown() override { ASSERT_TRUE(PosixEnv().RemoveTree(folder_)); }

  wire::CapsuleOrder MapOrder(const std::string& mode) {
    wire::CapsuleOrder order;
    wire::Assignment& assignment = order.assignment;
    assignment.attempt = AttemptId{{JobId{1}, Phase::kMap, 0}, 3, 1};
    assignment.map_count = 1;
    assignment.config.code.plugin_name = "test_plugin.so";
    assignment.config.code.job_name = "prefixes";
    assignment.config.code.params["mode"] = mode;
    wire::InputFile file;
    file.path = JoinPath(folder_, "in.txt");
    file.size_bytes = kInput.size();
    assignment.work = wire::MapWork{{wire::Split{file, 0, kInput.size()}}};
    return order;
  }
  wire::CapsuleOrder ReduceOrder(std::vector<wire::MapOutput> sources) {
    wire::CapsuleOrder order = MapOrder("ok");
    order.assignment.attempt.task.phase = Phase::kReduce;
    order.assignment.work = wire::ReduceWork{0, std::move(sources), 0, true};
    return order;
  }

  // Writes a capsule and runs `mrtask COMMAND --capsule DIR`. Returns the exit code.
  int Run(const std::string& command, const std::string& capsule, const wire::CapsuleOrder& order) {
    Env& env = PosixEnv();
    const std::string directory = JoinPath(folder_, capsule);
    EXPECT_TRUE(env.CreateDirectories(directory));
    const std::string plugin = JoinPath(directory, wire::kCapsulePluginFile);
    EXPECT_TRUE(WriteFileAtomically(env, plugin, *ReadWholeFile(env, MR_TEST_PLUGIN)));
    EXPECT_TRUE(WriteFileAtomically(env, JoinPath(directory, wire::kCapsuleOrderFile),
                                    wire::Encode(order)));
    const std::string log = JoinPath(folder_, "log");
    const int status = std::system(
        StrCat(MR_BIN_DIR "/mrtask ", command, " --capsule '", directory, "' >'", log, "' 2>&1")
            .c_str());
    log_ = *ReadWholeFile(env, log);
    outcome_ = {};
    if (const auto bytes = ReadWholeFile(env, JoinPath(directory, wire::kCapsuleOutcomeFile)))
      outcome_ = *wire::Decode<wire::CapsuleOutcome>(*bytes);
    return WEXITSTATUS(status);
  }
  const wire::Failure& failure() const { return outcome_.outcome.failure.value(); }

  std::string folder_;
  std::string log_;
  wire::CapsuleOutcome outcome_;
};

TEST_F(ReplayTest, Failure_IsTheSameHereAndInAChild) {
  for (const char* command : {"replay", "replay --here"}) {
    EXPECT_EQ(Run(command, "c", MapOrder("fail")), 1) << log_;
    EXPECT_EQ(failure().type, "test::Error");
    EXPECT_EQ(failure().record_no, 2u);
    EXPECT_EQ(failure().line_no, 3u);
    EXPECT_THAT(log_, HasSubstr("told to fail"));
  }
}

TEST_F(ReplayTest, Silent_DropsWhatThePluginPrints) {
  EXPECT_EQ(Run("replay --silent", "c", MapOrder("fail")), 1) << log_;
  EXPECT_EQ(failure().type, "test::Error");
  EXPECT_THAT(log_, Not(HasSubstr("told to fail")));
}

TEST_F(ReplayTest, End_IsTheLastRecord) {
  wire::CapsuleOrder order = MapOrder("ok");
  order.end = wire::RecordPosition{JoinPath(folder_, "in.txt"), 2};
  order.stops = true;
  EXPECT_EQ(Run("replay", "c", order), 0) << log_;
  EXPECT_EQ(outcome_.outcome.counters["mr.map_input_records"], 3);
  EXPECT_THAT(log_, HasSubstr("stopped before map(): record 3 of in.txt line 3 = \"!boom\""));
  order.end->number = 99;
  EXPECT_EQ(Run("replay", "c", order), 1);
  EXPECT_THAT(failure().message, HasSubstr("there is no record 100"));
}

TEST_F(ReplayTest, Alone_LeavesOutTheFailingRecord) {
  wire::CapsuleOrder order = MapOrder("fail");
  order.end = wire::RecordPosition{JoinPath(folder_, "in.txt"), 3};
  order.alone = true;
  EXPECT_EQ(Run("replay", "c", order), 0) << log_;
}

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
TEST_F(ReplayTest, Death_IsExplained) {
  EXPECT_EQ(Run("replay", "c", MapOrder("segv")), 1);
  EXPECT_EQ(failure().type, "SIGSEGV");
  EXPECT_EQ(failure().excerpt, "!boom");
  EXPECT_THAT(failure().stack, Contains(MatchesRegex("touch_bad_address at test_plugin\\.c:[0-9]+ "
                                                     "\\(test_plugin\\.so\\)")));
  EXPECT_EQ(Run("replay", "c", MapOrder("exit")), 1);
  EXPECT_EQ(failure().type, "exit");
}

TEST_F(ReplayTest, StackOverflow_IsNamedAndFolded) {
  EXPECT_EQ(Run("replay", "c", MapOrder("deep")), 1);
  EXPECT_EQ(failure().type, "stack overflow");
  EXPECT_THAT(failure().message, MatchesRegex(".* of stack used in dive"));
  EXPECT_THAT(failure().stack, Contains(MatchesRegex("… [0-9,]+ times")));
  EXPECT_THAT(failure().stack, Contains(HasSubstr("map at test_plugin.c:")))
      << "which called it first";
}

TEST_F(ReplayTest, Timeout_EndsAHang) {
  wire::CapsuleOrder order = MapOrder("hang");
  order.timeout_ms = 200;
  EXPECT_EQ(Run("replay", "c", order), 1);
  EXPECT_EQ(failure().cause, wire::FailureCause::kTimeout);
  EXPECT_THAT(failure().stack, Contains(HasSubstr("map at test_plugin.c:")));
}
#endif

TEST_F(ReplayTest, Reduce_ReadsTheOutputOfAReplayedMap) {
  const wire::CapsuleOrder map = MapOrder("ok");
  ASSERT_EQ(Run("replay", "map", map), 0) << log_;
  const AttemptId attempt = map.assignment.attempt;
  wire::CapsuleOrder reduce = ReduceOrder({{attempt, {}, wire::kCapsuleEndpoint}});
  EXPECT_EQ(Run("replay", "reduce", reduce), 6);
  EXPECT_THAT(log_, HasSubstr("lacks the output of j1-m0"));
  reduce.map_directories = {JoinPath(folder_, "map/out")};
  EXPECT_EQ(Run("replay", "reduce", reduce), 0) << log_;
  EXPECT_EQ(outcome_.outcome.counters["mr.reduce_input_records"], 4);
}

TEST_F(ReplayTest, Collect_FetchesWhatWorkersStillHave) {
  const wire::CapsuleOrder map = MapOrder("ok");
  ASSERT_EQ(Run("replay", "map", map), 0) << log_;
  const AttemptId held = map.assignment.attempt;
  AttemptId gone = held;
  gone.task.index = 1;
  const auto server =
      SegmentServer::Start(PosixEnv(), "tcp://127.0.0.1:0", "", {JoinPath(folder_, "map/out")});
  ASSERT_TRUE(server) << server.error().text;
  const std::string endpoint = (*server)->address();

  EXPECT_EQ(Run("collect", "reduce", ReduceOrder({{held, {}, endpoint}, {gone, {}, endpoint}})), 5)
      << log_;
  EXPECT_THAT(outcome_.missing, ElementsAre(wire::MapOutput{gone, {}, endpoint}));
  EXPECT_EQ(Run("replay", "reduce", ReduceOrder({{held, {}, wire::kCapsuleEndpoint}})), 0) << log_;
  EXPECT_EQ(outcome_.outcome.counters["mr.reduce_input_records"], 4);
}

TEST_F(ReplayTest, Collect_TakesSegmentsFromDirectories) {
  const wire::CapsuleOrder map = MapOrder("ok");
  ASSERT_EQ(Run("replay", "map", map), 0) << log_;
  const AttemptId attempt = map.assignment.attempt;
  wire::CapsuleOrder reduce = ReduceOrder({{attempt, {}, wire::kCapsuleEndpoint}});
  reduce.map_directories = {JoinPath(folder_, "map/out")};
  EXPECT_EQ(Run("collect", "reduce", reduce), 0) << log_;
  ASSERT_TRUE(PosixEnv().RemoveTree(JoinPath(folder_, "map")));
  reduce.map_directories.clear();
  EXPECT_EQ(Run("replay", "reduce", reduce), 0) << log_;
  EXPECT_EQ(outcome_.outcome.counters["mr.reduce_input_records"], 4);
}

TEST_F(ReplayTest, Collect_SaysWhenAKeyIsNotAccepted) {
  JobKeys accepted;
  const auto server =
      SegmentServer::Start(PosixEnv(), "tcp://127.0.0.1:0", "", {folder_}, &accepted);
  ASSERT_TRUE(server) << server.error().text;
  wire::CapsuleOrder order =
      ReduceOrder({{MapOrder("ok").assignment.attempt, {}, (*server)->address()}});
  order.assignment.job_key = {"public", Secret("secret")};
  EXPECT_EQ(Run("collect", "c", order), 5) << log_;
  EXPECT_EQ(outcome_.missing.size(), 1u);
  EXPECT_THAT(failure().message, HasSubstr("or does not accept the key"));
  accepted.Add(order.assignment.attempt.task.job, order.assignment.job_key);
  EXPECT_EQ(Run("collect", "c", order), 5) << log_;
  EXPECT_THAT(failure().message, HasSubstr("it is not there")) << "now the worker answers";
}

TEST_F(ReplayTest, Compare_FindsTheFirstDifferenceFromAnEarlierRun) {
  const wire::CapsuleOrder map = MapOrder("ok");
  ASSERT_EQ(Run("replay", "first", map), 0) << log_;
  const std::string compare = StrCat("replay --compare '", JoinPath(folder_, "first"), "'");
  EXPECT_EQ(Run(compare, "second", map), 0) << log_;
  EXPECT_EQ(outcome_.difference, std::nullopt);
  ASSERT_TRUE(WriteFileAtomically(PosixEnv(), JoinPath(folder_, "in.txt"),
                                  "alpha\nbeta\n!boom\ngumma\n"));  // of the same size
  EXPECT_EQ(Run(compare, "second", map), 0) << log_;
  EXPECT_EQ(outcome_.difference, (wire::RecordDifference{0, "\"gamm\"", "\"\"", ""}));
}

TEST_F(ReplayTest, FinishTask_IsRefused) {
  wire::CapsuleOrder order = MapOrder("ok");
  order.assignment.work = wire::FinishWork();
  EXPECT_EQ(Run("replay", "c", order), 6);
  EXPECT_THAT(log_, HasSubstr("has a finish task, which cannot be replayed"));
}

TEST_F(ReplayTest, Capsule_WithoutAnOrderIsRefused) {
  const std::string command =
      StrCat(MR_BIN_DIR "/mrtask replay --capsule '", folder_, "' 2>'", folder_, "/log'");
  EXPECT_EQ(WEXITSTATUS(std::system(command.c_str())), 6);
}

}  // namespace
}  // namespace mr::worker
