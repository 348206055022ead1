// What work costs a coordinator in virtual time.
#pragma once

#include <cstdint>

#include "common/base/clock.h"

namespace mr::sim {

// How long a member's thread is busy with each request, and with each record that follows from it.
struct StepCost {
  Duration request{};
  Duration kilobyte{};  // of the request
  Duration record{};
  uint64_t submission_bytes = 0;  // a new job's request counts as this much larger
};

// As test/bench/step_bench measures them in an optimised build, rounded up. Each seed multiplies
// them by 1 to 50.
inline constexpr StepCost kMeasuredCost{std::chrono::microseconds(2), std::chrono::microseconds(5),
                                        std::chrono::microseconds(3)};

}  // namespace mr::sim
