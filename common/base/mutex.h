// A mutex that clang checks at compile time. A member names the mutex that guards it; to use it
// without the lock, or to leave a function with the lock held, is an error of -Wthread-safety.
// (std::mutex of libstdc++ has no annotations:
// https://clang.llvm.org/docs/ThreadSafetyAnalysis.html)
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>

#if defined(__clang__)
#define MR_THREAD_ANNOTATION(x) __attribute__((x))
#else
#define MR_THREAD_ANNOTATION(x)
#endif

// On a member: accessed only with this mutex held.
#define MR_GUARDED_BY(mutex) MR_THREAD_ANNOTATION(guarded_by(mutex))
// On a function: the caller holds this mutex.
#define MR_REQUIRES(...) MR_THREAD_ANNOTATION(requires_capability(__VA_ARGS__))

namespace mr {

class MR_THREAD_ANNOTATION(capability("mutex")) Mutex {
 public:
  Mutex() = default;
  Mutex(const Mutex&) = delete;
  Mutex& operator=(const Mutex&) = delete;

 private:
  friend class MutexLock;
  friend class CondVar;
  std::mutex mutex_;
};

// The only way to hold a Mutex. It is released at the end of the scope, however the scope is left.
class MR_THREAD_ANNOTATION(scoped_lockable) MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) MR_THREAD_ANNOTATION(acquire_capability(mutex))
      : guard_(mutex.mutex_) {}
  ~MutexLock() MR_THREAD_ANNOTATION(release_capability()) = default;
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  const std::lock_guard<std::mutex> guard_;
};

class CondVar {
 public:
  // Releases the mutex while it waits. May return without a notification, so call it in a loop.
  void Wait(Mutex& mutex) MR_REQUIRES(mutex) {
    std::unique_lock<std::mutex> lock(mutex.mutex_, std::adopt_lock);
    condition_.wait(lock);
    lock.release();  // NOLINT(bugprone-unused-return-value): the caller's guard still holds it
  }
  // The same, but returns at the latest after `limit`.
  void WaitFor(Mutex& mutex, std::chrono::nanoseconds limit) MR_REQUIRES(mutex) {
    std::unique_lock<std::mutex> lock(mutex.mutex_, std::adopt_lock);
    condition_.wait_for(lock, limit);
    lock.release();  // NOLINT(bugprone-unused-return-value): as above
  }
  void NotifyAll() { condition_.notify_all(); }

 private:
  std::condition_variable condition_;
};

}  // namespace mr
