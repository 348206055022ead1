// Starts a thread of the engine in a task process, which it shares with user code.
#pragma once

#include <pthread.h>

#include <csignal>
#include <cstddef>
#include <optional>

namespace mr::worker {

// The caller joins the thread. Returns nothing if the thread cannot be created.
inline std::optional<pthread_t> StartHelperThread(void* (*run)(void*), void* argument) {
  // The default of 8 MiB would count against the task's memory limit.
  constexpr size_t kStackBytes = 512u << 10;
  pthread_attr_t attributes;
  ::pthread_attr_init(&attributes);
  ::pthread_attr_setstacksize(&attributes, kStackBytes);
  // The thread inherits this mask. Stack dump requests and the signals of user code then go to the
  // attempt's thread, while a fault still reaches the crash handler.
  sigset_t blocked;
  sigset_t before;
  ::sigfillset(&blocked);
  for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP}) ::sigdelset(&blocked, fault);
  ::pthread_sigmask(SIG_SETMASK, &blocked, &before);
  pthread_t thread{};
  const bool has_started = ::pthread_create(&thread, &attributes, run, argument) == 0;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::pthread_attr_destroy(&attributes);
  return has_started ? std::optional(thread) : std::nullopt;
}

}  // namespace mr::worker
