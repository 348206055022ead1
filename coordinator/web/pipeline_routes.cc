#include "coordinator/web/pipeline_routes.h"

#include "common/base/strings.h"
#include "common/web/api/pipeline_answers.h"

namespace mr::coordinator {
namespace {

// The same request as for /api/v1/jobs, so that viewers of both share the core's answer.
wire::ListJobsRequest RequestForRunJobs() {
  wire::ListJobsRequest request;
  request.limit = 1000;
  return request;
}

}  // namespace

void SendPipelines(const std::shared_ptr<const ApiCall>& call) {
  call->Ask<wire::ListJobsResponse>(
      RequestForRunJobs(), [call](const wire::ListJobsResponse& list) {
        call->Send(api::PipelinesPage(api::GroupRuns(list.jobs), list.jobs, call->query,
                                      call->now_unix_ms()));
      });
}

void SendPipeline(const std::shared_ptr<const ApiCall>& call) {
  call->Ask<wire::ListJobsResponse>(RequestForRunJobs(), [call](
                                                             const wire::ListJobsResponse& list) {
    const std::string& id = call->request.parts.at(0);
    const std::vector<api::RunJobs> runs = api::GroupRuns(list.jobs);
    if (const api::RunJobs* run = api::FindRun(runs, id))
      return call->Send(api::PipelineAnswer(*run, list.jobs, call->now_unix_ms()));
    call->Refuse({ErrorCode::kNotFound,
                  StrCat("there is no run ", Printable(id, 40),
                         " of a pipeline or chain. The coordinator may have forgotten its jobs")});
  });
}

}  // namespace mr::coordinator
