// Starts and reaps the task processes. A separate process with one thread, forked by main before
// any other thread or ZeroMQ context exists: fork() in a process with threads is not safe.
//
// It ends when its socket to the agent closes. Each task has a keeper (keeper_process.h), which
// ends with the task or the spawner, and first kills every process that user code started.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "common/base/result.h"
#include "worker/sandbox/task_start.h"

namespace mr::worker {

struct SpawnRequest;
struct SpawnerMessage;

// The agent's handles of a new task. The receiver closes the descriptors.
struct Spawned {
  uint64_t id = 0;   // as requested
  int pid = 0;       // also its process group; 0: it could not be started, `error` says why
  int link_fd = -1;  // non-blocking
  int black_box_fd = -1;
  int log_fd = -1;  // read end of stdout and stderr, non-blocking
  std::string error;
};
struct Exited {
  uint64_t id = 0;
  int pid = 0;
  int wait_status = 0;  // as from waitpid
  uint64_t peak_memory_bytes = 0;
  int64_t cpu_ms = 0;
  // processes of the task that survive SIGKILL; a second Exited follows when the last one has ended
  uint32_t stuck = 0;
};
struct SpawnerNews {
  std::optional<Spawned> spawned;
  std::optional<Exited> exited;
};

// The agent's end. One thread.
class Spawner {
 public:
  // Forks the spawner process, which first calls `prepare`. Call before any thread exists. `start`:
  // for all tasks; its `group` is a directory with a group for each task, named by the task's id.
  static Result<Spawner> Fork(const std::function<void()>& prepare = {},
                              const TaskStart& start = {});
  Spawner(Spawner&& other) noexcept;
  Spawner& operator=(Spawner&&) = delete;
  ~Spawner();  // closes the socket, which ends the process and all tasks, and waits for it

  int descriptor() const { return socket_; }  // readable when there is news
  // Requests a new task process; Next returns the result. `full`: for a sandbox of that level.
  // Errors: kUnavailable if the spawner has gone, kTimeout if it is blocked.
  Status Spawn(uint64_t id, const std::string& program, bool full = false);
  // Sends a signal to a task, in call order. Does nothing if the task has ended. After SIGKILL,
  // Exited arrives when no process that the task started is left, or with the number of stuck ones.
  void Signal(uint64_t id, int signal_number);
  // Signals are queued while the spawner is busy: call Flush() until none is pending.
  void Flush();
  bool has_pending() const { return !signals_.empty(); }
  // The spawner deletes this directory at its end, after the tasks, even if this process is killed.
  Status RemoveAtEnd(const std::string& directory);
  // Mounts a file system in memory over `directory`, for at most `bytes` of files. Only the tasks
  // that are started afterwards see it there. Returns a descriptor of its root; the caller closes
  // it. Call it before Spawn. Errors: the system does not allow it; kTimeout.
  Result<int> MountMemory(const std::string& directory, uint64_t bytes);
  // Changes how much it may hold. If it holds more already, nothing changes.
  void ResizeMemory(const std::string& directory, uint64_t bytes);
  // The next event, if any. Errors: kUnavailable if the spawner has gone.
  Result<std::optional<SpawnerNews>> Next();

 private:
  struct TaskSignal {
    uint64_t id = 0;
    int number = 0;
  };
  Status Send(SpawnRequest& request, const std::string& path);
  Result<std::optional<SpawnerMessage>> Receive(std::span<int> descriptors);
  Spawner(int socket, int pid) : socket_(socket), pid_(pid) {}
  int socket_ = -1;
  int pid_ = 0;
  std::deque<TaskSignal> signals_;  // not sent yet
};

}  // namespace mr::worker
