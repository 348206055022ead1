#include "worker/agent/shell/unmarked_scratch.h"

#include <gtest/gtest.h>

#include "common/io/marked_directory.h"
#include "test/support/fault_env.h"
#include "test/support/memory_env.h"

namespace mr::worker {
namespace {

std::string UnmarkedPluginPath() { return "/s/plugins/" + std::string(64, 'e') + ".so"; }

void FillUnmarkedScratch(mr::test::MemoryEnv& env) {
  env.Write("/s/lock", "4711\n");
  env.Write("/s/map/j5-m0.0@1.run", "run");
  env.Write("/s/map/j5-m1.0@1.run.tmp", "r");
  env.Write("/s/tmp/j5-c0.0@1/file", "");
  env.Write("/s/tmp/j5-r0.0@1/spill-0.run", "run");
  env.Write("/s/tmp/j5-workdir/written-by-a-task.txt", "text");
  env.Write(UnmarkedPluginPath(), "plugin");
}

void ExpectAdopted(mr::test::MemoryEnv& env) {
  EXPECT_TRUE(CarriesMark(env, "/s", kScratchMark));
  EXPECT_FALSE(env.Exists("/s/map/j5-m0.0@1.run"));
  EXPECT_FALSE(env.Exists("/s/tmp/j5-r0.0@1"));
  EXPECT_FALSE(env.Exists("/s/tmp/j5-workdir"));
  EXPECT_EQ(env.Read(UnmarkedPluginPath()), "plugin");
}

TEST(UnmarkedScratch, WithOnlyAWorkersFiles_IsAdopted) {
  mr::test::MemoryEnv env;
  FillUnmarkedScratch(env);
  ASSERT_TRUE(AdoptUnmarkedScratch(env, "/s", "1").has_value());
  ExpectAdopted(env);
}

TEST(UnmarkedScratch, WithAnyOtherFile_StaysAsItIs) {
  for (const char* other : {"/s/notes.txt", "/s/lock", "/s/map/europe.osm", "/s/map/j5-m0.0@x.run",
                            "/s/map/j5-m1.0@1.run/file", "/s/tmp/thesis/1.tex",
                            "/s/tmp/my-workdir/file", "/s/tmp/j5-m1.0@1", "/s/plugins/mine.so"}) {
    mr::test::MemoryEnv env;
    FillUnmarkedScratch(env);
    env.Write(other, "precious");
    const auto before = env.Tree("/");
    EXPECT_TRUE(AdoptUnmarkedScratch(env, "/s", "1").has_value()) << other;
    EXPECT_EQ(env.Tree("/"), before) << other;
  }
}

TEST(UnmarkedScratch, WithoutAnEntryThatEveryWorkerMade_StaysAsItIs) {
  for (const char* missing : {"/s/lock", "/s/map", "/s/tmp"}) {
    mr::test::MemoryEnv env;
    FillUnmarkedScratch(env);
    ASSERT_TRUE(env.RemoveTree(missing).has_value());
    const auto before = env.Tree("/");
    EXPECT_TRUE(AdoptUnmarkedScratch(env, "/s", "1").has_value());
    EXPECT_EQ(env.Tree("/"), before) << missing;
  }
}

TEST(UnmarkedScratch, OfARunningWorker_IsRefused) {
  mr::test::MemoryEnv env;
  FillUnmarkedScratch(env);
  const auto lock = env.Lock("/s/lock");
  const auto before = env.Tree("/");
  const Status refused = AdoptUnmarkedScratch(env, "/s", "1");
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(env.Tree("/"), before);
}

TEST(UnmarkedScratch, AfterACrashAnywhere_IsAdopted) {
  for (uint64_t call = 1, calls = 1; call <= calls; ++call) {
    mr::test::MemoryEnv memory;
    FillUnmarkedScratch(memory);
    mr::test::FaultEnv env(memory);
    env.CrashAt(call);
    [[maybe_unused]] const Status interrupted = AdoptUnmarkedScratch(env, "/s", "1");
    calls = env.call_count() + (CarriesMark(memory, "/s", kScratchMark) ? 0 : 1);
    ASSERT_TRUE(AdoptUnmarkedScratch(memory, "/s", "1").has_value()) << call;
    ExpectAdopted(memory);
  }
}

}  // namespace
}  // namespace mr::worker
