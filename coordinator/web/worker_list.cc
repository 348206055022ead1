#include "coordinator/web/worker_list.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/strings.h"
#include "common/web/api/answers.h"

namespace mr::coordinator {
namespace {

// Worst first, which is the order of sort=state.
constexpr std::string_view kWorkerStates[] = {"lost", "quarantined", "draining", "drained",
                                              "alive"};
constexpr std::string_view kWorkerSorts[] = {
    "name",      "-name",      "state",  "-state",  "busy",         "-busy",
    "cpu",       "-cpu",       "memory", "-memory", "scratch_free", "-scratch_free",
    "completed", "-completed", "failed", "-failed"};
constexpr uint64_t kMostWorkers = 10'000;

bool Mentions(const wire::WorkerView& worker, const std::string& text) {
  const auto has = [&text](const std::string& field) {
    return field.find(text) != std::string::npos;
  };
  return has(worker.name) || has(worker.host) ||
         std::ranges::any_of(worker.labels, [&has](const auto& label) {
           return has(StrCat(label.first, "=", label.second));
         });
}

// None if the worker does not report the figure. All workers are equal for "name".
std::optional<uint64_t> FigureOf(const wire::WorkerView& worker, std::string_view figure) {
  if (figure == "state") {
    const auto rank = std::ranges::find(kWorkerStates, StateName(worker)) - kWorkerStates;
    return 2 * rank + (worker.note.empty() ? 1 : 0);  // a note often names a problem
  }
  if (figure == "busy") return worker.busy;
  if (figure == "completed") return worker.tasks_completed;
  if (figure == "failed") return worker.tasks_failed;
  if (figure == "scratch_free")
    return worker.alive ? std::optional(worker.scratch_free_bytes) : std::nullopt;
  if (figure == "cpu") return worker.resources ? worker.resources->cpu_millicores : std::nullopt;
  if (figure == "memory") return worker.resources ? worker.resources->memory_bytes : std::nullopt;
  return 0;
}

struct RankedWorker {
  const wire::WorkerView* worker;
  std::optional<uint64_t> figure = {};
};

// Unknown figures come last in either direction. Names compare as people expect: w2 before w10.
void SortWorkers(std::vector<RankedWorker>& workers, std::string_view sort) {
  const bool descends = sort.starts_with('-');
  const std::string_view figure = sort.substr(descends ? 1 : 0);
  for (RankedWorker& each : workers) each.figure = FigureOf(*each.worker, figure);
  const bool names_descend = sort == "-name";
  std::ranges::sort(workers, [&](const RankedWorker& a, const RankedWorker& b) {
    if (a.figure.has_value() != b.figure.has_value()) return a.figure.has_value();
    if (a.figure != b.figure) return descends ? a.figure > b.figure : a.figure < b.figure;
    const int order = ::strverscmp(a.worker->name.c_str(), b.worker->name.c_str());
    return names_descend ? order > 0 : order < 0;
  });
}

}  // namespace

Result<Json> WorkersPage(const wire::ClusterResponse& cluster, const api::Query& query) {
  MR_ASSIGN_OR_RETURN(const std::string state, api::WordIn(query, "state", kWorkerStates));
  MR_ASSIGN_OR_RETURN(const std::string sort, api::WordIn(query, "sort", kWorkerSorts));
  MR_ASSIGN_OR_RETURN(const size_t offset, api::NumberIn(query, "offset", 0, 0, kMostWorkers));
  MR_ASSIGN_OR_RETURN(const size_t limit,
                      api::NumberIn(query, "limit", kMostWorkers, 1, kMostWorkers));
  const std::string text = api::TextIn(query, "text");
  std::vector<RankedWorker> found;
  for (const wire::WorkerView& worker : cluster.workers) {
    if ((state.empty() || StateName(worker) == state) && Mentions(worker, text))
      found.push_back({&worker});
  }
  if (!sort.empty()) SortWorkers(found, sort);
  wire::ClusterResponse page;
  page.now_unix_ms = cluster.now_unix_ms;
  for (size_t i = offset; i < std::min(found.size(), offset + limit); ++i)
    page.workers.push_back(*found[i].worker);
  Json answer = api::WorkersAnswer(page);
  answer["total"] = cluster.workers.size();
  answer["matching"] = found.size();
  return answer;
}

}  // namespace mr::coordinator
