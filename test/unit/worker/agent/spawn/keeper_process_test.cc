#include "worker/agent/spawn/keeper_process.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "worker/agent/spawn/process_tree.h"

namespace mr::worker {
namespace {

// A process, its child and its grandchild, each in a session of its own. All hold `alive` open.
pid_t StartFamily(int alive) {
  int ready[2];
  if (::pipe(ready) != 0) return -1;
  const pid_t first = ::fork();
  if (first == 0) {
    for (int generation = 1; generation < 3 && ::fork() == 0; ++generation) ::setsid();
    ::close(ready[0]);
    [[maybe_unused]] const ssize_t told = ::write(ready[1], "x", 1);
    ::close(ready[1]);
    for (;;) ::pause();
  }
  ::close(ready[1]);
  char byte = 0;
  for (int i = 0; i < 3; ++i) EXPECT_EQ(::read(ready[0], &byte, 1), 1);
  ::close(ready[0]);
  ::close(alive);
  return first;
}

// A task chooses its name, and must not hide from its memory limit by it.
TEST(ParentOf, TakesAnyName) {
  char name[16] = {};
  ASSERT_EQ(::prctl(PR_GET_NAME, name), 0);
  for (const char* odd : {"a\nb", ") S 1 (", "a\n) S 1"}) {
    ASSERT_EQ(::prctl(PR_SET_NAME, odd), 0);
    EXPECT_EQ(ParentOf(::getpid()), ::getppid()) << odd;
  }
  ::prctl(PR_SET_NAME, name);
}

TEST(KillChildren, KillsWhatTheyHaveStartedToo) {
  int alive[2];
  ASSERT_EQ(::pipe(alive), 0);
  const pid_t first = StartFamily(alive[1]);
  ASSERT_GT(first, 0);
  EXPECT_EQ(ParentOf(first), ::getpid());
  EXPECT_THAT(ChildrenOf(::getpid()), ::testing::Contains(first));
  EXPECT_THAT(ChildrenOf(first), ::testing::SizeIs(1));
  KillChildren([first](int pid) { return pid != first; });
  pollfd waiting{alive[0], POLLIN, 0};
  EXPECT_EQ(::poll(&waiting, 1, 20'000), 1) << "a process is left";
  EXPECT_NE(waiting.revents & POLLHUP, 0);
  ::waitpid(first, nullptr, 0);
  ::close(alive[0]);
  EXPECT_EQ(ParentOf(first), 0);
  EXPECT_THAT(ChildrenOf(first), ::testing::IsEmpty());
}

}  // namespace
}  // namespace mr::worker
