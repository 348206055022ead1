// The list of workers in `mrsubmit top`, with the resources that they use. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "common/wire/views.h"

namespace mr::submit {

struct TopWorker {
  const wire::WorkerView* view = nullptr;
  double tasks_per_s = 0;
};

// The titles, and a line for each worker, with the resources that fit into `columns`.
// `only_resources`: leaves out the other columns, so that all fit into 80.
std::vector<std::string> WorkerLines(const std::vector<TopWorker>& workers, size_t columns,
                                     bool only_resources);

// All resources of the live workers, for output that is not a terminal. Empty if there are none.
std::string ResourceTable(const std::vector<wire::WorkerView>& workers);

}  // namespace mr::submit
