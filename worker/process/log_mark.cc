#include "worker/process/log_mark.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace mr::worker {
namespace {

// 0 if it is no pipe.
ino_t PipeOf(int descriptor) {
  struct stat file {};
  return ::fstat(descriptor, &file) == 0 && S_ISFIFO(file.st_mode) ? file.st_ino : 0;
}

}  // namespace

LogMarker::LogMarker(int log) : pipe_(PipeOf(log)) {
  if (pipe_ != 0) log_ = ::fcntl(log, F_DUPFD_CLOEXEC, 3);
}

LogMarker::~LogMarker() {
  if (pipe_ != 0 && PipeOf(log_) == pipe_) ::close(log_);
}

void LogMarker::EndAttempt() {
  if (pipe_ == 0 || PipeOf(log_) != pipe_) return;
  while (::write(log_, kLogMark.data(), kLogMark.size()) < 0 && errno == EINTR) {
  }
}

}  // namespace mr::worker
