// Requests of clients: submit, watch, list, kill, change, clean up. Pure; one thread.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/wire/control.h"
#include "coordinator/core/components/core_context.h"
#include "coordinator/core/components/watches.h"
#include "coordinator/core/scheduling/lifecycle.h"
#include "coordinator/core/scheduling/map_outputs.h"

namespace mr::coordinator {

class ClientRequests {
 public:
  ClientRequests(CoreContext& core, MapOutputs& outputs, Lifecycle& lifecycle)
      : core_(core), outputs_(outputs), lifecycle_(lifecycle) {}

  void Handle(const Asker& asker, const wire::GetClusterRequest& request);
  void Handle(const Asker& asker, const wire::GetWorkerRequest& request);
  void Handle(const Asker& asker, const wire::PutBlobRequest& request);
  void Handle(const Asker& asker, const wire::GetBlobRequest& request);
  void Handle(const Asker& asker, const wire::SubmitJobRequest& request);
  void Handle(const Asker& asker, const wire::WatchJobRequest& request);
  void Handle(const Asker& asker, const wire::ListJobsRequest& request);
  void Handle(const Asker& asker, const wire::ListTasksRequest& request);
  void Handle(const Asker& asker, const wire::GetLogRequest& request);
  void Handle(const Asker& asker, const wire::KillRequest& request);
  void Handle(const Asker& asker, const wire::GetSpecRequest& request);
  void Handle(const Asker& asker, const wire::ExplainRequest& request);
  void Handle(const Asker& asker, const wire::ListFailuresRequest& request);
  void Handle(const Asker& asker, const wire::GetTaskRequest& request);
  void Handle(const Asker& asker, const wire::ListReplaysRequest& request);
  void Handle(const Asker& asker, const wire::ProbePathRequest& request);
  void Handle(const Asker& asker, const wire::ListEventsRequest& request);
  void Handle(const Asker& asker, const wire::DrainRequest& request);  // client_requests_changes.cc
  void Handle(const Asker& asker, const wire::SetJobRequest& request);
  void Handle(const Asker& asker, const wire::GcRequest& request);

  wire::ClusterResponse ClusterView() const;
  std::vector<wire::JobView> JobViews(const wire::ListJobsRequest& request) const;

  // Removes pages of inputs whose job has not come.
  void RemoveStaleUploads();

  // ---- watched jobs
  // Call this at the end of each step.
  void AnswerWatches();
  // The coordinator is stopping.
  void AnswerAllWatches(const Error& error);
  size_t watch_count() const { return watches_.size(); }
  Time next_deadline() const { return watches_.next_deadline(core_.runs); }

  // ---- jobs with --tie, which are killed unless their submitter keeps watching them
  void ExtendTies(Duration min);
  void KillUntied();

 private:
  Error NoSuchJob(JobId job) const;
  const Worker* FindWorker(const Asker& asker, const std::string& name);
  const JobRun* FindWithTasks(const Asker& asker, JobId job);
  Status CheckSubmission(const wire::SubmitJobRequest& request) const;
  Status CheckLimitsOfUser(const Asker& asker, const wire::JobConfig& config) const;
  Status CheckMemory(uint64_t bytes) const;
  Result<JobId> FindWatched(const Asker& asker, const wire::WatchJobRequest& request) const;
  void AnswerWatch(const Watch& watch);
  void ShowLastLines(const TaskId& task, wire::GetLogResponse& log) const;
  void KillTask(const TaskId& task, const std::string& reason);
  Status CheckChange(const wire::SetJobRequest& request, const JobEntry& job, bool same) const;
  bool IsRepeated(const Asker& asker) const;
  void Remember(const Asker& asker);
  bool IsResumed(JobId job) const;
  uint32_t ForgetEndedJobs(bool dry_run);

  CoreContext& core_;
  MapOutputs& outputs_;
  Lifecycle& lifecycle_;
  Watches watches_;
};

}  // namespace mr::coordinator
