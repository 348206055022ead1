// Builds the views that users and programs see (wire::JobView and others) from the state. Pure.
#pragma once

#include <string>

#include "common/wire/control.h"
#include "coordinator/core/components/core_context.h"

namespace mr::coordinator {

wire::JobState StateOf(const JobEntry& job, const JobRun& run);
// When workers remove the map outputs of an ended job that did not succeed. 0 for all other jobs.
int64_t KeptUntil(const CoreContext& core, const JobEntry& job);
// `full`: includes durations_ms and files, which lists leave out.
wire::JobView MakeJobView(const CoreContext& core, JobId job, bool full);
wire::TaskView MakeTaskView(const JobEntry& job, const JobRun& run, const TaskId& task,
                            bool with_counters = true);
wire::WorkerView MakeWorkerView(const CoreContext& core, const Worker& worker);
wire::GetWorkerResponse MakeWorkerDetails(const CoreContext& core, const Worker& worker);

// The matching tasks, sorted by phase and index. The finish task is only in answers to requests for
// its phase.
wire::ListTasksResponse ListTasks(const JobEntry& job, const JobRun& run,
                                  const wire::ListTasksRequest& request);

}  // namespace mr::coordinator
