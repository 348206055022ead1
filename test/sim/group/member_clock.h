// The clocks of one member. They may be ahead, run at the wrong speed or stand still, and the wall
// clock may jump.
#pragma once

#include <functional>
#include <utility>

#include "common/base/clock.h"

namespace mr::sim {

class MemberClock final : public Clock {
 public:
  static constexpr int64_t kRightSpeed = 100;

  explicit MemberClock(std::function<Now()> true_time) : true_time_(std::move(true_time)) {}

  Now Read() const override {
    const Now truth = true_time_();
    const Time shown = shown_then_ + (truth.mono - then_) * speed_percent_ / kRightSpeed;
    const Duration ahead = shown - truth.mono + wall_ahead_;
    return {shown,
            truth.unix_ms + std::chrono::duration_cast<std::chrono::milliseconds>(ahead).count()};
  }
  // The true time at which it will show `shown`; Time::max() while it stands still.
  Time WhenItShows(Time shown) const {
    if (speed_percent_ == 0) return Time::max();
    return then_ + (shown - shown_then_) * kRightSpeed / speed_percent_ + Duration(1);
  }

  int64_t speed_percent() const { return speed_percent_; }
  // From `at` on, which must not be before the last reading.
  void SetSpeed(int64_t percent, Time at) {
    shown_then_ += (at - then_) * speed_percent_ / kRightSpeed;
    then_ = at;
    speed_percent_ = percent;
  }
  void JumpWallClock(Duration by) { wall_ahead_ += by; }
  // The monotonic clocks of two hosts have nothing in common.
  void Skew(Duration ahead) {
    shown_then_ += ahead;
    wall_ahead_ -= ahead;
  }

 private:
  const std::function<Now()> true_time_;
  Time then_{};  // the true time of the last change of speed
  Time shown_then_{};
  int64_t speed_percent_ = kRightSpeed;
  Duration wall_ahead_{};
};

}  // namespace mr::sim
