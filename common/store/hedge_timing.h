// Decides when a read has stalled, so that a duplicate request (a hedge) is worth sending. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "common/base/clock.h"

namespace mr {

// Times a response in steps of kStepBytes, so that reads of all sizes are comparable, and a body
// that only trickles in counts as stalled. The first step includes the wait for the headers.
class ReadProgress {
 public:
  static constexpr size_t kStepBytes = 256u << 10;

  void AddWait(Duration wait) {
    current_step_ += wait;
    longest_step_ = std::max(longest_step_, current_step_);
  }

  // `body_bytes` is the total received so far. Returns true if that completes the current step.
  bool Advance(size_t body_bytes) {
    if (body_bytes < step_end_bytes_) return false;
    step_end_bytes_ = body_bytes + kStepBytes;
    earlier_steps_ += std::exchange(current_step_, {});
    return true;
  }

  // A hedge starts from the first byte, so a stall must also outlast the steps that it repeats.
  bool IsStalled(Duration delay) const { return current_step_ >= std::max(delay, earlier_steps_); }

  Duration current_step() const { return current_step_; }
  Duration longest_step() const { return longest_step_; }

 private:
  size_t step_end_bytes_ = kStepBytes;
  Duration current_step_{};
  Duration earlier_steps_{};
  Duration longest_step_{};
};

// Learns how long a step may take in one store, from a moving mean and deviation like those of
// TCP's retransmission timer.
class HedgeDelay {
 public:
  void AddRead(Duration longest_step) {
    if (reads_++ == 0) mean_ = longest_step;
    deviation_ += (std::chrono::abs(longest_step - mean_) - deviation_) / 8;
    mean_ += (longest_step - mean_) / 8;
  }

  Duration delay() const {
    return std::max(reads_ < kWarmUpReads ? kWarmUpDelayMin : kDelayMin,
                    2 * mean_ + 4 * deviation_);
  }

 private:
  // The first reads also open connections, and are too few to show the store's normal spread.
  static constexpr uint64_t kWarmUpReads = 50;
  static constexpr Duration kWarmUpDelayMin = std::chrono::seconds(1);
  // A busy machine causes shorter pauses even if the store is healthy.
  static constexpr Duration kDelayMin = std::chrono::milliseconds(250);

  uint64_t reads_ = 0;
  Duration mean_{};
  Duration deviation_{};
};

}  // namespace mr
