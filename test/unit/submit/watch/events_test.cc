#include "submit/watch/events.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include "submit/errors/exit_codes.h"

namespace mr::submit {
namespace {

// Blocks the main thread in a call, as a read from a dead disk does, so that it does not take the
// signal.
void BlockForEver() {
  int ends[2];
  if (::pipe(ends) != 0) ::abort();
  char byte = 0;
  [[maybe_unused]] const ssize_t got = ::read(ends[0], &byte, 1);
}

void BlockWith(int signal_number, Departure departure) {
  const Console console{Settings()};
  EventSource events(console);
  events.SetDeparture(std::move(departure));
  ::kill(::getpid(), signal_number);
  BlockForEver();
}

TEST(EventSourceDeathTest, BlockedProcess_EndsAllTheSame) {
  const Departure at_once{Duration::zero(), "interrupted; nothing was submitted", std::nullopt};
  const Departure later{std::chrono::milliseconds(10), "stopped watching; j1 may still be running",
                        kExitStillRunning};
  const auto exits = [](int code) { return testing::ExitedWithCode(code); };
  EXPECT_EXIT(BlockWith(SIGINT, at_once), exits(kExitInterrupted),
              "mrsubmit: interrupted; nothing was submitted");
  EXPECT_EXIT(BlockWith(SIGTERM, at_once), exits(kExitTerminated), "");
  EXPECT_EXIT(BlockWith(SIGHUP, at_once), exits(kExitTerminated), "");
  EXPECT_EXIT(BlockWith(SIGINT, later), exits(kExitStillRunning),
              "mrsubmit: stopped watching; j1 may still be running");
}

TEST(EventSourceDeathTest, TakenSignals_AreTheCallersBusiness) {
  const auto take = [] {
    const Console console{Settings()};
    EventSource events(console);
    events.SetDeparture({std::chrono::hours(1), "", std::nullopt});
    ::kill(::getpid(), SIGTERM);
    // longer than the timeout that poll() can take
    if (!events.Wait(std::chrono::hours(24 * 365 * 100))) ::_exit(98);
    const std::vector<Event> taken = events.Take();
    ::_exit(taken.size() == 1 && taken[0].kind == EventKind::kTerminate ? 0 : 99);
  };
  EXPECT_EXIT(take(), testing::ExitedWithCode(0), "");
}

TEST(EventSourceDeathTest, Nohup_IsRespected) {
  const auto hang_up = [] {
    ::signal(SIGHUP, SIG_IGN);
    const Console console{Settings()};
    EventSource events(console);
    events.SetDeparture({Duration::zero(), "", std::nullopt});
    ::kill(::getpid(), SIGHUP);
    // ends the process; a SIGHUP that was not ignored would have done so earlier
    ::kill(::getpid(), SIGTERM);
    BlockForEver();
  };
  EXPECT_EXIT(hang_up(), testing::ExitedWithCode(kExitTerminated), "");
}

}  // namespace
}  // namespace mr::submit
