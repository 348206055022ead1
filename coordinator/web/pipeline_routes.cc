#include "coordinator/web/pipeline_routes.h"

#include "common/base/strings.h"
#include "common/web/api/pipeline_answers.h"
#include "coordinator/web/job_search.h"

namespace mr::coordinator {
namespace {

// Sends the run that the URL names. Returns false if none of `jobs` belongs to that run.
bool SendRunAmong(const std::vector<wire::JobView>& jobs, const ApiCall& call) {
  const std::vector<api::RunJobs> runs = api::GroupRuns(jobs);
  const api::RunJobs* run = api::FindRun(runs, call.request.parts.at(0));
  if (run != nullptr) call.Send(api::PipelineAnswer(*run, jobs, call.now_unix_ms()));
  return run != nullptr;
}

}  // namespace

void SendPipelines(const std::shared_ptr<const ApiCall>& call) {
  // Do not filter jobs by state, because a run's state depends on all of its jobs.
  wire::ListJobsRequest filter;
  filter.user = api::TextIn(call->query, "user");
  SendJobSearch(call, filter, [call](const std::vector<wire::JobView>& jobs) {
    return api::PipelinesPage(api::GroupRuns(jobs), jobs, call->query, call->now_unix_ms());
  });
}

void SendPipeline(const std::shared_ptr<const ApiCall>& call) {
  call->Ask<wire::ListJobsResponse>(
      RequestForNewestJobs(), [call](const wire::ListJobsResponse& list) {
        if (SendRunAmong(list.jobs, *call)) return;
        // The list that pages share may be a few seconds older than a new run.
        const std::shared_ptr<const WebSnapshot> snapshot = call->sources.snapshot();
        const bool has_news =
            !snapshot->jobs.empty() &&
            (list.jobs.empty() || snapshot->jobs.front().id > list.jobs.front().id);
        if (has_news && SendRunAmong(snapshot->jobs, *call)) return;
        call->Refuse(
            {ErrorCode::kNotFound,
             StrCat("there is no run ", Printable(call->request.parts.at(0), 40),
                    " of a pipeline or chain. The coordinator may have forgotten its jobs")});
      });
}

}  // namespace mr::coordinator
