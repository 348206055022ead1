// Searches the coordinator's jobs, which may be more than one request to the core returns.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "coordinator/web/api_call.h"

namespace mr::coordinator {

// The request for the newest jobs. All pages use the same one, so that they share its answer.
wire::ListJobsRequest RequestForNewestJobs();

// Sends the page that `make_page` builds from the newest jobs. If that list hits its limit, it is
// requested again with `filter`. The field `partial` says whether the final list hit the limit.
void SendJobSearch(const std::shared_ptr<const ApiCall>& call, wire::ListJobsRequest filter,
                   const std::function<Result<Json>(const std::vector<wire::JobView>&)>& make_page);

}  // namespace mr::coordinator
