#include "worker/agent/shell/output_memory.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "common/base/strings.h"
#include "common/io/paths.h"
#include "worker/shuffle/run_files.h"

namespace mr::worker {
namespace {

std::string ReadAll(const ReadableFile& file) {
  std::array<char, 64> text{};
  return {text.data(), file.ReadAt(0, text).value_or(0)};
}

class MoveToDiskTest : public ::testing::Test {
 protected:
  void SetUp() override {
    root_ = *CreateTemporaryDirectory(JoinPath(::testing::TempDir(), "move-"));
    memory_ = JoinPath(root_, "memory");
    disk_ = JoinPath(root_, "disk");
    ASSERT_TRUE(env_.CreateDirectories(JoinPath(memory_, job_)));
    from_ = RunFilePath(JoinPath(memory_, job_), map_);
    to_ = RunFilePath(JoinPath(disk_, job_), map_);
    ASSERT_TRUE(ReplaceFile(env_, from_, "records"));
  }
  void TearDown() override { EXPECT_TRUE(env_.RemoveTree(root_)); }

  Env& env_ = PosixEnv();
  const AttemptId map_{{JobId{3}, Phase::kMap, 1}, 0, 7};
  const std::string job_ = JobFileName(JobId{3});
  std::string root_, memory_, disk_, from_, to_;
};

TEST_F(MoveToDiskTest, DoesNotDisturbReaders) {
  const auto open = env_.OpenForRead(from_);
  ASSERT_TRUE(open);
  ASSERT_TRUE(MoveToDisk(env_, from_, to_));
  EXPECT_EQ(ReadAll(**open), "records") << "a reduce that reads it";
  const auto by_old_name = env_.OpenForRead(from_);
  ASSERT_TRUE(by_old_name) << "a reduce that has found it";
  EXPECT_EQ(ReadAll(**by_old_name), "records");
  EXPECT_EQ(FindRunFile(env_, {memory_, disk_}, map_), to_) << "a reduce that begins now";
  EXPECT_EQ(env_.Stat(from_)->inode, env_.Stat(to_)->inode) << "the memory is still used";
}

TEST_F(MoveToDiskTest, LeavesTheFileIfThereIsNoRoom) {
  ASSERT_TRUE(ReplaceFile(env_, disk_, "not a directory"));
  EXPECT_FALSE(MoveToDisk(env_, from_, to_));
  EXPECT_FALSE(IsLink(from_));
  EXPECT_EQ(*ReadWholeFile(env_, from_), "records");
}

// User code could link to a file that only the worker may read.
TEST_F(MoveToDiskTest, RefusesLinks) {
  const std::string secret = JoinPath(root_, "secret");
  ASSERT_TRUE(env_.Rename(from_, secret));
  ASSERT_EQ(::symlink(secret.c_str(), from_.c_str()), 0);
  EXPECT_FALSE(MoveToDisk(env_, from_, to_));
  EXPECT_FALSE(env_.Exists(to_));
}

TEST(HostMemory, IsShortBelowATenth) {
  const auto parse = [](std::string_view available) {
    return ParseMemoryInfo(
        StrCat("MemTotal:       24681188 kB\nMemFree:        11 kB\nMemAvailable:   ", available,
               " kB\nBuffers: 3 kB\n"),
        "");
  };
  EXPECT_EQ(parse("2468119").total_bytes, 24681188u * uint64_t{1024});
  EXPECT_FALSE(parse("2468119").is_short());
  EXPECT_TRUE(parse("2468117").is_short());
  EXPECT_FALSE(ParseMemoryInfo("", "").is_short()) << "unknown is not short";
}

TEST(HostMemory, IsShortWhileProcessesWaitForIt) {
  const auto parse = [](std::string_view percent) {
    return ParseMemoryInfo("MemTotal: 1000 kB\nMemAvailable: 900 kB\n",
                           StrCat("some avg10=", percent,
                                  " avg60=50.00 avg300=50.00 total=12\n"
                                  "full avg10=0.00 avg60=0.00 avg300=0.00 total=3\n"));
  };
  EXPECT_FALSE(parse("9.99").is_short());
  EXPECT_TRUE(parse("10.00").is_short());
  EXPECT_FALSE(parse("junk").is_short());
}

}  // namespace
}  // namespace mr::worker
