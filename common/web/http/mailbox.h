// Brings work from any thread to the server's.
#pragma once

#include <unistd.h>

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/web/http/socket.h"

namespace mr::http {

// Functions that the server's thread will run. Handlers can hold the mailbox longer than the server
// lives; what arrives then is never run.
class Mailbox {
 public:
  explicit Mailbox(Descriptor event) : event_(std::move(event)) {}

  void Post(std::function<void()> function) {
    bool sleeps = false;
    {
      const MutexLock lock(mutex_);
      if (stopped_) return;
      functions_.push_back(std::move(function));
      sleeps = std::exchange(sleeps_, false);
    }
    if (sleeps) Wake();
  }
  void Stop() {
    {
      const MutexLock lock(mutex_);
      stopped_ = true;
    }
    Wake();
  }
  std::vector<std::function<void()>> Take() {
    const MutexLock lock(mutex_);
    return std::exchange(functions_, {});
  }
  // The thread calls it before and after it waits for its descriptors. Returns whether it may wait:
  // nothing has arrived. Only a thread that waits is woken up.
  bool SetSleeping(bool sleeps) {
    const MutexLock lock(mutex_);
    sleeps_ = sleeps && functions_.empty();
    return sleeps_;
  }
  bool IsStopped() {
    const MutexLock lock(mutex_);
    return stopped_;
  }
  int descriptor() const { return event_.get(); }

 private:
  void Wake() {
    const uint64_t one = 1;
    // If the counter is full, the server's thread will wake anyway.
    [[maybe_unused]] const ssize_t written = ::write(event_.get(), &one, sizeof one);
  }

  const Descriptor event_;
  Mutex mutex_;
  std::vector<std::function<void()>> functions_ MR_GUARDED_BY(mutex_);
  bool sleeps_ MR_GUARDED_BY(mutex_) = false;
  bool stopped_ MR_GUARDED_BY(mutex_) = false;
};

}  // namespace mr::http
