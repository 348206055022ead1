// How a submitted job is watched, and what is left to do when it has ended. `run`, its chains and
// `make` share these steps; run_job.h has those before the submission.
#pragma once

#include <string>

#include "common/base/ids.h"
#include "common/wire/job.h"
#include "submit/stages/run_job.h"
#include "submit/views/report.h"
#include "submit/watch/job_watch.h"

namespace mr::submit {

struct WatchedJob {
  JobId id;
  wire::JobConfig config;
  std::string output;  // as the user would write it; "-" = standard output
};

// The address of the job's page; empty if the coordinator has none.
std::string PageOf(const RunSite& site, JobId job);
// Opens the page without waiting until the browser ends.
void OpenPage(const Console& console, const std::string& url);

// Errors: kUsage for an invalid option. Needs no cluster.
Result<WatchDisplay::Options> DisplayOptionsOf(const Invocation& invocation);
Result<WatchOptions> WatchOptionsOf(const RunSite& site, const RunOptions& options);
// The first overload is for any job, the second for a job that this command has submitted.
ReportContext ReportContextOf(const Console& console, const wire::JobConfig& config);
ReportContext ReportContextOf(const RunSite& site, const WatchedJob& job);

// Shows the job with a display of its own, until it ends or the user stops watching.
WatchEnd WatchAlone(const RunSite& site, const RunOptions& options, const WatchedJob& job);

// Removes the job's place mark, or keeps a local job in the history. `is_last`: no job follows, so
// the local worker may exit. Returns a line that says how to read what the tasks wrote, or "".
std::string TidyUpAfter(const RunSite& site, const WatchedJob& job, const WatchEnd& end,
                        bool is_last);

// For a job that has succeeded: prints its output for -o -, or waits until this machine sees the
// output of a cluster. Returns the exit code.
int ReceiveOutput(const RunSite& site, const WatchedJob& job);

}  // namespace mr::submit
