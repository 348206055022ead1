#include "common/io/marked_directory.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/support/fault_env.h"
#include "test/support/memory_env.h"

namespace mr::test {
namespace {

using ::testing::HasSubstr;

constexpr char kVersion[] = "1.2";

Status ClaimScratch(Env& env, const std::string& path, Keep keep = Keep::kWhileRunning) {
  return ClaimDirectory(env, path, kScratchMark, kVersion, keep);
}

TEST(ClaimDirectory, NewOrEmpty_GetsTheMark_AndIsTakenAgain) {
  MemoryEnv env;
  ASSERT_TRUE(env.CreateDirectories("/empty/lost+found").has_value());
  for (const char* path : {"/new/deep", "/empty"}) {
    ASSERT_TRUE(ClaimScratch(env, path).has_value()) << path;
    EXPECT_THAT(env.Read(JoinPath(path, "MR-SCRATCH")),
                HasSubstr("\"program\":\"mrworker\",\"version\":\"1.2\",\"created\":\""));
    env.Write(JoinPath(path, "map/run"), "x");
    EXPECT_TRUE(ClaimScratch(env, path).has_value()) << "it carries the mark";
  }
}

TEST(ClaimDirectory, WithOtherContent_IsRefusedAndStaysAsItIs) {
  MemoryEnv env;
  env.Write("/home/map/europe.osm", "1");
  env.Write("/home/tmp/thesis.tex", "2");
  env.Write("/home/.profile", "3");
  env.Write("/home/notes", "4");
  const auto before = env.Tree("/");
  const Status refused = ClaimScratch(env, "/home");
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, ErrorCode::kAlreadyExists);
  EXPECT_EQ(refused.error().text,
            "/home holds .profile, map, notes and 1 more and is not a scratch directory of "
            "Millrace; choose an empty directory, or "
            "a new one");
  EXPECT_EQ(env.Tree("/"), before);
}

// A worker's scratch directory is not a coordinator's state directory. A directory with the name of
// the mark is not a mark.
TEST(ClaimDirectory, WithAnotherMark_IsRefused) {
  MemoryEnv env;
  ASSERT_TRUE(ClaimScratch(env, "/scratch").has_value());
  EXPECT_FALSE(ClaimDirectory(env, "/scratch", kStateMark, kVersion, Keep::kDurable).has_value());
  env.Write("/odd/MR-SCRATCH/file", "x");
  EXPECT_FALSE(ClaimScratch(env, "/odd").has_value());
}

TEST(ClaimDirectory, CutOffAnywhere_CanBeClaimedAgain) {
  for (const Keep keep : {Keep::kWhileRunning, Keep::kDurable}) {
    bool whole = false;
    for (uint64_t call = 1; !whole; ++call) {
      MemoryEnv memory;
      FaultEnv env(memory);
      env.CrashAt(call);
      whole = ClaimScratch(env, "/a/b", keep).has_value();
      EXPECT_TRUE(ClaimScratch(memory, "/a/b", keep).has_value()) << "cut off at call " << call;
    }
  }
}

TEST(ClaimDirectory, Durable_SurvivesAPowerLossWithEveryDirectoryAboveIt) {
  MemoryEnv env;
  env.LoseDirectoriesToo();
  ASSERT_TRUE(
      ClaimDirectory(env, "/srv/mr/state", kStateMark, kVersion, Keep::kDurable).has_value());
  env.LosePower();
  EXPECT_TRUE(CarriesMark(env, "/srv/mr/state", kStateMark));
}

TEST(ClaimDirectory, WithANewerMark_IsRefusedAndStaysAsItIs) {
  for (const char* text : {R"({"v":2,"program":"mrworker"})", R"({"version": "1", "v": 10})",
                           R"({"v":99999999999999999999})"}) {
    MemoryEnv env;
    env.Write("/scratch/MR-SCRATCH", text);
    const auto before = env.Tree("/");
    const Status refused = ClaimScratch(env, "/scratch");
    ASSERT_FALSE(refused.has_value()) << text;
    EXPECT_EQ(refused.error().code, ErrorCode::kUnsupported);
    EXPECT_THAT(refused.error().text, HasSubstr("reads up to version 1. Upgrade mrworker"));
    EXPECT_EQ(env.Tree("/"), before);
  }
}

TEST(ClaimDirectory, WithATruncatedMark_IsAccepted) {
  const std::string text = R"({"v":1,"program":"mrworker","version":"9.0"})";
  for (size_t size = 0; size <= text.size(); ++size) {
    MemoryEnv env;
    env.Write("/scratch/MR-SCRATCH", text.substr(0, size));
    EXPECT_TRUE(ClaimScratch(env, "/scratch").has_value()) << size;
  }
}

}  // namespace
}  // namespace mr::test
