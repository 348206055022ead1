#include "worker/agent/shell/task_memory.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstring>

namespace mr::worker {
namespace {

using std::chrono::milliseconds;

constexpr uint64_t kMiB = 1u << 20;
constexpr uint64_t kGiB = 1u << 30;

TEST(TimeToLimit, IsShortOnlyNearTheLimit) {
  EXPECT_EQ(TimeToLimit(0, 64 * kGiB), milliseconds(1000));
  EXPECT_EQ(TimeToLimit(0, 512 * kMiB), milliseconds(256));
  EXPECT_EQ(TimeToLimit(500 * kMiB, 512 * kMiB), milliseconds(10));
  EXPECT_EQ(TimeToLimit(900 * kMiB, 512 * kMiB), milliseconds(10));
}

TEST(ParseRollup, PagesOfFilesDoNotCount) {
  const auto use = ParseRollup(
      "5581-7ffd ---p 00000000 00:00 0    [rollup]\n"
      "Rss:                5000 kB\n"
      "Pss:                4000 kB\n"
      "Pss_Anon:           1000 kB\n"
      "Pss_File:           2500 kB\n"
      "Pss_Shmem:           500 kB\n");
  ASSERT_TRUE(use);
  EXPECT_EQ(use->bytes, 1500u * 1024);
  EXPECT_EQ(use->shared_bytes, 500u * 1024);
  EXPECT_FALSE(ParseRollup(""));
  EXPECT_FALSE(ParseRollup("Pss: 4000 kB\n"));
}

// A child of this process with `count` children, which all have the same shared pages. Returns when
// they have touched them.
pid_t StartSharers(size_t bytes, int count) {
  int ready[2];
  if (::pipe(ready) != 0) return -1;
  const pid_t task = ::fork();
  if (task == 0) {
    void* memory =
        ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    for (int i = 0; i < count && ::fork() != 0; ++i) {
    }
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    std::memset(memory, 1, bytes);
    [[maybe_unused]] const ssize_t told = ::write(ready[1], "x", 1);
    for (;;) ::pause();
  }
  ::close(ready[1]);
  char byte = 0;
  for (int i = 0; i <= count; ++i) EXPECT_EQ(::read(ready[0], &byte, 1), 1);
  ::close(ready[0]);
  return task;
}

TEST(MeasureTask, SharedPagesOfAFamilyCountOnce) {
#if defined(__SANITIZE_THREAD__)
  GTEST_SKIP() << "ThreadSanitizer gives each process its own shadow of the shared pages";
#endif
  const uint64_t inherited = MeasureTask(::getpid(), 8 * kGiB).bytes;  // large under a sanitizer
  const pid_t task = StartSharers(64 * kMiB, 3);
  ASSERT_GT(task, 0);
  const MemoryUse rough = MeasureTask(task, 8 * kGiB);
  const MemoryUse exact = MeasureTask(task, 32 * kMiB);
  ::kill(task, SIGKILL);
  ::waitpid(task, nullptr, 0);
  EXPECT_GE(rough.bytes, 4 * 64 * kMiB);
  EXPECT_EQ(exact.children, 3u);
  EXPECT_NEAR(static_cast<double>(exact.shared_bytes), 64.0 * kMiB, 2.0 * kMiB);
  EXPECT_GE(exact.bytes, exact.shared_bytes);
  EXPECT_LT(exact.bytes, inherited + 96 * kMiB);
}

TEST(MeasureTask, ProcessThatHasGoneUsesNothing) {
  const pid_t task = ::fork();
  if (task == 0) ::_exit(0);
  ::waitpid(task, nullptr, 0);
  EXPECT_EQ(MeasureTask(task, 0).bytes, 0u);
}

}  // namespace
}  // namespace mr::worker
