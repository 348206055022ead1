// One short line per record and job, for scenario files and the debug log. wire::Describe prints
// every field; these functions print only what a reader needs to follow a conversation.
#pragma once

#include <string>

#include "coordinator/core/state/events.h"

namespace mr::coordinator {

std::string Brief(const wire::Record& record);  // "MapCompleted j1-m0.0 by w1@1"
std::string Brief(const wire::JobView& job);    // "j1 running: map 1/2 (1 running) reduce 0/1"

}  // namespace mr::coordinator
