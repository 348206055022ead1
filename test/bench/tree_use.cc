// Measures a command together with all processes that it starts. scripts/bench --peers uses it.
//
//   usage: tree_use FILE COMMAND...
//
// FILE gets three numbers: seconds, seconds of processor time, and the peak of memory in MB.
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

#include "worker/agent/shell/task_memory.h"
#include "worker/agent/spawn/process_tree.h"

namespace {

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

constexpr auto kShortestPause = std::chrono::milliseconds(20);
constexpr int kPausePerWork = 50;  // looking takes at most 1/50 of a processor
constexpr auto kTimeToEnd = std::chrono::seconds(10);

// All processes below this one.
std::vector<int> Tree() {
  std::vector<int> tree = mr::worker::ChildrenOf(::getpid());
  for (size_t next = 0; next < tree.size(); ++next) {
    const std::vector<int> more = mr::worker::ChildrenOf(tree[next]);
    tree.insert(tree.end(), more.begin(), more.end());
  }
  return tree;
}

class Use {
 public:
  // Looks again and again. Its thread may run while others wait for the command.
  void Watch(int command, const std::stop_token& stop) {
    std::mutex mutex;
    std::condition_variable_any never;
    std::unique_lock lock(mutex);
    while (!stop.stop_requested()) {
      const Clock::time_point from = Clock::now();
      Look(command);
      const Clock::duration pause = (Clock::now() - from) * kPausePerWork;
      never.wait_for(lock, stop, std::max<Clock::duration>(kShortestPause, pause),
                     [] { return false; });
    }
  }

  // The kernel's sum lacks processes whose parents do not wait for them, as with Ray. What was seen
  // lacks the last moments of each process. So the larger one is closer.
  double processor_s() const {
    rusage use{};
    ::getrusage(RUSAGE_CHILDREN, &use);
    const auto seconds = [](const timeval& time) {
      return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
    };
    double seen_s = 0;
    for (const auto& [pid, time_s] : seen_s_) seen_s += time_s;
    return std::max(seen_s, seconds(use.ru_utime) + seconds(use.ru_stime));
  }

  double memory_mb() const { return static_cast<double>(memory_bytes_) / 1e6; }

 private:
  void Look(int command) {
    memory_bytes_ = std::max(memory_bytes_, mr::worker::MeasureTask(command, 0).bytes);
    for (const int pid : Tree()) {
      clockid_t clock{};
      timespec time{};
      if (::clock_getcpuclockid(pid, &clock) == 0 && ::clock_gettime(clock, &time) == 0)
        seen_s_[pid] = static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
    }
  }

  std::map<int, double> seen_s_;  // by process id
  uint64_t memory_bytes_ = 0;
};

// Also waits for orphans that end before: their engine may look whether they have gone.
int StatusOf(pid_t command) {
  int status = 0;
  while (::waitpid(-1, &status, 0) != command) {
  }
  return status;
}

// Some engines leave daemons behind that end a little later. The others are killed, because they
// would slow down the next run.
void EndTheRest() {
  const Clock::time_point deadline = Clock::now() + kTimeToEnd;
  for (pid_t ended = 0; (ended = ::waitpid(-1, nullptr, WNOHANG)) >= 0;) {
    if (ended > 0) continue;
    if (Clock::now() > deadline)
      for (const int pid : Tree()) ::kill(pid, SIGKILL);
    ::usleep(10'000);
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) return std::fputs("usage: tree_use FILE COMMAND...\n", stderr), 2;
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);  // orphans stay below this process
  const Clock::time_point started = Clock::now();
  pid_t command = 0;
  if (::posix_spawnp(&command, argv[2], nullptr, nullptr, argv + 2, environ) != 0)
    return std::perror(argv[2]), 127;
  Use use;
  std::jthread watch([&](const std::stop_token& stop) { use.Watch(command, stop); });
  const int status = StatusOf(command);
  const Seconds wall = Clock::now() - started;
  watch.request_stop();
  watch.join();
  EndTheRest();
  std::FILE* file = std::fopen(argv[1], "w");
  if (file == nullptr) return std::perror(argv[1]), 2;
  std::fprintf(file, "%.4f %.4f %.1f\n", wall.count(), use.processor_s(), use.memory_mb());
  if (std::fclose(file) != 0) return std::perror(argv[1]), 2;
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
