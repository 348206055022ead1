#include "common/web/api/worker_activity.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/json/views.h"
#include "common/web/api/answers.h"
#include "common/wire/resource_figures.h"

namespace mr::api {
namespace {

// Stores one array for each metric, so that the names are not repeated in every sample.
Json HistoryColumns(std::span<const wire::ResourceSample> samples) {
  Json::object_t columns;
  Json& times = columns.emplace_back("at", Json::array()).second;
  for (const wire::ResourceSample& sample : samples) times.push_back(JsonTime(sample.unix_ms));
  for (const wire::ResourceFigure& figure : wire::kResourceFigures) {
    Json& column = columns.emplace_back(figure.name, Json::array()).second;
    for (const wire::ResourceSample& sample : samples) {
      const std::optional<uint64_t>& number = sample.*figure.value;
      column.push_back(number ? Json(*number) : Json());
    }
  }
  return columns;
}

}  // namespace

Result<Json> WorkerActivity(const wire::GetWorkerResponse& details, const Query& query,
                            int64_t now_unix_ms) {
  MR_ASSIGN_OR_RETURN(const int64_t since, TimeIn(query, "since", 0));
  Json running = Json::array();
  uint64_t queued = 0;
  for (const wire::WorkerAttempt& each : details.attempts) {
    if (each.queued) {
      ++queued;
      continue;
    }
    const TaskId& task = each.attempt.id.task;
    running.push_back({{"job", ToString(task.job)},
                       {"job_name", each.job_name},
                       {"user", each.user},
                       {"phase", PhaseName(task.phase)},
                       {"attempt", ToJson(each.attempt)}});
  }
  const auto first =
      std::ranges::upper_bound(details.history, since, {}, &wire::ResourceSample::unix_ms);
  return Json{{"now", JsonTime(now_unix_ms)},
              {"worker", WorkerAnswer(details.worker, now_unix_ms)},
              {"running", std::move(running)},
              {"queued", queued},
              {"history", HistoryColumns({first, details.history.end()})}};
}

}  // namespace mr::api
