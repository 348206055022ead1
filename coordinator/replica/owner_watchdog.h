// Decides when a leader whose main loop is blocked transfers leadership. Pure.
//
// The work that blocks one leader, such as loading a large state, may block its successor as well.
// With a fixed limit, no leader would ever finish it. So each hand-over raises this member's limit.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/clock.h"

namespace mr::coordinator {

class OwnerWatchdog {
 public:
  static constexpr int kMaxFactor = 64;  // by which the limit grows
  static constexpr Duration kResetAfter = std::chrono::minutes(15);
  // A longer gap between two ticks means that the whole process was paused, which is not the fault
  // of the main loop.
  static constexpr Duration kLongestTick = std::chrono::milliseconds(250);

  explicit OwnerWatchdog(Duration limit) : first_limit_(limit), limit_(limit) {}

  // Call this after each iteration of the main loop.
  void OnOwnerTurn(Time now) {
    if (std::exchange(has_handed_over_, false)) {
      limit_ = std::min(2 * std::max(limit_, blocked_for_), kMaxFactor * first_limit_);
      raised_at_ = now;
    } else if (now - raised_at_ > kResetAfter) {
      limit_ = first_limit_;
    }
    blocked_for_ = {};
  }

  // Call this at each Raft tick, in every role. Returns true if a leader should hand over.
  bool Tick(Time now) {
    blocked_for_ += std::min<Duration>(now - last_tick_.value_or(now), kLongestTick);
    last_tick_ = now;
    return blocked_for_ >= limit_;
  }

  void OnHandOver() { has_handed_over_ = true; }
  Duration blocked_for() const { return blocked_for_; }

 private:
  const Duration first_limit_;
  Duration limit_;
  Duration blocked_for_{};
  std::optional<Time> last_tick_;
  Time raised_at_{};
  bool has_handed_over_ = false;  // since the last iteration of the main loop
};

}  // namespace mr::coordinator
