// The handlers of /api/v1/pipelines. routes.cc lists them.
#pragma once

#include <memory>

#include "coordinator/web/api_call.h"

namespace mr::coordinator {

void SendPipelines(const std::shared_ptr<const ApiCall>& call);
void SendPipeline(const std::shared_ptr<const ApiCall>& call);

}  // namespace mr::coordinator
