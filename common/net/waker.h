// Wakes a thread that waits in a Poller.
#pragma once

#include <memory>

#include "common/base/descriptor.h"
#include "common/base/result.h"

namespace mr::net {

// Add descriptor() to the poller. Any thread or signal handler can call Wake.
class Waker {
 public:
  static Result<std::unique_ptr<Waker>> Create();
  explicit Waker(int descriptor) : descriptor_(descriptor) {}  // takes ownership; for Create

  int descriptor() const { return descriptor_.get(); }
  void Wake();
  void Drain();  // called by the waiting thread; resets the descriptor

 private:
  const Descriptor descriptor_;
};

}  // namespace mr::net
