// Copies what a job's tasks write to the terminal of `run`, each line after the name of its task:
// "L7-m0| text".
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "submit/client/cluster.h"
#include "submit/request/job_request.h"
#include "submit/watch/attempt_log.h"
#include "submit/watch/events.h"

namespace mr::submit {

class TaskEcho {
 public:
  explicit TaskEcho(EchoWhat what) : what_(what) {}

  // The complete lines since the last call, ready to print. Asks the coordinator only a few times a
  // second, except when `ended`: then returns everything that is left. If the coordinator does not
  // answer, the lines come with the next call.
  std::string Take(Cluster& cluster, EventSource& events, JobId job, Time now, bool ended);

 private:
  const EchoWhat what_;
  std::map<AttemptId, LogPosition> read_;
  Time next_{};
};

// `text` with `name` and "| " before each line. Ends with a newline unless `text` is empty.
std::string WithName(std::string_view name, std::string_view text);

}  // namespace mr::submit
