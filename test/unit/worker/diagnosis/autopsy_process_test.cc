#include "worker/diagnosis/autopsy_process.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <fstream>

#include "common/base/strings.h"
#include "common/io/env.h"
#include "test/support/paths.h"

namespace mr::worker {
namespace {

using ::testing::ElementsAre;
using ::testing::StartsWith;

constexpr char kMrtask[] = MR_BIN_DIR "/mrtask";

// Stands for 2^levels times "A<int, int>": 230 bytes that take gigabytes when demangled.
std::string DoublingName(int levels) {
  constexpr std::string_view kDigits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ";
  std::string name = "_Z1f1AIiiE";
  for (int level = 0; level < levels; ++level) {
    const std::string earlier =
        StrCat("S", std::string(1, kDigits.at(static_cast<size_t>(level))), "_");
    name += StrCat("S_I", earlier, earlier, "E");
  }
  return name;
}

uint64_t PeakKilobytes(int who) {
  rusage usage{};
  ::getrusage(who, &usage);
  return static_cast<uint64_t>(usage.ru_maxrss);
}

TEST(AutopsyProcessTest, Name_ThatGrowsWithoutEndCostsOnlyItself) {
  const std::string name = DoublingName(24);
  ASSERT_LE(name.size(), 256u);
  const uint64_t before = PeakKilobytes(RUSAGE_SELF);
  const auto found = AskForAutopsy(
      kMrtask, {"p.so", {"/no/p.so+0x1 _Z3fooi", "/no/p.so+0x2 " + name}, {}, 0, false, false});
  EXPECT_THAT(found.stack, ElementsAre("foo(int) (p.so)", StartsWith("_Z1f1AIiiE")));
  EXPECT_LT(PeakKilobytes(RUSAGE_SELF) - before, 64u << 10);
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
  EXPECT_LT(PeakKilobytes(RUSAGE_CHILDREN), 300u << 10);
#endif
}

TEST(AutopsyProcessTest, Program_ThatHangsOrIsNotThereLeavesTheFramesAsTheyAre) {
  const std::string folder = *CreateTemporaryDirectory(JoinPath(::testing::TempDir(), "autopsy-"));
  const std::string program = JoinPath(folder, "mrtask");
  std::ofstream(program) << "#!/bin/sh\nexec tail -f /dev/null\n";
  ::chmod(program.c_str(), 0755);
  const wire::AutopsyRequest request{"p.so", {"/no/p.so+0x2 g"}, {}, 0, false, false};
  EXPECT_THAT(AskForAutopsy(program, request).stack, ElementsAre("g (p.so)"));
  EXPECT_THAT(AskForAutopsy(JoinPath(folder, "none"), request).stack, ElementsAre("g (p.so)"));
  ASSERT_TRUE(PosixEnv().RemoveTree(folder));
}

}  // namespace
}  // namespace mr::worker
