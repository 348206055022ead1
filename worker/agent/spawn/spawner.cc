#include "worker/agent/spawn/spawner.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <utility>

#include "common/base/descriptor.h"
#include "common/base/strings.h"
#include "worker/agent/spawn/spawner_process.h"

namespace mr::worker {
namespace {

constexpr int kMountMs = 10'000;

}  // namespace

Result<Spawner> Spawner::Fork(const std::function<void()>& prepare, const TaskStart& start) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    return FailErrno(errno, "cannot create the spawner's socket");
  }
  Descriptor ours(ends[0]), theirs(ends[1]);
  const int pid = ::fork();
  if (pid < 0) return FailErrno(errno, "cannot fork the spawner");
  if (pid == 0) {
    ours.Close();
    if (prepare) prepare();
    RunSpawner(theirs.get(), start);
  }
  return Spawner(ours.Release(), pid);
}

Spawner::Spawner(Spawner&& other) noexcept
    : socket_(std::exchange(other.socket_, -1)),
      pid_(std::exchange(other.pid_, 0)),
      signals_(std::exchange(other.signals_, {})) {}

Spawner::~Spawner() {
  if (socket_ >= 0) ::close(socket_);
  if (pid_ <= 0) return;
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

Status Spawner::Spawn(uint64_t id, const std::string& program, bool full) {
  SpawnRequest request{};
  request.kind = SpawnRequest::kSpawn;
  request.id = id;
  request.full = full ? 1 : 0;
  return Send(request, program);
}

Status Spawner::RemoveAtEnd(const std::string& directory) {
  SpawnRequest request{};
  request.kind = SpawnRequest::kRemoveAtEnd;
  return Send(request, directory);
}

void Spawner::Signal(uint64_t id, int signal_number) {
  signals_.push_back({id, signal_number});
  Flush();
}

void Spawner::Flush() {
  for (; !signals_.empty(); signals_.pop_front()) {
    SpawnRequest request{};
    request.kind = SpawnRequest::kSignal;
    request.id = signals_.front().id;
    request.signal_number = signals_.front().number;
    const Status sent = Send(request, "");
    if (!sent && sent.error().code == ErrorCode::kTimeout) return;
    // Any other error: the spawner has gone, and its tasks with it.
  }
}

Status Spawner::Send(SpawnRequest& request, const std::string& path) {
  if (path.size() >= sizeof request.path) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("this path is too long for the spawner: ", path));
  }
  std::memcpy(request.path, path.c_str(), path.size() + 1);
  // Omit the unused rest of `path`, so that the socket has room for hundreds of requests.
  const size_t bytes = offsetof(SpawnRequest, path) + path.size() + 1;
  for (;;) {
    if (::send(socket_, &request, bytes, MSG_NOSIGNAL | MSG_DONTWAIT) >= 0) return {};
    if (errno == EAGAIN) {
      return Fail(ErrorCode::kTimeout,
                  "the spawner process is blocked: is the file system of mrtask hung?");
    }
    if (errno != EINTR) return Fail(ErrorCode::kUnavailable, "the spawner process has exited");
  }
}

// Receives the next message, if there is one, with exactly as many descriptors as `descriptors`, or
// none: those are -1 then.
Result<std::optional<SpawnerMessage>> Spawner::Receive(std::span<int> descriptors) {
  SpawnerMessage message{};
  iovec part{&message, sizeof message};
  alignas(cmsghdr) char control[CMSG_SPACE(kDescriptorsMax * sizeof(int))];
  msghdr header{};
  header.msg_iov = &part;
  header.msg_iovlen = 1;
  header.msg_control = control;
  header.msg_controllen = sizeof control;
  ssize_t got = 0;
  do {
    got = ::recvmsg(socket_, &header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  } while (got < 0 && errno == EINTR);
  if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) return std::nullopt;
  if (got != sizeof message) return Fail(ErrorCode::kUnavailable, "the spawner process has exited");
  std::ranges::fill(descriptors, -1);
  const cmsghdr* attached = CMSG_FIRSTHDR(&header);
  if (attached != nullptr && attached->cmsg_len == CMSG_LEN(descriptors.size_bytes()))
    std::memcpy(descriptors.data(), CMSG_DATA(attached), descriptors.size_bytes());
  return message;
}

Result<int> Spawner::MountMemory(const std::string& directory, uint64_t bytes) {
  SpawnRequest request{};
  request.kind = SpawnRequest::kMountMemory;
  request.bytes = bytes;
  MR_RETURN_IF_ERROR(Send(request, directory));
  pollfd waiting{socket_, POLLIN, 0};
  while (::poll(&waiting, 1, kMountMs) < 0 && errno == EINTR) {
  }
  int root = -1;
  MR_ASSIGN_OR_RETURN(const std::optional<SpawnerMessage> answer, Receive(std::span(&root, 1)));
  if (!answer) return Fail(ErrorCode::kTimeout, "the spawner process does not answer");
  if (answer->pid == 0) return Fail(ErrorCode::kUnsupported, answer->step);
  if (root < 0) return Fail(ErrorCode::kUnavailable, "no descriptor came (too many open files?)");
  return root;
}

void Spawner::ResizeMemory(const std::string& directory, uint64_t bytes) {
  SpawnRequest request{};
  request.kind = SpawnRequest::kResizeMemory;
  request.bytes = bytes;
  // Without the spawner, there are no tasks that could fill the memory.
  [[maybe_unused]] const Status sent = Send(request, directory);
}

Result<std::optional<SpawnerNews>> Spawner::Next() {
  int descriptors[kDescriptorsMax];
  MR_ASSIGN_OR_RETURN(const std::optional<SpawnerMessage> message, Receive(descriptors));
  if (!message) return std::nullopt;
  if (message->kind == SpawnerMessage::kExited) {
    return SpawnerNews{{},
                       Exited{message->id, message->pid, message->wait_status,
                              message->peak_memory_bytes, message->cpu_ms, message->stuck}};
  }
  Spawned spawned;
  spawned.id = message->id;
  spawned.pid = message->pid;
  if (message->pid == 0) {
    spawned.error = StrCat("cannot start a task process: ", message->step, ": ",
                           std::strerror(message->error_number));
    return SpawnerNews{std::move(spawned), {}};
  }
  if (descriptors[0] < 0) {
    return Fail(ErrorCode::kUnavailable,
                "the spawner sent a task without descriptors (too many open files?)");
  }
  spawned.link_fd = descriptors[0];
  spawned.black_box_fd = descriptors[1];
  spawned.log_fd = descriptors[2];
  return SpawnerNews{std::move(spawned), {}};
}

}  // namespace mr::worker
