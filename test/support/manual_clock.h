// Time under the control of a test.
#pragma once

#include <chrono>

#include "common/base/clock.h"

namespace mr {

// A clock that moves only when Advance is called; for tests and simulation. One thread.
class ManualClock final : public Clock {
 public:
  Now Read() const override { return now_; }
  void Advance(Duration step) {
    now_.mono += step;
    now_.unix_ms += std::chrono::duration_cast<std::chrono::milliseconds>(step).count();
  }

 private:
  Now now_{Time(std::chrono::hours(1)), 1'700'000'000'000};
};

}  // namespace mr
