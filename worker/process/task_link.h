// The socketpair between mrworker and one mrtask. Each message is preceded by its length, 4 bytes
// in little-endian order (common/wire/task_link.h).
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/descriptor.h"
#include "common/base/result.h"
#include "common/wire/task_link.h"

namespace mr::worker {

// mrtask's exit code when user code has closed the link. Without the link, nothing but the exit
// code can reach the worker.
inline constexpr int kExitLinkClosed = 71;

// Owns its descriptor. One thread. The worker's end is non-blocking and uses Queue, Flush and Next;
// the task's end uses Send and Receive.
class FrameSocket {
 public:
  explicit FrameSocket(int descriptor) : descriptor_(descriptor) {}
  ~FrameSocket();
  FrameSocket(const FrameSocket&) = delete;
  FrameSocket& operator=(const FrameSocket&) = delete;

  int descriptor() const { return descriptor_; }

  // Waits until the other side has taken the whole message. Errors: kUnavailable if the other side
  // is gone; kNotFound, here and below, if this process has closed the descriptor.
  Status Send(std::string_view message);
  // Waits for a message. Returns nothing if the other side has closed the link between two
  // messages. Errors: kDataLoss if it has closed the link inside a message, or a length is
  // impossible.
  Result<std::optional<std::string>> Receive();
  // The descriptor that has come with a message, if there was one. The caller owns it. -1: none.
  int TakeDescriptor() { return std::exchange(received_, -1); }
  // Waits for a message and leaves it in the socket, where a program that replaces this one by exec
  // still finds it. Call it before Receive(). Returns nothing if the other side has closed the
  // link, or if the message has not arrived as a whole: a large one may come in pieces.
  // TakeDescriptor() then gives a copy of the message's descriptor, which stays in the socket too.
  Result<std::optional<std::string>> Peek();

  // Queue() appends a message to the pending bytes. Both then send as much as the socket takes
  // without waiting. With a `descriptor`, Receive() on the other side gets a copy of it, and keeps
  // it until the next one comes. The worker's end accepts none: user code could send them.
  Status Queue(std::string_view message, int descriptor = -1);
  // Appends a message, which goes out with the next one or with Flush().
  void Add(std::string_view message);
  Status Flush();
  bool has_pending() const { return sent_ < pending_.size(); }
  // Returns the next complete message without waiting, or nothing if there is none yet. Errors:
  // kUnavailable if the other side has closed the link and all messages have been read.
  Result<std::optional<std::string>> Next();

 private:
  struct Attachment {
    size_t at;  // where its message begins in pending_
    Descriptor copy;
  };

  Result<std::optional<std::string>> Extract();
  Result<bool> Fill(bool wait);  // false: no more data for now
  ssize_t SendPending();
  // `flags`: of recvmsg.
  ssize_t ReceiveSome(std::span<char> buffer, bool with_descriptor, int flags);

  int descriptor_;
  std::string input_;
  size_t taken_ = 0;
  std::string pending_;
  size_t sent_ = 0;
  std::vector<Attachment> attached_;  // not sent yet, because the other side is slow or dead
  int received_ = -1;
  bool closed_ = false;
};

// Waits for a message and decodes it. Returns nothing if the worker has closed the link.
Result<std::optional<wire::ToTask>> ReceiveFromWorker(FrameSocket& link);

}  // namespace mr::worker
