#include "test/sim/shrink.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <vector>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "test/sim/cluster.h"

namespace mr::sim {
namespace {

bool FailsInChild(const Options& options) {
  std::fflush(stdout);
  const pid_t child = ::fork();
  CHECK(child >= 0) << "cannot start a process";
  if (child == 0) {
    const int nowhere = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
    ::dup2(nowhere, STDOUT_FILENO);
    ::dup2(nowhere, STDERR_FILENO);
    const rlimit no_core{0, 0};
    ::setrlimit(RLIMIT_CORE, &no_core);
    ::_exit(Cluster(options, /*trace=*/false).Run().problems.empty() ? 0 : 1);
  }
  int status = 0;
  CHECK(::waitpid(child, &status, 0) == child);
  return status != 0;
}

}  // namespace

std::optional<std::string> Shrink(Options options) {
  if (!FailsInChild(options)) return std::nullopt;
  // Removing a fault changes all later random choices, so the steps below can miss a lone cause.
  for (const std::string& fault : options.ActiveFaults()) {
    Options alone = options;
    for (const std::string& other : options.ActiveFaults())
      if (other != fault) alone.TurnOff(other);
    if (!FailsInChild(alone)) continue;
    options = alone;
    break;
  }
  // Each change gives another run, in which a fault that was needed before may be superfluous.
  for (bool shrank = true; shrank;) {
    shrank = false;
    for (const std::string& fault : options.ActiveFaults()) {
      Options smaller = options;
      smaller.TurnOff(fault);
      if (!FailsInChild(smaller)) continue;
      options = smaller;
      shrank = true;
    }
  }
  const std::vector<std::string> needed = options.ActiveFaults();
  return needed.empty() ? "none" : Join(needed, ",");
}

}  // namespace mr::sim
