// The keeper: a small process between the spawner and each task. It is a subreaper: orphans of user
// code become its children, even after setsid() and a double fork, so it can kill everything that a
// task started. Signals go only to children, and to what stopped children have started: a process
// keeps its pid until its parent reaps it, so no signal can hit an unrelated process.
#pragma once

#include <atomic>
#include <csignal>
#include <cstdint>
#include <functional>

#include "worker/sandbox/task_start.h"

namespace mr::worker {

// The descriptors of one new task. The destructor closes those that are still open.
struct Plumbing {
  int link[2] = {-1, -1};  // [0] the worker's
  int log[2] = {-1, -1};   // [0] the worker's
  int black_box = -1;
  int start_error[2] = {-1, -1};  // a StartError, or closed by exec
  Plumbing() = default;
  Plumbing(const Plumbing&) = delete;
  Plumbing& operator=(const Plumbing&) = delete;
  ~Plumbing();
};

struct StartError {
  int32_t error_number;
  char step[60];  // what failed; empty: the program itself could not be run
};

// What a keeper reports to the spawner, in shared memory.
struct KeeperNote {
  std::atomic<int32_t> task_pid{0};
  // 1 when no process of the task is left. Still 0 after the keeper's end: the keeper was killed.
  std::atomic<uint32_t> ended{0};
  // Number of processes that have survived SIGKILL for five seconds. The keeper sends SIGCHLD when
  // it sets this, so that the spawner looks.
  std::atomic<uint32_t> stuck{0};
  // Valid once one of the above is set.
  int32_t wait_status = 0;
  uint64_t peak_memory_bytes = 0;
  int64_t cpu_ms = 0;
};

// Asks a keeper to send its task the signal in sival_int. A real-time signal, because Ctrl-C and a
// service manager's SIGTERM reach the whole process group and must not end tasks.
inline int KeeperSignal() { return SIGRTMIN + 1; }

// Runs in a child of the spawner, which has only one thread. Ends when the task and all processes
// that it started have ended.
[[noreturn]] void RunKeeper(const Plumbing& plumbing, const char* program, const TaskStart& start,
                            int spawner_pid, KeeperNote& note);

// Sends SIGKILL to each child of this process that is not `spared`, and to all that it has started.
// Reaps the dead children. Returns how many are left.
uint32_t KillChildren(const std::function<bool(int)>& spared);

}  // namespace mr::worker
