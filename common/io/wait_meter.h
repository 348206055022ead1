// Divides a thread's time into running, waiting for a CPU, and being blocked. Code declares with a
// WaitScope what it may block on, and the kernel's accounting supplies the time that it was
// blocked.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "common/base/clock.h"

namespace mr {

enum class WaitKind : uint8_t { kOther, kInput, kOutput, kScratch, kShuffle, kTasks };

// Measures the thread that constructs it, until it is destroyed. Reading the kernel's counters
// takes system calls, so it happens at most once per millisecond: shorter waits are sampled.
class WaitMeter {
 public:
  struct Times {
    Duration running{};
    Duration runnable{};  // in the run queue, or throttled by a control group
    std::array<Duration, static_cast<size_t>(WaitKind::kTasks) + 1> blocked{};  // by WaitKind
  };

  WaitMeter();
  ~WaitMeter();
  WaitMeter(const WaitMeter&) = delete;
  WaitMeter& operator=(const WaitMeter&) = delete;

  // Returns the times so far, or nullopt if the kernel does not track time in the run queue.
  std::optional<Times> Read();

 private:
  friend class WaitScope;
  WaitKind Enter(WaitKind next);  // returns the previous one
  void Account(Time now);

  WaitMeter* const outer_;
  WaitKind current_ = WaitKind::kOther;
  Times times_;
  // The counters when they were last read.
  std::optional<Duration> runnable_;
  Duration running_;
  Time accounted_;
};

// Does nothing in a thread without a WaitMeter. Reads the clock twice: use it around blocks and
// files, not around records.
class WaitScope {
 public:
  explicit WaitScope(WaitKind what);
  ~WaitScope();
  WaitScope(const WaitScope&) = delete;
  WaitScope& operator=(const WaitScope&) = delete;

 private:
  WaitKind before_ = WaitKind::kOther;
};

}  // namespace mr
