// The answers of /api/v1/pipelines. docs/api.yaml describes them. Pure.
#pragma once

#include <cstdint>
#include <span>

#include "common/base/result.h"
#include "common/json/json.h"
#include "common/web/api/pipeline_runs.h"
#include "common/web/api/query.h"

namespace mr::api {

// In both functions, `jobs` is the list that was passed to GroupRuns().

// Errors: kInvalidArgument for a wrong parameter.
Result<Json> PipelinesPage(std::span<const RunJobs> runs, std::span<const wire::JobView> jobs,
                           const Query& query, int64_t now_unix_ms);
// One run, with its stages and their jobs.
Json PipelineAnswer(const RunJobs& run, std::span<const wire::JobView> jobs, int64_t now_unix_ms);

}  // namespace mr::api
