// One short line per reply of the coordinator, for scenario files and the traces of simulations.
#pragma once

#include <string>

#include "coordinator/core/state/describe.h"

namespace mr::coordinator {

// "assigned j1-m0.0 /a[0,100)"
std::string Brief(const wire::ResponseBody& body);
// "j1-m0 completed: .0 aborted w1 (worker w1 was lost), .1 completed w2"
std::string Brief(const wire::TaskView& task);

}  // namespace mr::coordinator
