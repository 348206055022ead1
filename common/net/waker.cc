#include "common/net/waker.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>

namespace mr::net {

Result<std::unique_ptr<Waker>> Waker::Create() {
  const int descriptor = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (descriptor < 0) return FailErrno(errno, "cannot create an event descriptor");
  return std::make_unique<Waker>(descriptor);
}

void Waker::Wake() {
  const uint64_t one = 1;
  // If the counter is full, the waiting thread will wake anyway.
  [[maybe_unused]] const ssize_t written = ::write(descriptor_.get(), &one, sizeof one);
}

void Waker::Drain() {
  uint64_t count = 0;
  [[maybe_unused]] const ssize_t got = ::read(descriptor_.get(), &count, sizeof count);
}

}  // namespace mr::net
