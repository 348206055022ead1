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

}  // namespace mr::sim
