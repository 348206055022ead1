#include "worker/agent/shell/output_merges.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <set>

#include "test/unit/worker/shuffle/shuffle_testing.h"

namespace mr::worker {
namespace {

// A worker with two scratch directories, and memory for map outputs.
class OutputMergesTest : public ::testing::Test {
 protected:
  static constexpr uint32_t kReduces = 32;

  ~OutputMergesTest() override { chores_.reset(); }  // stops the threads before their data is freed

  void Start(uint64_t reserve_bytes = 0) {
    scratch_ = std::make_unique<ScratchFiles>(
        loop_, PosixEnv(),
        std::vector<ScratchDisks::Disk>{{root_.path + "/a", reserve_bytes},
                                        {root_.path + "/b", reserve_bytes}},
        root_.path + "/memory");
    for (const std::string& directory : scratch_->output_dirs())
      folders_.push_back(MakeJobFolder(directory));
    merges_ = std::make_unique<OutputMerges>(*chores_, PosixEnv(), *scratch_, 1u << 30);
  }

  // The outputs lie in all three directories.
  void FinishMaps(uint32_t count) {
    for (; count > 0; --count, ++maps_) {
      const std::string& folder = folders_[maps_ % folders_.size()];
      WriteRun(folder, MapAttempt(maps_), std::vector<size_t>(kReduces, 1));
      wire::MapResult result;
      result.output_bytes = PosixEnv().Stat(RunFilePath(folder, MapAttempt(maps_)))->size_bytes;
      result.partition_bytes = std::vector<uint64_t>(kReduces, 1);
      TaskReported reported;
      reported.outcome.attempt = MapAttempt(maps_);
      reported.outcome.result = wire::AttemptResult(std::move(result));
      merges_->Notice(AgentEvent(std::move(reported)));
    }
  }

  void BeginReduces() {
    StartAttempt start;
    start.assignment.attempt.task = {job_, Phase::kReduce, 0};
    merges_->Notice(AgentAction(std::move(start)));
  }

  // Waits for the merges, and for the work in the scratch directories that follows.
  void Settle() {
    const auto run_sequels = [this] {
      pollfd waiting{chores_->descriptor(), POLLIN, 0};
      EXPECT_EQ(::poll(&waiting, 1, 20'000), 1);
      chores_->RunSequels();
    };
    while (merges_->is_writing()) run_sequels();
    for (int round = 0; round < 2; ++round) {
      bool done = false;
      chores_->AddUnhurried([&done] { return [&done] { done = true; }; });
      while (!done) run_sequels();
    }
  }

  // How many names there are in these folders, and how many files.
  std::pair<size_t, size_t> Count(size_t first_folder = 0) const {
    size_t names = 0;
    std::set<uint64_t> inodes;
    for (size_t i = first_folder; i < folders_.size(); ++i) {
      for (const std::string& name :
           PosixEnv().ListDirectory(folders_[i]).value_or(std::vector<std::string>())) {
        ++names;
        inodes.insert(PosixEnv().Stat(JoinPath(folders_[i], name))->inode);
      }
    }
    return {names, inodes.size()};
  }
  using Counts = std::pair<size_t, size_t>;

  const TemporaryDirectory root_;
  const JobId job_ = MapAttempt(0).task.job;
  SystemClock clock_;
  net::Poller poller_;
  std::unique_ptr<Chores> chores_ = *Chores::Start();
  const AgentLoop loop_{clock_, poller_, *chores_, [](const AgentEvent&) {}};
  std::unique_ptr<ScratchFiles> scratch_;
  std::unique_ptr<OutputMerges> merges_;
  std::vector<std::string> folders_;  // of the job; the one in memory first
  uint32_t maps_ = 0;
};

TEST_F(OutputMergesTest, Outputs_BecomeNamesOfOneFileOnEachDiskInTurn) {
  Start();
  FinishMaps(70);
  Settle();
  EXPECT_EQ(Count(), Counts(70, 1 + 6));
  BeginReduces();
  Settle();
  EXPECT_EQ(Count(), Counts(70, 2));
  EXPECT_EQ(Count(1), Counts(70, 2)) << "none is left in memory";
  EXPECT_EQ(Count(2), Counts(6, 1));
}

TEST_F(OutputMergesTest, DroppedOutputs_AreLeftOut_AndTheLastOneTakesTheFileAlong) {
  Start();
  FinishMaps(5);
  scratch_->Perform(DropAttempt{MapAttempt(0)});
  Settle();
  BeginReduces();
  Settle();
  EXPECT_EQ(Count(), Counts(4, 1));
  for (uint32_t index = 1; index < 4; ++index) scratch_->Perform(DropAttempt{MapAttempt(index)});
  Settle();
  EXPECT_TRUE(OpenRunFile(PosixEnv(), scratch_->output_dirs(), MapAttempt(4)));
  scratch_->Perform(DropAttempt{MapAttempt(4)});
  Settle();
  EXPECT_EQ(Count(), Counts(0, 0));
}

TEST_F(OutputMergesTest, JobThatEndsDuringAMerge_KeepsItsOriginals) {
  Start();
  FinishMaps(64);
  merges_->Notice(AgentAction(KeepJob{job_}));
  Settle();
  EXPECT_EQ(Count(), Counts(64, 64));
}

TEST_F(OutputMergesTest, DisksAtTheirReserve_GetNoMergedRun) {
  Start(uint64_t{1} << 60);
  FinishMaps(64);
  Settle();
  EXPECT_EQ(Count(), Counts(64, 64));
}

TEST_F(OutputMergesTest, WorkerThatIsStopping_BeginsNoMerge) {
  Start();
  merges_->Notice(AgentEvent(StopRequested{}));
  FinishMaps(64);
  EXPECT_FALSE(merges_->is_writing());
}

TEST_F(OutputMergesTest, WithRunAs_TheMergedRunBelongsToTheUserOfTheJob) {
  constexpr uid_t kUser = 12'345;
  Start();
  for (const std::string& folder : folders_) {
    if (::chown(folder.c_str(), kUser, static_cast<gid_t>(-1)) != 0) GTEST_SKIP() << "needs root";
  }
  FinishMaps(64);
  Settle();
  EXPECT_EQ(PosixEnv().Stat(RunFilePath(folders_[1], MapAttempt(0)))->uid, kUser);
}

}  // namespace
}  // namespace mr::worker
