#include "test/unit/submit/commands/command_testing.h"

namespace mr::submit {
namespace {

class SetCommandTest : public CommandTest {
 protected:
  SetCommandTest() {
    Answer<wire::WatchJobRequest>({Job(wire::JobState::kPaused)});
    wire::GetSpecResponse spec;
    spec.spec.config.code.job_name = "totals";
    Answer<wire::GetSpecRequest>({spec});
  }
};

TEST_F(SetCommandTest, MaxRunning_IsTheOnlyChange) {
  Answer<wire::SetJobRequest>({wire::SetJobResponse{wire::JobState::kRunning, false, 0, 0},
                               wire::SetJobResponse{wire::JobState::kRunning, true, 0, 0}});
  EXPECT_EQ(Run({"set", "j7", "max-running=100"}), Noted("j7 updated"));
  EXPECT_EQ(Run({"--json", "set", "last", "max-running=0"}),
            Printed("{\"v\":2,\"id\":\"j7\",\"state\":\"running\",\"resumed\":true,\"maps_kept\":0,"
                    "\"reduces_kept\":0,\"job\":\"j7\"}\n"));
  const auto asked = Asked<wire::SetJobRequest>();
  ASSERT_EQ(asked.size(), 2u);
  EXPECT_EQ(asked[0].job, kJob);
  EXPECT_EQ(asked[0].max_running, 100u);
  EXPECT_EQ(asked[0].plugin_sha256, std::nullopt);
  EXPECT_EQ(asked[1].max_running, 0u);
}

TEST_F(SetCommandTest, WrongNames_AreFoundBeforeTheClusterIsAsked) {
  EXPECT_EQ(
      Run({"set", "j7", "max-running=1", "plugn=a.so"}),
      BadUsage(
          "set",
          "'plugn=a.so': write NAME=VALUE, where NAME is one of max-running, plugin, priority. Did "
          "you mean plugin?"));
  EXPECT_EQ(
      Run({"set", "j7", "plugin"}),
      BadUsage("set",
               "'plugin': write NAME=VALUE, where NAME is one of max-running, plugin, priority"));
  EXPECT_TRUE(Asked<wire::WatchJobRequest>().empty());
}

TEST_F(SetCommandTest, WrongValues_ChangeNothing) {
  EXPECT_EQ(Run({"set", "j7", "max-running=many"}),
            BadUsage("set", "max-running: 'many' is not a number from 0 to 4294967295"));
  EXPECT_EQ(
      Run({"set", "j7", "plugin=sums.so:averages"}),
      Stopped(kExitRefused, "the job runs totals of its plugin and cannot change to averages"));
  EXPECT_EQ(Run({"set", "j7", "plugin=./none.so"}),
            Stopped(kExitRefused, "there is no plugin ./none.so.   [MR0210]"));
  EXPECT_EQ(Run({"set", "j7-m1", "max-running=1"}),
            BadUsage("set", "'j7-m1' is a task; this command takes its job: j7"));
  EXPECT_TRUE(Asked<wire::SetJobRequest>().empty());
}

TEST_F(SetCommandTest, Priority_OverUsersIsUrgent) {
  Answer<wire::SetJobRequest>({wire::SetJobResponse{wire::JobState::kRunning, false, 0, 0}});
  EXPECT_EQ(Run({"set", "j7", "priority=low"}), Noted("j7 updated"));
  EXPECT_EQ(Run({"set", "j7", "--priority", "high"}), Noted("j7 updated"));
  EXPECT_EQ(Run({"set", "j7", "priority=high", "--over-users"}), Noted("j7 updated"));
  const auto asked = Asked<wire::SetJobRequest>();
  ASSERT_EQ(asked.size(), 3u);
  EXPECT_EQ(asked[0].priority, wire::Priority::kLow);
  EXPECT_EQ(asked[1].priority, wire::Priority::kHigh);
  EXPECT_EQ(asked[2].priority, wire::Priority::kUrgent);
  EXPECT_EQ(Run({"set", "j7", "max-running=1", "--over-users"}),
            BadUsage("set", "--over-users needs --priority high"));
  EXPECT_EQ(Run({"set", "j7", "--priority", "low", "--over-users"}),
            BadUsage("set", "--over-users needs --priority high"));
  EXPECT_EQ(Run({"set", "j7"}),
            BadUsage("set", "nothing to change: write NAME=VALUE, for example max-running=100"));
}

TEST_F(SetCommandTest, Refusal_OfTheCoordinatorHasItsOwnExitCode) {
  Answer<wire::SetJobRequest>(
      {wire::ErrorResponse{ErrorCode::kInvalidArgument, "j7 has already ended"},
       wire::ErrorResponse{ErrorCode::kPermission, "j7 belongs to ann"}});
  EXPECT_EQ(Run({"set", "j7", "max-running=1"}), Stopped(kExitRefused, "j7 has already ended"));
  EXPECT_EQ(Run({"set", "j7", "max-running=1"}), Stopped(kExitNotAllowed, "j7 belongs to ann"));
}

}  // namespace
}  // namespace mr::submit
