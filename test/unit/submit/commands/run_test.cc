#include "common/output/claim.h"
#include "test/unit/submit/commands/command_testing.h"

namespace mr::submit {
namespace {

// What `run` refuses before it looks at the plugin. Every command line here is otherwise complete,
// so that one that is accepted ends at the plugin, which does not exist.
class RunCommandTest : public CommandTest {
 protected:
  Ran RunWith(const std::vector<std::string>& options) {
    std::vector<std::string> line = {"run", plugin_, tree_.Write("in.txt", "x\n"), "-o", out_};
    line.insert(line.end(), options.begin(), options.end());
    return Run(line);
  }

  const std::string out_ = tree_.Path("out");
  const std::string plugin_ = tree_.Path("none.so");
  const Ran accepted_ =
      Stopped(kExitRefused, StrCat("there is no plugin ", plugin_, ".   [MR0210]"));
};

TEST_F(RunCommandTest, Contradictions_AreUsageErrors) {
  EXPECT_EQ(RunWith({}), accepted_);
  EXPECT_EQ(RunWith({"--resume"}), accepted_);
  EXPECT_EQ(
      RunWith({"--outage-timeout", "soon"}),
      BadUsage("run",
               "--outage-timeout: 'soon' is not a duration, for instance 250ms, 10s, 5m, 2h or "
               "7d"));
  EXPECT_EQ(RunWith({"--like", "j7-m1"}),
            BadUsage("run", "'j7-m1' is a task; this command takes its job: j7"));
}

TEST_F(RunCommandTest, JobFile_IsWeakerThanTheCommandLine) {
  const std::string file = tree_.Write("job.toml", "slots-per-task = 3\n");
  EXPECT_EQ(
      RunWith({"--spec", file, "--local=2"}),
      Stopped(kExitRefused,
              "a task needs 3 slots and --local has 2; give --local=3 or --slots-per-task 2"));
  EXPECT_EQ(RunWith({"--spec", file, "--slots-per-task", "1"}), accepted_);
  EXPECT_THAT(RunWith({"--spec", tree_.Path("no.toml")}).err,
              ::testing::StartsWith("mrsubmit: --spec: "));
}

TEST_F(RunCommandTest, Like_AnUnknownJobIsNotFound) {
  Answer<wire::WatchJobRequest>({wire::ErrorResponse{ErrorCode::kNotFound, "there is no job j9"}});
  EXPECT_EQ(RunWith({"--like", "j9"}), Stopped(kExitNotFound, "there is no job j9"));
}

TEST_F(RunCommandTest, Output_ThatExistsIsKept) {
  tree_.Write("out/notes.txt", "mine");
  EXPECT_EQ(RunWith({}),
            Stopped(kExitRefused, StrCat(out_,
                                         " exists and holds notes.txt. Choose another -o "
                                         "(--overwrite replaces only the output of an earlier job)."
                                         "   [MR0302]")));
  EXPECT_EQ(RunWith({"--overwrite"}).exit_code, kExitRefused);
  EXPECT_TRUE(PosixEnv().Exists(tree_.Path("out/notes.txt")));
}

// The coordinator knows whether the job that claims the directory is over.
TEST_F(RunCommandTest, Output_ThatAnotherJobWritesIsRefused) {
  Claimant other;
  other.nonce = kJob.nonce;
  other.job = "j7";
  other.user = "ann";
  ASSERT_TRUE(ClaimOutput(PosixEnv(), out_, other, out_ + "/.millrace/j7").has_value());
  Answer<wire::WatchJobRequest>({Job(wire::JobState::kRunning)});
  EXPECT_THAT(RunWith({}).err, ::testing::StartsWith(StrCat("mrsubmit: ", out_,
                                                            " is being written to by j7 of ann.")));
  Answer<wire::WatchJobRequest>({Job(wire::JobState::kFailed)});
  EXPECT_EQ(RunWith({}), accepted_);
  EXPECT_EQ(Asked<wire::WatchJobRequest>()[0].job, kJob);
  wire::JobResponse untidy = Job(wire::JobState::kKilled);
  untidy.job.left_behind = "a disk was gone";
  Answer<wire::WatchJobRequest>({untidy});
  EXPECT_THAT(RunWith({}).err, ::testing::HasSubstr("is being written to")) << "it may write";
}

}  // namespace
}  // namespace mr::submit
