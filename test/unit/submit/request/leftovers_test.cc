#include "submit/request/leftovers.h"

#include <gtest/gtest.h>

#include "common/base/user_name.h"
#include "common/output/announcement.h"
#include "common/output/store_output.h"
#include "submit/request/output_hold.h"
#include "test/support/memory_store.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

TEST(OwnerOfLeftover, Names_OfJobsOnly) {
  EXPECT_EQ(OwnerOfLeftover("j42-00000000000000ab"), (JobId{42, 0xab}));
  EXPECT_EQ(OwnerOfLeftover("j42-f0000000000000ab.gone"), (JobId{42, 0xf0000000000000ab}));
  for (const char* name : {"", "j42", "j42-ab.gone", "mine", "j42-00000000000000ab.old", ".gone"})
    EXPECT_FALSE(OwnerOfLeftover(name)) << name;
}

TEST(FindLeftovers, Directory_ListsWithSizesAndOldContent) {
  TemporaryTree tree;
  tree.Write("out/part-r-00000", "x");
  EXPECT_TRUE(FindLeftovers(PosixEnv(), tree.Path("out"))->empty());
  tree.Write("out/.millrace/j1-00000000000000ab/j1-r0.0@1/part-r-00000", "12345");
  tree.Write("out/.millrace/j2-00000000000000cd/old/part-r-00000", "old");
  tree.Write("out/.millrace/notes", "not ours");
  const auto found = FindLeftovers(PosixEnv(), tree.Path("out"));
  ASSERT_TRUE(found.has_value()) << found.error().text;
  ASSERT_EQ(found->size(), 2u);
  EXPECT_EQ((*found)[0].job, (JobId{1, 0xab}));
  EXPECT_EQ((*found)[0].bytes, 5u);
  EXPECT_FALSE((*found)[0].holds_old_content);
  EXPECT_TRUE((*found)[1].holds_old_content) << "the user's own data";
  EXPECT_EQ(FindLeftovers(PosixEnv(), tree.Path("none")).error().code, ErrorCode::kNotFound);
}

TEST(RemoveLeftover, Last_TakesTheHiddenDirectoryAlong) {
  TemporaryTree tree;
  tree.Write("out/part-r-00000", "x");
  tree.Write("out/.millrace/j1-0000000000000001/a", "1");
  tree.Write("out/.millrace/j2-0000000000000001/b", "2");
  const auto found = FindLeftovers(PosixEnv(), tree.Path("out"));
  ASSERT_EQ(found->size(), 2u);
  ASSERT_TRUE(RemoveLeftover(PosixEnv(), (*found)[0]).has_value());
  EXPECT_FALSE(PosixEnv().Exists(tree.Path("out/.millrace/j1-0000000000000001")));
  EXPECT_TRUE(PosixEnv().Exists(tree.Path("out/.millrace/j2-0000000000000001/b")));
  ASSERT_TRUE(RemoveLeftover(PosixEnv(), (*found)[1]).has_value());
  EXPECT_FALSE(PosixEnv().Exists(tree.Path("out/.millrace")));
  EXPECT_TRUE(PosixEnv().Exists(tree.Path("out/part-r-00000")));
}

// Removes the files that an ended job has published, unless they are a complete output.
TEST(RemoveLeftover, TakesWhatTheJobPublished_AndNothingElse) {
  for (const bool complete : {false, true}) {
    TemporaryTree tree;
    const std::string part = tree.Write("out/part-r-00000", "12345");
    tree.Write("out/part-r-00001", "of a third party");
    const FileStat stat = *PosixEnv().Stat(part);
    tree.Write("out/.millrace/j1-00000000000000ab/j1-r0.0@1/announced",
               FormatAnnouncement({{{"part-r-00000", 5, 1, 1}, stat.inode, stat.mtime_ns},
                                   {{"part-r-00001", 16, 1, 1}, 1, 1}}));
    if (complete) {
      tree.Write("out/_SUCCESS",
                 R"({"v": 2, "job": "j1", "nonce": "ab", "millrace": "1", "bad_records": [],
                     "files": []})");
    }
    const auto found = FindLeftovers(PosixEnv(), tree.Path("out"));
    ASSERT_EQ(found->size(), 1u);
    EXPECT_EQ(found->front().published.size(), complete ? 0u : 1u);
    ASSERT_TRUE(RemoveLeftover(PosixEnv(), found->front()).has_value());
    EXPECT_EQ(PosixEnv().Exists(part), complete);
    EXPECT_TRUE(PosixEnv().Exists(tree.Path("out/part-r-00001")));
    EXPECT_FALSE(PosixEnv().Exists(tree.Path("out/.millrace")));
  }
}

TEST(RemoveLeftover, InAnObjectStore_AbortsUploads) {
  test::MemoryStore store;
  const auto env = test::MakeBucketEnv(store);
  const std::string out = "s3://bucket/out";
  StoreOutput output(*env, store, out, JobId{1, 0xab});
  ASSERT_TRUE(output.Begin("j1-r0.0@1", "part-r-00000").has_value());
  ASSERT_TRUE(store.CreateUpload("out/part-r-00001", {}).has_value()) << "not noted";
  const auto found = FindLeftovers(*env, out);
  ASSERT_TRUE(found.has_value()) << found.error().text;
  ASSERT_EQ(found->size(), 2u);
  EXPECT_EQ((*found)[0].uploads.size(), 1u);
  EXPECT_EQ((*found)[0].is_running, std::nullopt) << "its name does not prove whose it is";
  ASSERT_TRUE(CleanUpAfterKilledRun(*env, out).has_value());
  EXPECT_EQ(store.open_uploads(), 2u) << "a new run must not abort them";
  EXPECT_EQ((*found)[1].job, (JobId{1, 0xab}));
  for (const Leftover& leftover : *found) ASSERT_TRUE(RemoveLeftover(*env, leftover).has_value());
  EXPECT_EQ(store.open_uploads(), 0u);
  EXPECT_TRUE(store.objects().empty());
}

TEST(CleanUpAfterKilledRun, RemovesWhatItLeft_ButNeverWhatARunningOneHas) {
  TemporaryTree tree;
  const std::string out = tree.Path("out");
  Env& env = PosixEnv();
  Claimant run;
  run.nonce = 0xab;
  run.local = true;
  run.boot_id = CurrentBootId();
  auto claim = ClaimOutput(env, out, run, out + "/.millrace/run");
  ASSERT_TRUE(claim.has_value());
  tree.Write("out/.millrace/j1-00000000000000ab/j1-r0.0@1/part-r-00000", "half");
  ASSERT_TRUE(CleanUpAfterKilledRun(env, out).has_value());
  EXPECT_TRUE(env.Exists(out + "/.millrace/j1-00000000000000ab")) << "it runs";
  claim->lock.reset();  // as if it had been killed
  ASSERT_TRUE(CleanUpAfterKilledRun(env, out).has_value());
  EXPECT_FALSE(env.Exists(out + "/.millrace/j1-00000000000000ab"));
  EXPECT_EQ(*HolderOf(env, out), std::nullopt);
}

// Job j1 has died while it replaced the two parts in "out": one of its own is already there.
class RecoverOutputTest : public testing::Test {
 protected:
  void SetUp() override {
    tree_.Write(job_ + "/old/_SUCCESS", "old receipt");
    tree_.Write(job_ + "/old/part-r-00000", "old 0");
    tree_.Write(job_ + "/old/part-r-00001", "old 1");
    tree_.Write("out/_work/a/part-r-00000", "a stage");
    const FileStat stat = *env_.Stat(tree_.Write("out/part-r-00000", "new 0"));
    tree_.Write(job_ + "/j1-r0.0@1/announced",
                FormatAnnouncement({{{"part-r-00000", 5, 1, 1}, stat.inode, stat.mtime_ns}}));
    Claimant claimant;
    claimant.nonce = 0xab;
    claimant.job = "j1";
    ASSERT_TRUE(ClaimOutput(env_, out_, claimant, tree_.Path(job_)).has_value());
  }
  void Recover(bool is_over) {
    const Status done = RecoverOutput(env_, out_, [is_over](JobId) { return is_over; });
    ASSERT_TRUE(done.has_value()) << done.error().text;
  }
  std::string Text(const std::string& name) {
    return ReadWholeFile(env_, JoinPath(out_, name)).value_or("missing");
  }

  Env& env_ = PosixEnv();
  TemporaryTree tree_;
  const std::string out_ = tree_.Path("out");
  const std::string job_ = "out/.millrace/j1-00000000000000ab";
};

TEST_F(RecoverOutputTest, JobThatIsOver_GivesBackTheOldOutput) {
  Recover(false);
  EXPECT_EQ(Text("part-r-00000"), "new 0") << "the job may still run";
  Recover(true);
  EXPECT_EQ(Text("part-r-00000"), "old 0");
  EXPECT_EQ(Text("part-r-00001"), "old 1");
  EXPECT_EQ(Text("_SUCCESS"), "old receipt");
  EXPECT_EQ(Text("_work/a/part-r-00000"), "a stage");
  EXPECT_FALSE(env_.Exists(out_ + "/.millrace"));
}

TEST_F(RecoverOutputTest, JobThatHasCommitted_KeepsItsOutput) {
  tree_.Write("out/_SUCCESS", R"({"v": 2, "job": "j1", "nonce": "ab", "millrace": "1",
                                  "bad_records": [], "files": []})");
  Recover(true);
  EXPECT_EQ(Text("part-r-00000"), "new 0");
  EXPECT_EQ(Text("part-r-00001"), "missing");
  EXPECT_FALSE(env_.Exists(out_ + "/.millrace"));
}

TEST_F(RecoverOutputTest, FileOfTheUserInTheWay_IsNotReplaced) {
  tree_.Write("out/part-r-00001", "mine");
  EXPECT_FALSE(RecoverOutput(env_, out_, [](JobId) { return true; }).has_value());
  EXPECT_EQ(Text("part-r-00001"), "mine");
  EXPECT_EQ(Text(".millrace/j1-00000000000000ab/old/part-r-00001"), "old 1");
  EXPECT_EQ(Text("_SUCCESS"), "missing");
}

TEST(RecoverOutput, LocalRunInAStore_IsOverWhenItsProcessIsGone) {
  const std::string running = CurrentProcess(), out = "s3://bucket/out";
  // The same PID with another start time, and a process in another PID namespace.
  const std::string killed = running + "1", elsewhere = "1" + killed;
  for (const std::string& process : {running, killed, elsewhere}) {
    test::MemoryStore store;
    const auto env = test::MakeBucketEnv(store);
    const Claimant run{0xab, "", UserName(), "", 0, true, CurrentBootId(), 0, process};
    ASSERT_TRUE(ClaimOutput(*env, out, run, "").has_value());
    ASSERT_TRUE(RecoverOutput(*env, out, [](JobId) { return true; }).has_value());
    EXPECT_EQ(store.objects().empty(), process == killed) << process;
  }
}

TEST(ProtectWorkDirectory, KeepsOldWorkersFromPipelinesAndTheirOutputs) {
  TemporaryTree tree;
  tree.Write("made/_work/a/part-r-00000", "x");
  const auto minor = [&tree](const char* output, std::map<std::string, std::string> labels) {
    wire::JobConfig config;
    config.writing.output_dir = tree.Path(output);
    config.labels = std::move(labels);
    ProtectWorkDirectory(PosixEnv(), config);
    return config.plan.needs_minor;
  };
  EXPECT_EQ(minor("new", {}), 0u);
  EXPECT_EQ(minor("made", {}), 1u);
  EXPECT_EQ(minor("new", {{"mr.pipeline", "/new"}}), 1u);
}

}  // namespace
}  // namespace mr::submit
