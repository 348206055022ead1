#include "common/daemon/process.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <utility>

#include "common/base/logging.h"
#include "common/io/own_file.h"

namespace mr {
namespace {

sigset_t SignalSet(std::span<const int> numbers) {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int number : numbers) ::sigaddset(&set, number);
  return set;
}

}  // namespace

void BlockSignals(std::span<const int> numbers) {
  const sigset_t set = SignalSet(numbers);
  ::sigprocmask(SIG_BLOCK, &set, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
}

Result<std::unique_ptr<SignalQueue>> SignalQueue::Open(std::span<const int> numbers) {
  const sigset_t set = SignalSet(numbers);
  const int descriptor = ::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
  if (descriptor < 0) return FailErrno(errno, "cannot receive signals");
  return std::unique_ptr<SignalQueue>(new SignalQueue(descriptor));
}

int SignalQueue::Next() {
  signalfd_siginfo info{};
  const ssize_t got = ::read(descriptor_.get(), &info, sizeof info);
  return got == static_cast<ssize_t>(sizeof info) ? static_cast<int>(info.ssi_signo) : 0;
}

Result<std::unique_ptr<PidFile>> PidFile::Create(Env& env, const std::string& path) {
  MR_ASSIGN_OR_RETURN(std::string text, WritePidFile(env, path, ::getpid()));
  return std::unique_ptr<PidFile>(new PidFile(env, path, std::move(text)));
}

PidFile::~PidFile() {
  if (const Status removed = RemoveIfHolds(env_, path_, text_); !removed)
    LOG(WARNING) << removed.error().text;
}

void SurviveMemoryShortage() { std::ofstream("/proc/self/oom_score_adj") << -500; }

void CloseToDebuggers() { ::prctl(PR_SET_DUMPABLE, 0); }

}  // namespace mr
