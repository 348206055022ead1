// Keeps the local jobs of a command in the history, so that other commands can show them later. A
// problem with the history is reported once, and never affects the run.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "submit/client/cluster.h"
#include "submit/local/local_cluster.h"
#include "submit/stages/invocation.h"
#include "submit/watch/events.h"

namespace mr::submit {

class RunKeeper {
 public:
  // Takes an id for each of `jobs` jobs.
  RunKeeper(const Invocation& invocation, uint32_t jobs);
  // For a pipeline, whose number of jobs is not known in advance. Its jobs count as one run. Of the
  // rounds or batches of a stage, those that failed and the last two that succeeded are kept.
  struct ForPipeline {};
  RunKeeper(const Invocation& invocation, ForPipeline);
  ~RunKeeper();  // removes the oldest runs beyond the limits
  RunKeeper(const RunKeeper&) = delete;
  RunKeeper& operator=(const RunKeeper&) = delete;

  JobId first_job() const { return first_job_; }
  bool keeps() const { return history_ && history_->keeps_runs(); }

  // Where the private worker finds the plugins of Announce(). Empty if nothing is kept.
  std::string plugin_directory() const { return keeps() ? history_->plugin_directory() : ""; }

  // A job with this plugin is about to be submitted.
  void Announce(const std::string& sha256, std::string_view plugin) const;
  // The job has been submitted.
  void Begin(Cluster& cluster, JobId job, wire::JobSpec spec, std::string_view plugin);
  // The job has ended. Asks its coordinator for everything that readers may want to know. Returns a
  // line that says how to read what the tasks wrote; empty if they wrote nothing.
  std::string End(Cluster& cluster, EventSource& events, const LocalCluster& local,
                  const wire::JobView& job);

 private:
  void GiveUp(const Error& error);
  void ForgetEarlierJobsOfStage(const LocalHistory& history, const wire::JobView& job);

  const Console& console_;
  std::optional<LocalHistory> history_;  // none: nothing is kept
  JobId first_job_{JobId::kNotKept};
  JobId next_job_;    // after the last one that has begun
  JobId end_of_ids_;  // after the last id that was taken
  bool is_pipeline_ = false;
  std::map<std::string, std::deque<JobId>> succeeded_;  // kept jobs by stage, oldest first
};

}  // namespace mr::submit
