#include "submit/watch/events.h"

#include <poll.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "common/base/output.h"
#include "submit/errors/exit_codes.h"

namespace mr::submit {
namespace {

sigset_t WatchedSignals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGWINCH, SIGTSTP, SIGCONT})
    sigaddset(&set, number);
  return set;
}

std::optional<EventKind> KindOf(uint32_t signal_number) {
  switch (signal_number) {
    case SIGINT:
      return EventKind::kInterrupt;
    case SIGTERM:
      return EventKind::kTerminate;
    case SIGHUP:
      return EventKind::kHangup;
    case SIGWINCH:
      return EventKind::kResize;
    case SIGTSTP:
      return EventKind::kSuspend;
    case SIGCONT:
      return EventKind::kContinue;
    default:
      return std::nullopt;
  }
}

bool AsksForAnEnd(EventKind kind) {
  return kind == EventKind::kInterrupt || kind == EventKind::kTerminate ||
         kind == EventKind::kHangup;
}

void Wake(int descriptor) {
  const uint64_t one = 1;
  [[maybe_unused]] const ssize_t written = ::write(descriptor, &one, sizeof one);
}

// True under nohup: a closed terminal must then have no effect.
bool HangupIsIgnored() {
  struct sigaction action {};
  return ::sigaction(SIGHUP, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

}  // namespace

EventSource::EventSource(const Console& console) : console_(console) {
  sigset_t set = WatchedSignals();
  if (HangupIsIgnored()) sigdelset(&set, SIGHUP);
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
  epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
  signals_ = ::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
  wake_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  stop_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  Add(wake_);
  thread_ = std::thread([this] { Listen(); });
}

EventSource::~EventSource() {
  SetRawKeys(false);
  Wake(stop_);
  thread_.join();
  for (const int descriptor : {signals_, wake_, stop_, epoll_}) ::close(descriptor);
}

void EventSource::SetDeparture(Departure departure) {
  const MutexLock lock(mutex_);
  departure_ = std::move(departure);
}

int EventSource::MillisecondsLeft() {
  const MutexLock lock(mutex_);
  if (!unheard_) return -1;
  const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(leave_at_ - SystemClock().Read().mono).count();
  return static_cast<int>(std::clamp<int64_t>(left, 0, 1000));
}

void EventSource::Listen() {
  for (;;) {
    std::array<pollfd, 2> polls = {pollfd{signals_, POLLIN, 0}, pollfd{stop_, POLLIN, 0}};
    ::poll(polls.data(), polls.size(), MillisecondsLeft());
    if (polls[1].revents != 0) return;
    signalfd_siginfo info{};
    while (::read(signals_, &info, sizeof info) == static_cast<ssize_t>(sizeof info))
      OnSignal(static_cast<int>(info.ssi_signo));
    const MutexLock lock(mutex_);
    if (unheard_ && SystemClock().Read().mono >= leave_at_) Leave(*unheard_);
  }
}

void EventSource::OnSignal(int number) {
  const std::optional<EventKind> kind = KindOf(number);
  if (!kind) return;
  const MutexLock lock(mutex_);
  const bool at_once = departure_.patience == Duration::zero();
  if (AsksForAnEnd(*kind) && !unheard_) {
    unheard_ = kind;
    leave_at_ = SystemClock().Read().mono + departure_.patience;
  }
  if (at_once && kind == EventKind::kSuspend) ::kill(::getpid(), SIGSTOP);
  if (at_once) return;
  taken_.push_back({*kind, 0});
  Wake(wake_);
}

void EventSource::Leave(EventKind kind) const {
  if (saved_terminal_) ::tcsetattr(STDIN_FILENO, TCSANOW, &*saved_terminal_);
  const int by_signal = kind == EventKind::kInterrupt ? kExitInterrupted : kExitTerminated;
  const int exit_code = departure_.exit_code.value_or(by_signal);
  // The output may be what blocks the process, so write to it only if it accepts data now.
  pollfd out{STDOUT_FILENO, POLLOUT, 0};
  if (!departure_.last_output.empty() && ::poll(&out, 1, 0) == 1)
    PrintBytes(departure_.last_output);
  pollfd room{STDERR_FILENO, POLLOUT, 0};
  if (!departure_.text.empty() && ::poll(&room, 1, 0) == 1)
    console_.Error(departure_.text, exit_code);
  ::_exit(exit_code);
}

void EventSource::Add(int descriptor) {
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.fd = descriptor;
  ::epoll_ctl(epoll_, EPOLL_CTL_ADD, descriptor, &event);
}

void EventSource::WatchKeys() {
  if (::isatty(STDIN_FILENO) != 1 || ::tcgetpgrp(STDIN_FILENO) != ::getpgrp()) return;
  SetRawKeys(true);
  if (!keys_) Add(STDIN_FILENO);
  keys_ = true;
}

void EventSource::SetRawKeys(bool raw) {
  const MutexLock lock(mutex_);
  // Use TCSANOW, because the other modes block on a terminal that is stopped with Ctrl-S.
  if (!raw) {
    if (saved_terminal_) ::tcsetattr(STDIN_FILENO, TCSANOW, &*saved_terminal_);
    saved_terminal_.reset();
    return;
  }
  termios state{};
  if (saved_terminal_ || ::tcgetattr(STDIN_FILENO, &state) != 0) return;
  saved_terminal_ = state;
  state.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  ::tcsetattr(STDIN_FILENO, TCSANOW, &state);
}

void EventSource::WatchChild(int pid_descriptor) {
  if (pid_descriptor >= 0) Add(pid_descriptor);
}

void EventSource::IgnoreChild(int pid_descriptor) {
  if (pid_descriptor >= 0) ::epoll_ctl(epoll_, EPOLL_CTL_DEL, pid_descriptor, nullptr);
}

std::vector<Event> EventSource::Take() {
  std::vector<Event> events;
  std::array<epoll_event, 8> ready;
  const int count = ::epoll_wait(epoll_, ready.data(), static_cast<int>(ready.size()), 0);
  for (int i = 0; i < count; ++i) {
    const int descriptor = ready[static_cast<size_t>(i)].data.fd;
    if (descriptor == wake_) {
      uint64_t woken = 0;
      [[maybe_unused]] const ssize_t got = ::read(wake_, &woken, sizeof woken);
      const MutexLock lock(mutex_);
      events.insert(events.end(), taken_.begin(), taken_.end());
      taken_.clear();
      unheard_.reset();
    } else if (descriptor == STDIN_FILENO) {
      char key = 0;
      if (::read(STDIN_FILENO, &key, 1) == 1)
        events.push_back({EventKind::kKey, key});
      else
        ::epoll_ctl(epoll_, EPOLL_CTL_DEL, STDIN_FILENO, nullptr);
    } else {
      ::epoll_ctl(epoll_, EPOLL_CTL_DEL, descriptor, nullptr);
      events.push_back({EventKind::kChildEnded, 0});
    }
  }
  return events;
}

bool EventSource::Wait(Duration timeout) {
  pollfd one{epoll_, POLLIN, 0};
  const int64_t ms = std::chrono::ceil<std::chrono::milliseconds>(timeout).count();
  return ::poll(&one, 1,
                static_cast<int>(std::clamp<int64_t>(ms, 0, std::numeric_limits<int>::max()))) > 0;
}

void EventSource::SuspendSelf() {
  const bool had_keys = keys_;
  SetRawKeys(false);
  ::raise(SIGSTOP);
  if (had_keys) WatchKeys();
}

}  // namespace mr::submit
