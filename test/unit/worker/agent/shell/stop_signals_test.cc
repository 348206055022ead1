#include "worker/agent/shell/stop_signals.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <csignal>

#if defined(__SANITIZE_THREAD__)
// By default, _exit() sleeps for a second, and the alarm that guards it would ring first.
extern "C" [[gnu::visibility("default")]] const char* __tsan_default_options() {
  return "atexit_sleep_ms=100";
}
#endif

namespace mr::worker {
namespace {

using ::testing::ExitedWithCode;

[[noreturn]] void ReceiveAHangup() {
  StopSignals::BlockSignals();
  const auto signals = *StopSignals::Start();
  ::kill(::getpid(), SIGHUP);
  pollfd waiting{signals->descriptor(), POLLIN, 0};
  const bool received =
      ::poll(&waiting, 1, 20'000) == 1 && signals->Next() == SIGHUP && !signals->Next();
  ::_exit(received ? 42 : 1);
}

// Like a worker whose loop is blocked by a dead disk.
[[noreturn]] void IgnoreAStop() {
  StopSignals::BlockSignals();
  const auto signals = *StopSignals::Start();
  signals->AllowAfterSignal(std::chrono::milliseconds(20));
  ::kill(::getpid(), SIGTERM);
  for (;;) ::pause();
}

[[noreturn]] void HangAtTheEnd() {
  const auto signals = *StopSignals::Start();
  signals->EndWithin(std::chrono::milliseconds(20));
  for (;;) ::pause();
}

TEST(StopSignalsTest, Signal_ReachesTheLoop) {
  EXPECT_EXIT(ReceiveAHangup(), ExitedWithCode(42), "");
}
TEST(StopSignalsTest, Stop_EndsAProcessThatDoesNotObey) {
  EXPECT_EXIT(IgnoreAStop(), ExitedWithCode(1), "shutdown is blocked");
}
TEST(StopSignalsTest, EndWithin_HoldsWithoutASignal) {
  EXPECT_EXIT(HangAtTheEnd(), ExitedWithCode(1), "shutdown is blocked");
}

}  // namespace
}  // namespace mr::worker
