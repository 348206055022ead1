// Tests of the mark by which workers recognise the output directory.
#include "common/output/place_mark.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>

#include "common/base/strings.h"
#include "common/output/claim.h"
#include "common/output/contents.h"
#include "common/output/names.h"

namespace mr::test {
namespace {

constexpr JobId kJob{42, 7};

class PlaceMarkTest : public testing::Test {
 protected:
  void SetUp() override {
    root_ = CreateTemporaryDirectory(testing::TempDir() + "/mr-mark-").value();
    config_.writing.output_dir = root_ + "/a/out";
  }
  void TearDown() override { ASSERT_TRUE(env_.RemoveTree(root_).has_value()); }

  void Leave(MarkOwner owner = MarkOwner::kJob) {
    config_.plan.output_mark = LeavePlaceMark(env_, config_.writing.output_dir, owner);
  }
  bool Sees() { return SeesOutput(env_, kJob, config_); }

  Env& env_ = PosixEnv();
  std::string root_;
  wire::JobConfig config_;
};

TEST_F(PlaceMarkTest, IsInTheNearestDirectoryThatExists) {
  Leave();
  EXPECT_EQ(ParentPath(config_.plan.output_mark), root_);
  EXPECT_TRUE(Sees());
  RemovePlaceMark(env_, config_.plan);
  EXPECT_TRUE(env_.ListDirectory(root_)->empty());

  std::filesystem::create_directories(config_.writing.output_dir);
  Leave();
  EXPECT_EQ(ParentPath(config_.plan.output_mark), config_.writing.output_dir);
  EXPECT_TRUE(InspectOutput(env_, config_.writing.output_dir)->foreign.empty())
      << "it blocks no job";
}

TEST_F(PlaceMarkTest, WithoutIt_OnlyTheJobsOwnTracesProveThePlace) {
  Leave();
  ASSERT_TRUE(env_.RemoveFile(config_.plan.output_mark).has_value());
  EXPECT_FALSE(Sees()) << "this could be the disk of another machine";
  Claimant other, own;
  other.nonce = 8;
  own.nonce = kJob.nonce;
  const std::string workspace = config_.writing.output_dir + "/.millrace/work";
  ASSERT_TRUE(ClaimOutput(env_, config_.writing.output_dir, other, workspace).has_value());
  EXPECT_FALSE(Sees());
  ASSERT_TRUE(ReleaseOutput(env_, config_.writing.output_dir, other.nonce).has_value());
  ASSERT_TRUE(ClaimOutput(env_, config_.writing.output_dir, own, workspace).has_value());
  EXPECT_TRUE(Sees());
}

TEST_F(PlaceMarkTest, JobWithoutMark_SeesEveryDirectory) {
  config_.writing.output_dir = "/not/there/at/all";
  Leave();
  EXPECT_EQ(config_.plan.output_mark, "") << "every machine has a root directory of its own";
  EXPECT_TRUE(Sees());
  config_.writing.output_dir = "s3://bucket/out";
  Leave();
  EXPECT_EQ(config_.plan.output_mark, "");
}

// The workers may have another account, which cannot remove the file there.
TEST_F(PlaceMarkTest, InADirectoryLikeTmp_OnlyWhoStaysLeavesOne) {
  ASSERT_EQ(::chmod(root_.c_str(), 01777), 0);
  Leave(MarkOwner::kJob);
  EXPECT_EQ(config_.plan.output_mark, "");
  Leave(MarkOwner::kSubmitter);
  EXPECT_NE(config_.plan.output_mark, "");
}

TEST_F(PlaceMarkTest, Remove_TouchesNoOtherFile) {
  config_.plan.output_mark = root_ + "/precious";
  ASSERT_TRUE(WriteFileAtomically(env_, config_.plan.output_mark, "data").has_value());
  RemovePlaceMark(env_, config_.plan);
  EXPECT_TRUE(env_.Exists(config_.plan.output_mark));
}

}  // namespace
}  // namespace mr::test
