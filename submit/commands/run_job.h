// Runs one job of `run`, from its options to its end. Each step returns the input of the next one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

#include "common/wire/job.h"
#include "submit/client/cluster.h"
#include "submit/commands/commands.h"
#include "submit/commands/run_keeper.h"
#include "submit/local/local_cluster.h"
#include "submit/request/job_request.h"
#include "submit/request/output_hold.h"
#include "submit/watch/events.h"

namespace mr::submit {

// The outcome of a step: its result, or the exit code of the command. In the second case, the step
// has already printed the reason.
template <class T>
using Step = tl::expected<T, int>;

// The job that --like names.
struct EarlierJob {
  JobId id;
  wire::JobSpec spec;
  std::unique_ptr<Cluster> cluster;  // has its plugin
};

// The state that all jobs of one command share: a chain runs several.
struct RunSite {
  Invocation& in;
  EventSource& events;
  bool prints_output = false;  // -o -
  Sanitized sanitized = Sanitized::kRefuse;
  std::optional<EarlierJob> like = {};
  // These two must outlive the local cluster, which writes there.
  std::unique_ptr<OutputHold> hold = {};        // of OUTPUT
  std::unique_ptr<OutputHold> stage_hold = {};  // of OUTPUT/_stage1, …
  std::unique_ptr<LocalCluster> local = {};     // --local
  std::unique_ptr<RunKeeper> keeper = {};       // --local, but not --dry-run
  std::unique_ptr<Cluster> cluster = {};        // connected on first use
};

// Prints an error that was found before the submission and returns the exit code: 2 for the command
// line, 7 for an unreachable coordinator, 130 for an interrupt, 6 for everything else.
// `looks_like`: the apparent content of a refused input (see Console::Error).
tl::unexpected<int> StopBefore(Invocation& invocation, const Error& error,
                               std::string_view looks_like = {});

struct CheckedPlugin {
  PluginCopy copy;
  PluginInfo info;
  PluginJob job;
};
// Finds the plugin of `options` and checks that it accepts their parameters.
Step<CheckedPlugin> CheckPlugin(const RunSite& site, const RunOptions& options);

struct RunEnd {
  int exit_code = 0;
  JobId job;  // none: it was not submitted
};
// `nonce`: for the job's id. `stage_input`: the output directory of the previous stage, or empty.
RunEnd RunJob(RunSite& site, const RunOptions& options, uint64_t nonce,
              const std::string& stage_input = "");

}  // namespace mr::submit
