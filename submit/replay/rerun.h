// Runs a task of a job again on this machine: also after the job's end, and for both clusters and
// local runs. Nothing is published, and the job is not affected.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/control.h"
#include "submit/client/cluster.h"
#include "submit/replay/capsule.h"

namespace mr::submit {

// What is known about an attempt: how it was assigned, how it failed, what its task has written.
// `attempt`: none = the newest one that failed because of user code, or else the newest. After a
// restart of the coordinator, waits up to 3 s for workers that hold map outputs. Errors: kNotFound.
Result<wire::GetTaskResponse> FetchTask(Cluster& cluster, const TaskId& task,
                                        std::optional<uint32_t> attempt = std::nullopt);

struct RerunSite {
  Env& env;
  Cluster& cluster;
  std::function<void(std::string_view)> tell;  // gets sentences about progress and changed inputs
};

// A capsule for all of the attempt, without map outputs. Errors: kNotFound if an input is gone;
// those of connecting to the cluster.
Result<Capsule> MakeWholeCapsule(const RerunSite& site, const wire::GetTaskResponse& task);

// Fetches the map outputs that the reduce of `capsule` reads. If some no longer exist, runs their
// maps here (`rebuild`), or fails with kNotFound and says which. Does nothing for a map.
Status GatherMaps(const RerunSite& site, const wire::GetTaskResponse& task, bool rebuild,
                  Capsule& capsule);

}  // namespace mr::submit
