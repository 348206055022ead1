#include "worker/diagnosis/autopsy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>

#include "common/base/strings.h"
#include "worker/plugin/app_library.h"

namespace mr::worker {
namespace {

using ::testing::ElementsAre;

wire::AutopsyFindings Last(const wire::AutopsyRequest& request) {
  wire::AutopsyFindings last;
  Examine(PosixEnv(), request, [&](const wire::AutopsyFindings& findings) { last = findings; });
  return last;
}

TEST(AutopsyTest, Frames_AreNamedAsFarAsTheyGo) {
  const std::string hashed = "/cache/" + std::string(64, 'a') + ".so+0x12";
  const std::vector<std::string> frames = {"0x7f00", "/no/such.so+0x12 name", "/no/such.so+0x12",
                                           "/no/x.so+0x1 _Z3fooi", hashed};
  EXPECT_THAT(
      Last({"such.so", frames, {}, 0, false, false}).stack,
      ElementsAre("0x7f00", "name (such.so)", "such.so+0x12", "foo(int) (x.so)", "such.so+0x12"));
}

// The compiler often puts the author's map() into the engine's function that calls it.
TEST(AutopsyTest, InlinedFunction_IsNamedWithItsLine) {
  const std::string folder = *CreateTemporaryDirectory(JoinPath(::testing::TempDir(), "autopsy-"));
  const std::string program = JoinPath(folder, "addr2line");
  ASSERT_TRUE(WriteFileAtomically(PosixEnv(), program,
                                  "#!/bin/sh\nprintf '0x10\\n_Z3mapi\\n/me/a.cc:6\\n"
                                  "_Z7adapterv\\n/x/include/mr/adapter.hpp:9\\n'\n"));
  ASSERT_EQ(::chmod(program.c_str(), 0700), 0);
  const std::string path = std::getenv("PATH");
  ::setenv("PATH", StrCat(folder, ":", path).c_str(), 1);
  const wire::AutopsyFindings found =
      Last({"test_plugin.so", {MR_TEST_PLUGIN "+0x10 _Z7adapterv"}, std::nullopt, 0, false, false});
  ::setenv("PATH", path.c_str(), 1);
  EXPECT_THAT(found.stack, ElementsAre("map(int) at a.cc:6 (test_plugin.so)"));
  ASSERT_TRUE(PosixEnv().RemoveTree(folder));
}

TEST(AutopsyTest, Module_ThatIsAPipeIsNotWaitedFor) {
  const std::string folder = *CreateTemporaryDirectory(JoinPath(::testing::TempDir(), "autopsy-"));
  const std::string pipe = JoinPath(folder, "pipe");
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  wire::InputFile input;
  input.path = pipe;
  const wire::AutopsyFindings found = Last({"p.so", {pipe + "+0x10"}, input, 0, true, true});
  EXPECT_THAT(found.stack, ElementsAre("pipe+0x10"));
  EXPECT_EQ(found.excerpt, "");
  EXPECT_EQ(found.line_no, 0u);
  ASSERT_TRUE(PosixEnv().RemoveTree(folder));
}

TEST(AutopsyTest, Record_IsFoundAgain) {
  const std::string folder = *CreateTemporaryDirectory(JoinPath(::testing::TempDir(), "autopsy-"));
  wire::InputFile input;
  input.path = JoinPath(folder, "in.txt");
  ASSERT_TRUE(WriteFileAtomically(PosixEnv(), input.path, "one\ntwo\nthree\n"));
  const wire::AutopsyFindings found = Last({"", {}, input, 8, true, true});
  EXPECT_EQ(found.excerpt, "three");
  EXPECT_EQ(found.line_no, 3u);
  ASSERT_TRUE(PosixEnv().RemoveTree(folder));
}

TEST(DemangleAll, LongNames) {
  EXPECT_EQ(DemangleAll("at _Z3fooi!"), "at foo(int)!");
  const std::string long_name = StrCat("_Z300", std::string(300, 'f'), "v");
  EXPECT_EQ(DemangleAll(long_name), long_name) << "names above 256 bytes stay mangled";
  // The argument type doubles eight times, so its name contains "A<int, int>" 2^8 times.
  std::string doubling = "_Z1f1AIiiE";
  for (const char* each : {"S0_", "S1_", "S2_", "S3_", "S4_", "S5_", "S6_", "S7_"})
    doubling += StrCat("S_I", each, each, "E");
  EXPECT_LE(DemangleAll(doubling).size(), 1024u);
  EXPECT_TRUE(DemangleAll(doubling).starts_with("f(A<int, int>"));
}

}  // namespace
}  // namespace mr::worker
