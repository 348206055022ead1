#include "common/store/credential_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <optional>
#include <vector>

#include "common/base/clock.h"
#include "common/base/descriptor.h"
#include "common/base/strings.h"

namespace mr {
namespace {

constexpr size_t kProcessOutputBytesMax = 1u << 20;
constexpr int kProcessPollMs = 10;

// nullopt: a quote is not closed.
std::optional<std::vector<std::string>> SplitCredentialCommand(std::string_view command) {
  std::vector<std::string> words;
  bool in_word = false;
  char quote = '\0';
  for (size_t i = 0; i < command.size(); ++i) {
    const char c = command[i];
    if (quote == '\0' && (c == ' ' || c == '\t')) {
      in_word = false;
      continue;
    }
    if (!in_word) words.emplace_back();
    in_word = true;
    const char next = i + 1 < command.size() ? command[i + 1] : '\0';
    if (c == '\\' && next != '\0' &&
        (quote == '\0' || (quote == '"' && (next == '"' || next == '\\')))) {
      words.back() += command[++i];
    } else if (quote == '\0' && (c == '"' || c == '\'')) {
      quote = c;
    } else if (c == quote) {
      quote = '\0';
    } else {
      words.back() += c;
    }
  }
  if (quote != '\0') return std::nullopt;
  return words;
}

Result<pid_t> SpawnCredentialProcess(std::vector<std::string>& words, int output) {
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  // The caller's standard input may be the input of a job.
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(&attributes, &signals);
  sigaddset(&signals, SIGPIPE);
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  pid_t pid = 0;
  const int error =
      ::posix_spawnp(&pid, arguments[0], &files, &attributes, arguments.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  if (error != 0) return FailErrno(error, "cannot be started");
  return pid;
}

// Appends the pipe's available bytes to `output`. Returns false at end of file.
bool DrainCredentialPipe(int pipe, std::string& output) {
  while (output.size() <= kProcessOutputBytesMax) {
    char bytes[4096];
    const ssize_t got = ::read(pipe, bytes, sizeof bytes);
    if (got <= 0) return got < 0;
    output.append(bytes, static_cast<size_t>(got));
  }
  return true;
}

}  // namespace

Result<std::string> RunCredentialProcess(std::string_view command, int64_t limit_ms) {
  auto words = SplitCredentialCommand(command);
  if (!words || words->empty())
    return Fail(ErrorCode::kPermission, "credential_process has a quote that is not closed");
  const auto failed = [name = Printable(words->front())](ErrorCode code, std::string_view why) {
    return Fail(code, StrCat("the credential_process ", name, " ", why));
  };
  Pipe pipe;
  if (!pipe.Open()) return failed(ErrorCode::kUnavailable, "cannot get a pipe");
  const Descriptor& reader = pipe.read;
  ::fcntl(reader.get(), F_SETFL, O_NONBLOCK);
  const Result<pid_t> pid = SpawnCredentialProcess(*words, pipe.write.get());
  pipe.write.Close();
  if (!pid) return failed(ErrorCode::kPermission, pid.error().text);

  // Wait for the exit, not for end of file: a daemon that the program starts may inherit the pipe.
  const SystemClock clock;
  const Time deadline = clock.Read().mono + std::chrono::milliseconds(limit_ms);
  std::string output;
  int status = 0;
  for (pollfd readable{reader.get(), POLLIN, 0};; ::poll(&readable, 1, kProcessPollMs)) {
    const bool ended = ::waitpid(*pid, &status, WNOHANG) != 0;
    if (!DrainCredentialPipe(reader.get(), output)) readable.fd = -1;
    if (ended) break;
    const bool floods = output.size() > kProcessOutputBytesMax;
    if (!floods && clock.Read().mono < deadline) continue;
    ::kill(*pid, SIGKILL);
    while (::waitpid(*pid, nullptr, 0) < 0 && errno == EINTR) {
    }
    if (floods) return failed(ErrorCode::kPermission, "prints more than 1 MiB");
    return failed(ErrorCode::kUnavailable, StrCat("has not ended after ", limit_ms / 1000, " s"));
  }
  if (status == 0) return output;
  return failed(ErrorCode::kPermission, WIFEXITED(status)
                                            ? StrCat("failed with exit code ", WEXITSTATUS(status))
                                            : StrCat("was killed by signal ", WTERMSIG(status)));
}

}  // namespace mr
