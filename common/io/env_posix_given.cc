#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <memory>

#include "common/base/descriptor.h"
#include "common/base/strings.h"
#include "common/io/given_file.h"

namespace mr {
namespace {

constexpr int kPipeWaitMs = 60'000;
constexpr size_t kPipeStepBytes = 64u << 10;

// Returns the next bytes of a pipe; none at its end. A pipe that no program has opened for writing
// yet is not at its end: the call waits for a writer.
Result<std::string> ReadPipe(int fd, const std::string& path) {
  for (;;) {
    pollfd ready{fd, POLLIN, 0};
    const int count = ::poll(&ready, 1, kPipeWaitMs);
    if (count < 0 && errno != EINTR) return FailErrno(errno, StrCat("cannot read ", path));
    if (count == 0) {
      return Fail(ErrorCode::kTimeout, StrCat("no data from ", path, " for ", kPipeWaitMs / 1000,
                                              " s: is a program writing to this pipe?"));
    }
    std::string bytes(kPipeStepBytes, '\0');
    const ssize_t got = count < 0 ? -1 : ::read(fd, bytes.data(), bytes.size());
    if (got < 0 && errno != EINTR && errno != EAGAIN)
      return FailErrno(errno, StrCat("cannot read ", path));
    if (got < 0) continue;
    bytes.resize(static_cast<size_t>(got));
    return bytes;
  }
}

}  // namespace

Result<std::string> ReadGivenFile(Env& env, const std::string& path, uint64_t max_bytes) {
  const Result<FileStat> stat = env.Stat(path);
  if (!stat || stat->is_regular || stat->is_directory) return ReadWholeFile(env, path, max_bytes);
  // Without O_NONBLOCK, opening a named pipe would wait for its writer.
  const int opened = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (opened < 0) return FailErrno(errno, StrCat("cannot open ", path));
  const Descriptor guard(opened);
  std::string content;
  while (content.size() <= max_bytes) {
    MR_ASSIGN_OR_RETURN(const std::string more, ReadPipe(opened, path));
    if (more.empty()) return content;
    content += more;
  }
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(path, " is larger than the limit of ", FormatSize(max_bytes)));
}

}  // namespace mr
