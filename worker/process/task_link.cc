#include "worker/process/task_link.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "common/base/little_endian.h"
#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "common/wire/control.h"

namespace mr::worker {
namespace {

constexpr size_t kHeaderBytes = 4;

// ENOTSOCK: the descriptor's number already belongs to another file.
bool IsClosedHere(int error_number) { return error_number == EBADF || error_number == ENOTSOCK; }

tl::unexpected<Error> ClosedHere() {
  return Fail(ErrorCode::kNotFound, "this process has closed its own end of the task link");
}

void WaitFor(int descriptor, short events) {
  pollfd waiting{descriptor, events, 0};
  ::poll(&waiting, 1, -1);  // EINTR: the caller tries again anyway
}

}  // namespace

FrameSocket::~FrameSocket() {
  for (const int descriptor : {descriptor_, received_}) {
    if (descriptor >= 0) ::close(descriptor);
  }
}

Status FrameSocket::Send(std::string_view message) {
  MR_RETURN_IF_ERROR(Queue(message));
  while (has_pending()) {
    WaitFor(descriptor_, POLLOUT);
    MR_RETURN_IF_ERROR(Flush());
  }
  return {};
}

Status FrameSocket::Queue(std::string_view message, int descriptor) {
  if (message.size() > wire::kMaxMessageBytes) {
    return Fail(ErrorCode::kInvalidArgument, StrCat("a message of ", FormatSize(message.size()),
                                                    " to or from a task is above the limit of ",
                                                    FormatSize(wire::kMaxMessageBytes)));
  }
  if (descriptor >= 0) {
    Descriptor copy(::fcntl(descriptor, F_DUPFD_CLOEXEC, 0));
    if (copy.get() < 0) return FailErrno(errno, "cannot pass a file to a task");
    attached_.push_back({pending_.size(), std::move(copy)});
  }
  Add(message);
  return Flush();
}

void FrameSocket::Add(std::string_view message) {
  AppendLittle(pending_, static_cast<uint32_t>(message.size()));
  pending_ += message;
}

// The descriptor travels with the first bytes of its message.
ssize_t FrameSocket::SendPending() {
  const bool attach = !attached_.empty() && attached_.front().at == sent_;
  const size_t next = attach ? 1 : 0;
  const size_t end = next < attached_.size() ? attached_[next].at : pending_.size();
  iovec bytes{pending_.data() + sent_, end - sent_};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
  msghdr message{};
  message.msg_iov = &bytes;
  message.msg_iovlen = 1;
  if (attach) {
    const int copy = attached_.front().copy.get();
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    cmsghdr* const header = CMSG_FIRSTHDR(&message);
    header->cmsg_len = CMSG_LEN(sizeof copy);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    std::memcpy(CMSG_DATA(header), &copy, sizeof copy);
  }
  const ssize_t put = ::sendmsg(descriptor_, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
  if (attach && put > 0) attached_.erase(attached_.begin());
  return put;
}

// Without a place for it, the kernel closes a descriptor that arrives.
ssize_t FrameSocket::ReceiveSome(std::span<char> buffer, bool with_descriptor, int flags) {
  iovec bytes{buffer.data(), buffer.size()};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof received_)] = {};
  msghdr message{};
  message.msg_iov = &bytes;
  message.msg_iovlen = 1;
  if (with_descriptor) {
    message.msg_control = control;
    message.msg_controllen = sizeof control;
  }
  const ssize_t got = ::recvmsg(descriptor_, &message, flags | MSG_CMSG_CLOEXEC);
  const cmsghdr* header = got > 0 && with_descriptor ? CMSG_FIRSTHDR(&message) : nullptr;
  if (header == nullptr || header->cmsg_type != SCM_RIGHTS) return got;
  if (received_ >= 0) ::close(received_);
  std::memcpy(&received_, CMSG_DATA(header), sizeof received_);
  return got;
}

Status FrameSocket::Flush() {
  while (has_pending()) {
    const ssize_t put = SendPending();
    if (put >= 0) {
      sent_ += static_cast<size_t>(put);
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
      return {};
    } else if (IsClosedHere(errno)) {
      return ClosedHere();
    } else if (errno != EINTR) {
      return Fail(ErrorCode::kUnavailable, "the other end of the task link has closed");
    }
  }
  pending_.clear();
  sent_ = 0;
  return {};
}

Result<std::optional<std::string>> FrameSocket::Extract() {
  const std::string_view rest = std::string_view(input_).substr(taken_);
  if (rest.size() < kHeaderBytes) return std::nullopt;
  const uint32_t size = LoadLittle<uint32_t>(rest.data());
  if (size > wire::kMaxMessageBytes) {
    return Fail(ErrorCode::kDataLoss, StrCat("a message on the task link claims ", size, " bytes"));
  }
  if (rest.size() - kHeaderBytes < size) return std::nullopt;
  std::string message(rest.substr(kHeaderBytes, size));
  taken_ += kHeaderBytes + size;
  if (taken_ == input_.size()) {
    input_.clear();
    taken_ = 0;
  }
  return message;
}

Result<bool> FrameSocket::Fill(bool wait) {
  char buffer[64 << 10];
  for (;;) {
    const ssize_t got = ReceiveSome(buffer, wait, MSG_DONTWAIT);
    if (got > 0) {
      if (taken_ > 0) {
        input_.erase(0, taken_);
        taken_ = 0;
      }
      input_.append(buffer, static_cast<size_t>(got));
      return true;
    }
    if (got == 0 || (got < 0 && errno == ECONNRESET)) {
      closed_ = true;
      return false;
    }
    if (errno == EINTR) continue;
    if (IsClosedHere(errno)) return ClosedHere();
    if (errno != EAGAIN && errno != EWOULDBLOCK)
      return FailErrno(errno, "cannot read the task link");
    if (!wait) return false;
    WaitFor(descriptor_, POLLIN);
  }
}

Result<std::optional<std::string>> FrameSocket::Receive() {
  for (;;) {
    MR_ASSIGN_OR_RETURN(std::optional<std::string> message, Extract());
    if (message) return message;
    MR_ASSIGN_OR_RETURN(const bool more, Fill(true));
    if (more) continue;
    if (input_.size() > taken_)
      return Fail(ErrorCode::kDataLoss, "the task link closed inside a message");
    return std::nullopt;
  }
}

Result<std::optional<std::string>> FrameSocket::Peek() {
  char buffer[64 << 10];
  ssize_t got = 0;
  do {
    got = ReceiveSome(buffer, true, MSG_PEEK);
  } while (got < 0 && errno == EINTR);
  if (got < 0) return FailErrno(errno, "cannot read the task link");
  input_.assign(buffer, static_cast<size_t>(got));
  auto message = Extract();
  input_.clear();
  taken_ = 0;
  return message;
}

Result<std::optional<std::string>> FrameSocket::Next() {
  for (;;) {
    MR_ASSIGN_OR_RETURN(std::optional<std::string> message, Extract());
    if (message) return message;
    if (closed_) return Fail(ErrorCode::kUnavailable, "the task has closed its link");
    MR_ASSIGN_OR_RETURN(const bool more, Fill(false));
    if (!more && !closed_) return std::nullopt;
  }
}

Result<std::optional<wire::ToTask>> ReceiveFromWorker(FrameSocket& link) {
  MR_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, link.Receive());
  if (!bytes) return std::nullopt;
  MR_ASSIGN_OR_RETURN(wire::ToTaskMessage message, wire::Decode<wire::ToTaskMessage>(*bytes));
  return std::move(message.body);
}

}  // namespace mr::worker
