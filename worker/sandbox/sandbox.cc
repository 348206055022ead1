#include "worker/sandbox/sandbox.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/base/descriptor.h"
#include "common/base/strings.h"
#include "worker/sandbox/capabilities.h"
#include "worker/sandbox/hidden_files.h"
#include "worker/sandbox/landlock.h"
#include "worker/sandbox/namespaces.h"
#include "worker/sandbox/off_limits.h"
#include "worker/sandbox/seccomp.h"
#include "worker/sandbox/writable_files.h"

namespace mr::worker {
namespace {

constexpr std::string_view kReadOnlyFiles = "read-only-files";
constexpr std::string_view kOwnProcesses = "own-processes";
// Landlock is not among them: who sees no other processes cannot trace or signal them either.
constexpr std::string_view kNeededForFull[] = {kOwnProcesses,  kHiddenFiles,   kReadOnlyFiles,
                                               "no-new-privs", "capabilities", "seccomp"};
constexpr uid_t kNobody = 65534;

Status GiveUpPrivileges() {
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return FailErrno(errno, "no_new_privs");
  return {};
}

// What has worked, and what has not.
class Findings {
 public:
  explicit Findings(wire::SandboxLevel level) { found_.level = level; }
  void Add(std::string_view name, const Status& taken) {
    if (taken)
      found_.active.emplace_back(name);
    else
      found_.missing.push_back({std::string(name), taken.error().text});
  }
  wire::Sandbox Take() { return std::move(found_); }

 private:
  wire::Sandbox found_;
};

Status NeedSignalScope(int version) {
  if (version >= kSignalScope) return {};
  return Fail(ErrorCode::kUnsupported, StrCat("needs version ", kSignalScope,
                                              " of the kernel's Landlock; here it is ", version));
}

Status OwnProcesses() {
  if (SeesOnlyOwnProcesses()) return {};
  return Fail(ErrorCode::kUnsupported, "the system does not allow a process namespace");
}

// The order matters: mounts need capabilities, Landlock and the filter need no_new_privs, and the
// filter refuses calls that the other steps make.
wire::Sandbox Enter(wire::SandboxLevel level, const std::vector<std::string>& hidden,
                    const std::vector<std::string>& own) {
  Findings found(level);
  const bool full = level == wire::SandboxLevel::kFull;
  const std::vector<int32_t> off_limits = IdsOfAncestors();
  if (full) found.Add(kOwnProcesses, OwnProcesses());
  const Status apart = EnterUserNamespace().and_then(
      [&] { return EnterMountNamespace(full ? CLONE_NEWIPC | CLONE_NEWUTS : 0); });
  found.Add(kHiddenFiles, apart.and_then([&] { return HideFiles(hidden, own); }));
  if (full) found.Add(kReadOnlyFiles, apart.and_then([&] { return WriteOnlyTo(own); }));
  found.Add("no-new-privs", GiveUpPrivileges());
  const int version = LandlockVersion();
  const Status domain = EnterOwnDomain(version);
  found.Add("landlock", domain);
  if (domain) found.Add("landlock-signals", NeedSignalScope(version));
  found.Add("capabilities", DropCapabilities(!full));
  found.Add("seccomp", InstallFilter({.off_limits = off_limits}));
  return found.Take();
}

// Continues in a child that sees only itself, as a task of the level "full" does.
void ContinueInOwnProcesses() {
  if (!SeparateChildren()) return;
  const int child = ::fork();
  if (child > 0) {
    ::waitpid(child, nullptr, 0);
    ::_exit(0);
  }
  [[maybe_unused]] const Status shown = ShowOwnProcesses();  // Enter() finds out
}

// The child's part of the trial. Each line of the answer is a mechanism, and why it is missing.
[[noreturn]] void Try(int answer, wire::SandboxLevel level, std::vector<std::string> hidden,
                      bool as_other) {
  if (level == wire::SandboxLevel::kFull) ContinueInOwnProcesses();
  if (as_other &&
      (::setresgid(kNobody, kNobody, kNobody) != 0 || ::setresuid(kNobody, kNobody, kNobody) != 0))
    ::_exit(1);
  // Otherwise, its files in /proc belong to root, as those of a daemon with keys do. It has none.
  ::prctl(PR_SET_DUMPABLE, 1);
  hidden.emplace_back("/dev/null");  // the others may not exist yet
  const wire::Sandbox found = Enter(level, hidden, {});
  std::string text;
  for (const std::string& name : found.active) text += StrCat(name, "\t\n");
  for (const wire::MissingMechanism& missing : found.missing)
    text += StrCat(missing.name, "\t", missing.why, "\n");
  const ssize_t written = ::write(answer, text.data(), text.size());
  ::_exit(written == static_cast<ssize_t>(text.size()) ? 0 : 1);
}

wire::Sandbox ReadAnswer(wire::SandboxLevel level, std::string_view text) {
  wire::Sandbox found;
  found.level = level;
  for (const std::string_view line : Split(text, '\n')) {
    const size_t tab = line.find('\t');
    if (tab == std::string_view::npos) continue;
    if (tab + 1 == line.size())
      found.active.emplace_back(line.substr(0, tab));
    else
      found.missing.push_back(
          {std::string(line.substr(0, tab)), std::string(line.substr(tab + 1))});
  }
  return found;
}

std::string ReadToEnd(int descriptor) {
  std::string text;
  char buffer[4096];
  for (;;) {
    const ssize_t got = ::read(descriptor, buffer, sizeof buffer);
    if (got > 0) text.append(buffer, static_cast<size_t>(got));
    if (got == 0 || (got < 0 && errno != EINTR)) return text;
  }
}

}  // namespace

Status EnterSandbox(const wire::TaskSandbox& sandbox, const std::vector<std::string>& own) {
  if (sandbox.level == wire::SandboxLevel::kOff) return {};
  const wire::Sandbox found = Enter(sandbox.level, sandbox.hidden, own);
  if (sandbox.level == wire::SandboxLevel::kFull) {
    if (const std::string lacking = LackingForFull(found); !lacking.empty())
      return Fail(ErrorCode::kUnsupported, StrCat("cannot enter a full sandbox: ", lacking));
  }
  for (const std::string& name : sandbox.expected) {
    if (std::ranges::count(found.active, name) > 0) continue;
    const auto missing = std::ranges::find(found.missing, name, &wire::MissingMechanism::name);
    return Fail(ErrorCode::kUnsupported,
                StrCat("cannot enter the sandbox: ", name,
                       missing == found.missing.end() ? "" : StrCat(": ", missing->why)));
  }
  return {};
}

std::string LackingForFull(const wire::Sandbox& found) {
  std::vector<std::string> lacking;
  for (const wire::MissingMechanism& missing : found.missing) {
    if (std::ranges::count(kNeededForFull, missing.name) > 0)
      lacking.push_back(StrCat(missing.name, " (", missing.why, ")"));
  }
  return Join(lacking, ", ");
}

Result<SandboxTrial> SandboxTrial::Start(wire::SandboxLevel level,
                                         const std::vector<std::string>& hidden, bool as_other) {
  Pipe answer;
  if (!answer.Open()) return FailErrno(errno, "cannot try the sandbox");
  const int child = ::fork();
  if (child == 0) Try(answer.write.get(), level, hidden, as_other);
  if (child < 0) return FailErrno(errno, "cannot try the sandbox");
  return SandboxTrial(level, child, answer.read.Release());
}

SandboxTrial::SandboxTrial(SandboxTrial&& other) noexcept
    : level_(other.level_),
      child_(std::exchange(other.child_, -1)),
      answer_(std::exchange(other.answer_, -1)) {}

SandboxTrial::~SandboxTrial() {
  if (answer_ >= 0) ::close(answer_);
  Reap();
}

void SandboxTrial::Reap() {
  const int child = std::exchange(child_, -1);
  while (child > 0 && ::waitpid(child, nullptr, 0) < 0 && errno == EINTR) {
  }
}

Result<wire::Sandbox> SandboxTrial::Finish() {
  const std::string answer = ReadToEnd(answer_);
  Reap();
  if (answer.empty())
    return Fail(ErrorCode::kUnavailable, "the process that tried the sandbox has died");
  return ReadAnswer(level_, answer);
}

std::string DescribeSandbox(const wire::Sandbox& sandbox) {
  std::string text = StrCat("sandbox ", NameOf(sandbox.level), ": ", Join(sandbox.active, ", "));
  if (sandbox.level == wire::SandboxLevel::kOff)
    text += "user code may do all that this worker may";
  for (const wire::MissingMechanism& missing : sandbox.missing)
    text += StrCat("; without ", missing.name, " (", missing.why, ")");
  return text;
}

Status LeaveNetwork() {
  MR_RETURN_IF_ERROR(GiveUpPrivileges());
  return InstallFilter({.off_limits = IdsOfAncestors(), .network = false});
}

}  // namespace mr::worker
