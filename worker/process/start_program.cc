#include "worker/process/start_program.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>

namespace mr::worker {
namespace {

void Connect(posix_spawn_file_actions_t& files, int from, int to, int null_flags) {
  if (from >= 0)
    ::posix_spawn_file_actions_adddup2(&files, from, to);
  else
    ::posix_spawn_file_actions_addopen(&files, to, "/dev/null", null_flags, 0);
}

}  // namespace

int StartProgram(const ProgramStart& start) {
  std::vector<char*> arguments;
  for (const std::string& argument : start.arguments)
    arguments.push_back(const_cast<char*>(argument.c_str()));
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  Connect(files, start.input, STDIN_FILENO, O_RDONLY);
  Connect(files, start.output, STDOUT_FILENO, O_WRONLY);
  Connect(files, -1, STDERR_FILENO, O_WRONLY);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setpgroup(&attributes, 0);
  const int group = start.own_group ? POSIX_SPAWN_SETPGROUP : 0;
  ::posix_spawnattr_setflags(&attributes, static_cast<short>(POSIX_SPAWN_SETSIGMASK | group));
  pid_t pid = -1;
  const int error =
      ::posix_spawnp(&pid, arguments[0], &files, &attributes, arguments.data(), start.environment);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  return error == 0 ? pid : -1;
}

}  // namespace mr::worker
