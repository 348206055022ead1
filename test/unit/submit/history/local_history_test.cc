#include "submit/history/local_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "test/support/fault_env.h"
#include "test/unit/submit/history/history_testing.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

using ::testing::ElementsAre;
using ::testing::SizeIs;
using Clean = LocalHistory::Clean;

class LocalHistoryTest : public ::testing::Test {
 protected:
  LocalHistory With(HistoryLimits limits) const {
    return {PosixEnv(), tree_.Path("state/mr/local"), limits};
  }
  std::vector<std::string> Runs() const {
    std::vector<std::string> names;
    for (const JobId id : history_.List()) names.push_back(ToString(id));
    return names;
  }
  std::vector<std::string> Plugins() const {
    return *PosixEnv().ListDirectory(tree_.Path("state/mr/local/plugins"));
  }
  const TemporaryTree tree_;
  const LocalHistory history_ = With({});
};

TEST_F(LocalHistoryTest, Ids_AreNeverGivenTwice) {
  EXPECT_EQ(ToString(*history_.TakeIds(3)), "L1");
  EXPECT_EQ(ToString(*history_.TakeIds(1)), "L4");
  EXPECT_EQ(PosixEnv().Stat(tree_.Path("state/mr/local"))->mode, 0700u);
  KeepRun(history_);
  ASSERT_TRUE(history_.Remove(Clean::kAll).has_value());
  EXPECT_THAT(Runs(), ElementsAre());
  EXPECT_EQ(ToString(*history_.TakeIds(1)), "L6");
  // After a power loss, the newest run still shows its number.
  KeepRun(history_);
  tree_.Write("state/mr/local/next", "");
  EXPECT_EQ(ToString(*history_.TakeIds(1)), "L8");
}

TEST_F(LocalHistoryTest, Ids_AreExtendedAndReturnedUnlessAnotherRunHasTakenTheNext) {
  ASSERT_TRUE(history_.TakeIds(10).has_value());
  EXPECT_TRUE(history_.MoveEndOfIds(LocalId(11), LocalId(21)).has_value());
  EXPECT_TRUE(history_.MoveEndOfIds(LocalId(21), LocalId(15)).has_value());
  EXPECT_EQ(ToString(*history_.TakeIds(1)), "L15");
  EXPECT_FALSE(history_.MoveEndOfIds(LocalId(15), LocalId(25)).has_value());
  EXPECT_FALSE(history_.MoveEndOfIds(LocalId(15), LocalId(3)).has_value());
  EXPECT_EQ(ToString(*history_.TakeIds(1)), "L16");
}

TEST_F(LocalHistoryTest, Remove_CountsAPipelineAsOneRun) {
  KeepRun(history_);
  for (const uint64_t first : {2, 4}) {
    for (int i = 0; i < 2; ++i)
      ASSERT_TRUE(history_.Run(KeepRun(history_)).WritePipeline(LocalId(first)).has_value());
  }
  ASSERT_TRUE(With({.runs = 3}).Remove(Clean::kExcess).has_value());
  EXPECT_THAT(Runs(), ElementsAre("L5", "L4", "L3", "L2", "L1"));
  ASSERT_TRUE(With({.runs = 1}).Remove(Clean::kExcess).has_value());
  EXPECT_THAT(Runs(), ElementsAre("L5", "L4"));
}

// A number that cannot be read now must not start over.
TEST_F(LocalHistoryTest, Ids_AreNotGuessedAfterAnError) {
  ASSERT_TRUE(history_.TakeIds(7).has_value());
  for (const char* op : {"OpenForRead", "ListDirectory"}) {
    test::FaultEnv env(PosixEnv());
    env.SetPlan([op](const test::FaultCall& call) {
      return call.op == op ? test::Fault::kFail : test::Fault::kNone;
    });
    EXPECT_FALSE(LocalHistory(env, tree_.Path("state/mr/local")).TakeIds(1).has_value()) << op;
  }
  EXPECT_EQ(ToString(*history_.TakeIds(1)), "L8");
}

TEST_F(LocalHistoryTest, ForeignDirectory_IsRefusedAndStaysAsItIs) {
  const std::vector<std::string> files = {".git/HEAD", "L1/thesis.txt", "last", "plugins/mine.so"};
  for (const std::string& file : files) tree_.Write("state/mr/local/" + file, "mine");
  EXPECT_EQ(history_.TakeIds(1).error().code, ErrorCode::kAlreadyExists);
  EXPECT_TRUE(history_.SetLast(JobId{42, 1}).has_value());
  EXPECT_THAT(*history_.Remove(Clean::kAll), SizeIs(0));
  for (const std::string& file : files)
    EXPECT_TRUE(PosixEnv().Exists(tree_.Path("state/mr/local/" + file))) << file;
}

TEST_F(LocalHistoryTest, Remove_LeavesFilesOfOthersAlone) {
  KeepRun(history_);
  const std::vector<std::string> files = {".git/HEAD", ".notes.tmp-1", "notes", "plugins/mine.so",
                                          "plugins/.mine.so.tmp-1"};
  for (const std::string& file : files) tree_.Write("state/mr/local/" + file, "mine");
  const std::string half_written = StrCat("plugins/.", Sha256Hex("x"), ".so.tmp-17");
  tree_.Write("state/mr/local/" + half_written, "left by a killed process");
  tree_.Write("state/mr/local/.next.tmp-18", "left by a killed process");
  EXPECT_THAT(*history_.Remove(Clean::kAll), SizeIs(1));
  for (const std::string& file : files)
    EXPECT_TRUE(PosixEnv().Exists(tree_.Path("state/mr/local/" + file))) << file;
  EXPECT_FALSE(PosixEnv().Exists(tree_.Path("state/mr/local/" + half_written)));
  EXPECT_FALSE(PosixEnv().Exists(tree_.Path("state/mr/local/.next.tmp-18")));
  EXPECT_THAT(Plugins(), ElementsAre(".mine.so.tmp-1", "mine.so"));
}

// If something cannot be read, it must not be removed.
TEST_F(LocalHistoryTest, Remove_OfWhatCannotBeReadNow_DoesNothing) {
  KeepRun(history_);
  const std::pair<const char*, Clean> cases[] = {
      {"local", Clean::kAll}, {"JobResponse.msgpack", Clean::kAll}, {"origin", Clean::kExcess}};
  for (const auto& [name, what] : cases) {
    test::FaultEnv env(PosixEnv());
    env.SetPlan([unreadable = std::string(name)](const test::FaultCall& call) {
      const bool reads = call.op == "OpenForRead" || call.op == "ListDirectory";
      return reads && BaseName(call.path) == unreadable ? test::Fault::kFail : test::Fault::kNone;
    });
    const auto removed = LocalHistory(env, tree_.Path("state/mr/local")).Remove(what);
    ASSERT_TRUE(removed.has_value()) << removed.error().text;
    EXPECT_THAT(*removed, SizeIs(0)) << name;
    EXPECT_THAT(Runs(), ElementsAre("L1")) << name;
    EXPECT_THAT(Plugins(), SizeIs(1)) << name;
  }
}

TEST_F(LocalHistoryTest, Last_IsTheNewestRunIfThatWasLocal) {
  EXPECT_EQ(history_.last(), std::nullopt);
  ASSERT_TRUE(history_.TakeIds(1).has_value());
  ASSERT_TRUE(history_.SetLast(LocalId(1)).has_value());
  EXPECT_EQ(ToString(history_.last().value()), "L1");
  ASSERT_TRUE(history_.SetLast(JobId{42, 1}).has_value());
  EXPECT_EQ(history_.last(), std::nullopt);
  EXPECT_TRUE(history_.SetLast(JobId{43, 1}).has_value()) << "there is nothing to forget";
}

TEST_F(LocalHistoryTest, Remove_KeepsTheNewestAndTheirPlugins) {
  const LocalHistory few = With({.runs = 3});
  for (const char* plugin : {"old", "old", "new", "new", "new"}) KeepRun(few, plugin);
  EXPECT_THAT(Plugins(), SizeIs(2));
  const auto removed = few.Remove(Clean::kExcess);
  ASSERT_TRUE(removed.has_value()) << removed.error().text;
  ASSERT_THAT(*removed, SizeIs(2));
  EXPECT_EQ(ToString(removed->front().first), "L2");
  EXPECT_GT(removed->front().second, 0u);
  EXPECT_THAT(Runs(), ElementsAre("L5", "L4", "L3"));
  EXPECT_THAT(Plugins(), ElementsAre(Sha256Hex("new") + ".so"));
  EXPECT_EQ(*few.ReadPlugin(Sha256Hex("new")), "new");
}

TEST_F(LocalHistoryTest, Remove_CountsBytesFromTheNewest) {
  for (int i = 0; i < 3; ++i) {
    const JobId id = KeepRun(history_);
    tree_.Write(StrCat("state/mr/local/", ToString(id), "/maps/m0.run"), std::string(100'000, 'x'));
  }
  const LocalHistory small = With({.runs = 20, .bytes = 250'000});
  ASSERT_TRUE(small.Remove(Clean::kExcess).has_value());
  EXPECT_THAT(Runs(), ElementsAre("L3", "L2"));
  ASSERT_TRUE(With({.runs = 20, .bytes = 1}).Remove(Clean::kExcess).has_value());
  EXPECT_THAT(Runs(), ElementsAre("L3")) << "the newest stays";
}

TEST_F(LocalHistoryTest, Remove_SparesWhatRunsOrIsInUse) {
  KeepRun(history_, "plugin", wire::JobState::kRunning);
  const JobId used = KeepRun(history_);
  KeepRun(history_);
  const auto lock = history_.Run(used).Hold();
  ASSERT_TRUE(lock.has_value());
  ASSERT_TRUE(history_.Remove(Clean::kAll).has_value());
  EXPECT_THAT(Runs(), ElementsAre("L2", "L1"));
}

TEST_F(LocalHistoryTest, Remove_OfDamagedRunsAndOnlyOnDemand) {
  KeepRun(history_);
  KeepRun(history_);
  tree_.Write("state/mr/local/L1/JobResponse.msgpack", "");
  tree_.Write("state/mr/local/.L9/origin", "left by a killed process");
  EXPECT_THAT(*history_.Remove(Clean::kExcess), SizeIs(0));
  EXPECT_FALSE(PosixEnv().Exists(tree_.Path("state/mr/local/.L9")));
  EXPECT_THAT(*history_.Remove(Clean::kDamaged, /*dry_run=*/true), SizeIs(1));
  EXPECT_THAT(Runs(), ElementsAre("L2", "L1"));
  EXPECT_THAT(*history_.Remove(Clean::kDamaged), SizeIs(1));
  EXPECT_THAT(Runs(), ElementsAre("L2"));
}

TEST_F(LocalHistoryTest, DamagedPlugin_IsNotReturned) {
  KeepRun(history_, "plugin");
  const std::string sha256 = Sha256Hex("plugin");
  tree_.Write(StrCat("state/mr/local/plugins/", sha256, ".so"), "zzzzzz");  // of the same size
  EXPECT_EQ(history_.ReadPlugin(sha256).error().code, ErrorCode::kDataLoss);
  KeepRun(history_, "plugin");
  EXPECT_EQ(*history_.ReadPlugin(sha256), "plugin") << "the next run stores it again";
  EXPECT_EQ(history_.ReadPlugin("../last").error().code, ErrorCode::kInvalidArgument);
}

TEST_F(LocalHistoryTest, ReplacedPlugin_IsThatOfTheRun) {
  const JobId job = KeepRun(history_, "old");
  ASSERT_TRUE(history_.ReplacePlugin(job, SpecWith("new"), "new").has_value());
  EXPECT_EQ(history_.Run(job).ReadAnswer<wire::GetSpecResponse>()->spec, SpecWith("new"));
  ASSERT_TRUE(history_.Remove(Clean::kExcess).has_value());
  EXPECT_THAT(Plugins(), ElementsAre(Sha256Hex("new") + ".so"));
}

// A process that is killed at any point leaves no half of a run, and no number that is given again.
TEST_F(LocalHistoryTest, Kill_AtAnyCall_LeavesWholeRuns) {
  uint64_t last = 0;
  bool survived = false;
  for (uint64_t call = 1; !survived; ++call) {
    test::FaultEnv env(PosixEnv());
    env.CrashAt(call, test::Fault::kTorn);
    {
      const LocalHistory history(env, tree_.Path("state/mr/local"), {.runs = 2});
      const Result<JobId> id = history.TakeIds(1);
      if (id) {
        EXPECT_GT(id->value, last) << "call " << call;
        last = id->value;
        const wire::JobView job = JobOf({id->value, 1}, wire::JobState::kFailed);
        survived = history.Begin(job, SpecWith("plugin"), "plugin") && history.SetLast(job.id) &&
                   history.Remove(Clean::kExcess) && env.call_count() < call;
      }
    }
    for (const JobId id : history_.List())
      EXPECT_TRUE(history_.Run(id).ReadJob().has_value()) << ToString(id) << ", call " << call;
    ASSERT_LT(call, 10'000u);
  }
  EXPECT_THAT(Runs(), SizeIs(2));
}

}  // namespace
}  // namespace mr::submit
