// Reduces a failing run to the faults that it needs.
#pragma once

#include <optional>
#include <string>

#include "test/sim/options.h"

namespace mr::sim {

// Turns the faults off one by one, and leaves each off if the run still fails. Returns the rest as
// an argument of --only. The smaller run may fail in another way. Each trial has its own process,
// so it may abort. None: the run does not fail.
std::optional<std::string> Shrink(Options options);

}  // namespace mr::sim
