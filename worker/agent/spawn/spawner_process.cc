#include "worker/agent/spawn/spawner_process.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "common/io/env.h"
#include "worker/agent/spawn/keeper_process.h"
#include "worker/sandbox/memory_mount.h"
#include "worker/userjob/black_box.h"

namespace mr::worker {
namespace {

constexpr int kStartMs = 30'000;
constexpr std::chrono::seconds kEndTime{7};  // more than a keeper takes

const char* Prepare(Plumbing& plumbing) {
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, plumbing.link) != 0) return "socketpair";
  if (::pipe2(plumbing.log, O_CLOEXEC) != 0) return "pipe";
  if (::pipe2(plumbing.start_error, O_CLOEXEC) != 0) return "pipe";
  plumbing.black_box = ::memfd_create("mr-black-box", MFD_CLOEXEC);
  if (plumbing.black_box < 0) return "memfd_create";
  if (::ftruncate(plumbing.black_box, sizeof(BlackBox)) != 0) return "ftruncate";
  // Only the worker's ends: the flag belongs to the open file, and each end has its own.
  ::fcntl(plumbing.link[0], F_SETFL, O_NONBLOCK);
  ::fcntl(plumbing.log[0], F_SETFL, O_NONBLOCK);
  return nullptr;
}

KeeperNote* MakeNote() {
  void* memory = ::mmap(nullptr, sizeof(KeeperNote), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  return memory == MAP_FAILED ? nullptr : std::construct_at(static_cast<KeeperNote*>(memory));
}

// Waits until the program runs. Returns the error if it cannot.
std::optional<StartError> WaitForStart(int start_error) {
  pollfd waiting{start_error, POLLIN, 0};
  while (::poll(&waiting, 1, kStartMs) < 0 && errno == EINTR) {
  }
  if (waiting.revents == 0) return StartError{ETIMEDOUT, ""};
  StartError error{};
  ssize_t got = 0;
  do {
    got = ::read(start_error, &error, sizeof error);
  } while (got < 0 && errno == EINTR);
  if (got != sizeof error) return std::nullopt;
  return error;
}

void SendToWorker(int socket, const SpawnerMessage& message,
                  std::span<const int> descriptors = {}) {
  iovec part{const_cast<SpawnerMessage*>(&message), sizeof message};
  alignas(cmsghdr) char control[CMSG_SPACE(kDescriptorsMax * sizeof(int))] = {};
  msghdr header{};
  header.msg_iov = &part;
  header.msg_iovlen = 1;
  if (!descriptors.empty()) {
    header.msg_control = control;
    header.msg_controllen = CMSG_SPACE(descriptors.size_bytes());
    cmsghdr* attached = CMSG_FIRSTHDR(&header);
    attached->cmsg_level = SOL_SOCKET;
    attached->cmsg_type = SCM_RIGHTS;
    attached->cmsg_len = CMSG_LEN(descriptors.size_bytes());
    std::memcpy(CMSG_DATA(attached), descriptors.data(), descriptors.size_bytes());
  }
  while (::sendmsg(socket, &header, MSG_NOSIGNAL) < 0 && errno == EINTR) {
  }
}

class SpawnerProcess {
 public:
  SpawnerProcess(int socket, const TaskStart& start)
      : socket_(socket), own_pid_(::getpid()), start_(start) {}

  void Serve(const SpawnRequest& request) {
    switch (request.kind) {
      case SpawnRequest::kSpawn:
        return Spawn(request);
      case SpawnRequest::kSignal:
        return Signal(request.id, request.signal_number);
      case SpawnRequest::kRemoveAtEnd:
        remove_at_end_ = request.path;
        return;
      case SpawnRequest::kMountMemory:
        return Mount(request);
      case SpawnRequest::kResizeMemory: {
        // If the files take more by now, the old size stays.
        [[maybe_unused]] const Status resized = ResizeMemory(request.path, request.bytes);
      }
    }
  }

  void Reap() {
    TellOfStuckTasks();
    for (;;) {
      int status = 0;
      const int pid = ::waitpid(-1, &status, WNOHANG);
      if (pid <= 0) return;
      const auto task = tasks_.find(pid);
      if (task != tasks_.end()) {
        Report(task->second, status, 0);
        const bool finished = task->second.note->ended.load() != 0;
        ::munmap(task->second.note, sizeof(KeeperNote));
        tasks_.erase(task);
        if (finished) continue;
      }
      // A keeper was killed, or this was its orphan. This process has inherited its children.
      KillStrays();
    }
  }

  void End() {
    for (const auto& [pid, task] : tasks_) SignalKeeper(pid, SIGKILL);
    const auto deadline = std::chrono::steady_clock::now() + kEndTime;
    while (::waitpid(-1, nullptr, WNOHANG) >= 0 || errno != ECHILD) {
      // something is blocked in the kernel
      if (std::chrono::steady_clock::now() >= deadline) break;
      KillStrays();
      ::usleep(500);
    }
    if (remove_at_end_.empty()) return;
    // A directory with a mount point cannot be removed here.
    if (!memory_.empty()) ::umount2(memory_.c_str(), MNT_DETACH);
    [[maybe_unused]] const Status removed = PosixEnv().RemoveTree(remove_at_end_);
  }

 private:
  struct Kept {
    uint64_t id = 0;
    KeeperNote* note = nullptr;
    bool told_of_stuck = false;
  };

  void Spawn(const SpawnRequest& request) {
    SpawnerMessage message{};
    message.kind = SpawnerMessage::kSpawned;
    message.id = request.id;
    Plumbing plumbing;
    KeeperNote* note = MakeNote();
    const char* failed = note == nullptr ? "mmap" : Prepare(plumbing);
    TaskStart start = start_;
    start.full = request.full != 0;
    if (!start.group.empty()) start.group = JoinPath(start.group, std::to_string(request.id));
    int keeper = -1;
    if (failed == nullptr) {
      keeper = ::fork();
      if (keeper == 0) RunKeeper(plumbing, request.path, start, own_pid_, *note);
      if (keeper < 0) failed = "fork";
    }
    message.error_number = errno;
    std::optional<StartError> error;
    if (failed == nullptr) {
      ::close(std::exchange(plumbing.start_error[1], -1));
      error = WaitForStart(plumbing.start_error[0]);
    }
    if (error) {
      message.error_number = error->error_number;
      failed = error->step[0] != '\0' ? error->step : request.path;
      ::kill(keeper, SIGKILL);  // the task dies with it
      ::waitpid(keeper, nullptr, 0);
    }
    if (failed != nullptr) {
      std::snprintf(message.step, sizeof message.step, "%.*s",
                    static_cast<int>(sizeof message.step - 1), failed);
      if (note != nullptr) ::munmap(note, sizeof(KeeperNote));
      return SendToWorker(socket_, message);
    }
    tasks_[keeper] = Kept{request.id, note, false};
    message.pid = note->task_pid.load();
    const int descriptors[3] = {plumbing.link[0], plumbing.black_box, plumbing.log[0]};
    SendToWorker(socket_, message, descriptors);
  }

  // From now on, this process and its tasks see the memory at the path.
  void Mount(const SpawnRequest& request) {
    SpawnerMessage message{};
    message.kind = SpawnerMessage::kMounted;
    const Result<int> root = MountMemory(request.path, request.bytes);
    if (!root) {
      std::snprintf(message.step, sizeof message.step, "%s", root.error().text.c_str());
      return SendToWorker(socket_, message);
    }
    memory_ = request.path;
    message.pid = own_pid_;
    SendToWorker(socket_, message, std::span(&*root, 1));
    ::close(*root);
  }

  void Signal(uint64_t id, int number) {
    for (const auto& [pid, task] : tasks_) {
      if (task.id == id) SignalKeeper(pid, number);
    }
  }

  static void SignalKeeper(int pid, int number) {
    sigval value{};
    value.sival_int = number;
    // The signal queue is full: kill the keeper, and the task dies with it.
    if (::sigqueue(pid, KeeperSignal(), value) != 0 && number == SIGKILL) ::kill(pid, SIGKILL);
    ::kill(pid, SIGCONT);  // user code may have stopped it
  }

  void TellOfStuckTasks() {
    for (auto& [pid, task] : tasks_) {
      const uint32_t stuck = task.note->stuck.load();
      if (stuck > 0 && !std::exchange(task.told_of_stuck, true)) Report(task, 0, stuck);
    }
  }

  // `status`: the keeper's own, reported if it was killed before it noted the task's.
  void Report(const Kept& task, int status, uint32_t stuck) {
    const KeeperNote& note = *task.note;
    const bool known = note.ended.load() != 0 || note.stuck.load() != 0;
    SpawnerMessage message{};
    message.kind = SpawnerMessage::kExited;
    message.id = task.id;
    message.pid = note.task_pid.load();
    message.wait_status = known ? note.wait_status : status;
    message.stuck = stuck;
    message.peak_memory_bytes = note.peak_memory_bytes;
    message.cpu_ms = note.cpu_ms;
    SendToWorker(socket_, message);
  }

  void KillStrays() {
    KillChildren([this](int pid) { return tasks_.contains(pid); });
  }

  int socket_;
  int own_pid_;
  const TaskStart start_;      // of all tasks; `group` holds theirs
  std::map<int, Kept> tasks_;  // by the keeper's pid
  std::string remove_at_end_;
  std::string memory_;  // where MountMemory has mounted it; empty: nowhere
};

}  // namespace

void RunSpawner(int socket, const TaskStart& start) {
  ::prctl(PR_SET_NAME, "mr-spawner");
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  // Terminal signals reach the whole foreground group. Only a closed socket stops this process.
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGPIPE})
    ::signal(number, SIG_IGN);
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  ::sigprocmask(SIG_SETMASK, &child, nullptr);
  const int signals = ::signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK);
  SpawnerProcess spawner(socket, start);
  for (;;) {
    pollfd waiting[2] = {{socket, POLLIN, 0}, {signals, POLLIN, 0}};
    if (::poll(waiting, 2, -1) < 0 && errno != EINTR) break;
    signalfd_siginfo info;
    while (::read(signals, &info, sizeof info) > 0) {
    }
    spawner.Reap();
    if (waiting[0].revents == 0) continue;
    SpawnRequest request{};
    const ssize_t got = ::recv(socket, &request, sizeof request, MSG_DONTWAIT);
    if (got > static_cast<ssize_t>(offsetof(SpawnRequest, path))) {
      request.path[sizeof request.path - 1] = '\0';
      spawner.Serve(request);
    } else if (got >= 0 || (errno != EAGAIN && errno != EINTR)) {
      break;
    }
  }
  spawner.End();
  ::_exit(0);
}

}  // namespace mr::worker
