#include "worker/agent/spawn/process_tree.h"

#include <cstdlib>
#include <filesystem>

#include "common/base/strings.h"
#include "common/io/env.h"
#include "worker/sandbox/off_limits.h"

namespace mr::worker {
namespace {

// Only for kernels that were built without lists of children.
std::vector<int> SearchChildrenOf(int parent) {
  std::vector<int> children;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator("/proc", error)) {
    const int pid = std::atoi(entry.path().filename().c_str());
    if (pid > 0 && ParentOf(pid) == parent) children.push_back(pid);
  }
  return children;
}

}  // namespace

int ParentOf(int pid) { return StatOf(pid).value_or(ProcessStat{}).parent; }

std::vector<int> ChildrenOf(int pid) {
  std::vector<int> children;
  std::error_code error;
  bool listed = false;
  std::filesystem::directory_iterator thread(StrCat("/proc/", pid, "/task"), error);
  for (; !error && thread != std::filesystem::directory_iterator(); thread.increment(error)) {
    const Result<std::string> list = ReadWholeFile(PosixEnv(), thread->path() / "children");
    if (!list) continue;
    listed = true;
    for (const std::string_view word : Split(*list, ' ')) {
      if (const std::optional<int> child = ParseAs<int>(word)) children.push_back(*child);
    }
  }
  return listed || error ? children : SearchChildrenOf(pid);
}

std::vector<int> WithDescendants(std::vector<int> processes) {
  constexpr size_t kProcessesMax = 10'000;  // a task may start them faster than this reads them
  for (size_t next = 0; next < processes.size() && processes.size() < kProcessesMax; ++next) {
    const std::vector<int> more = ChildrenOf(processes[next]);
    processes.insert(processes.end(), more.begin(), more.end());
  }
  return processes;
}

}  // namespace mr::worker
