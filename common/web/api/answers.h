// The API's answers about jobs and the cluster, made from what the coordinator tells its clients.
// The web server sends them, and `mrsubmit report` saves them. docs/api.yaml describes them. Pure.
//
// Errors: kInvalidArgument if a parameter is unknown or has a wrong value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/json/json.h"
#include "common/web/api/pace.h"
#include "common/web/api/query.h"
#include "common/wire/control.h"

namespace mr::api {

// The entries of a page have counters, warnings and stacks only up to this size, so that a long
// page is not too large to send.
inline constexpr size_t kDetailedPageBytes = 1u << 20;

// A job in a list, and how many earlier jobs of its stage it stands for.
struct ListedJob {
  const wire::JobView* job = nullptr;
  size_t earlier = 0;
};
// Leaves out each job of a pipeline that has succeeded and is followed by a newer job of the same
// stage: earlier rounds, batches and runs. Running and failed jobs always stay. `jobs` are newest
// first, and so is the result.
std::vector<ListedJob> FoldStages(const std::vector<const wire::JobView*>& jobs);

// /jobs: the jobs that match, newest first, without their files. Parameters: state, user, name,
// label, since, group, limit, cursor.
Result<Json> JobsPage(const std::vector<wire::JobView>& jobs, const Query& query,
                      int64_t now_unix_ms);
// Completes a page of /jobs/ID/tasks. `tasks`: the same tasks in the same order, with counters.
void AddTaskCounters(const std::vector<wire::TaskView>& tasks, Json& page);
// /jobs/ID: everything in the upper half of a job's page. `job` has all details.
Json JobAnswer(const wire::JobView& job, const Pace& pace, int64_t now_unix_ms);
Json FindingsAnswer(const wire::JobView& job);
Json CountersAnswer(const wire::JobView& job);
Json FailuresAnswer(JobId job, const wire::ListFailuresResponse& failures);
// Without the values of environment variables, and without the contents of side files. `command`
// submits the same job again. `inputs_left`: how many more the job has than `spec`.
inline constexpr uint32_t kShownInputs = 1000;
Json SpecAnswer(JobId job, const wire::JobSpec& spec, size_t inputs_left = 0);
// The parameter `after`: the seq of the last event that the client knows.
Result<wire::EventNumber> EventAfter(const Query& query);
// Parameters: after, limit.
Result<Json> EventsPage(JobId job, const std::vector<wire::JobEvent>& events, const Query& query);
Json WorkersAnswer(const wire::ClusterResponse& cluster);
Json WorkerAnswer(const wire::WorkerView& worker, int64_t now_unix_ms);

// {"error":{"code":…,"message":…}}
Json ErrorAnswer(const Error& error);

}  // namespace mr::api
