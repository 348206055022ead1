// The audit trail: who has changed something, and who was not allowed to. Pure.
#pragma once

#include "coordinator/core/state/events.h"

namespace mr::coordinator {

// Adds to `actions` the lines that follow from the event and from what the core did about it: one
// for each request that has changed something or was refused a change, and for each request of any
// kind from someone who may not send it.
void AddTrail(const Event& event, Actions& actions);

}  // namespace mr::coordinator
