#include "coordinator/core/components/map_comparisons.h"

#include <utility>

namespace mr::coordinator {

bool MapComparisons::Begin(wire::MapComparison question, MapDifference difference, Time now) {
  if (OpenFor(question.now.worker.worker).size() >= kMaxPerWorker) return false;
  const AttemptId newer = question.now.attempt;
  open_.try_emplace(newer, Open{std::move(question), std::move(difference), now + kPatience});
  return true;
}

std::vector<wire::MapComparison> MapComparisons::OpenFor(WorkerId worker) const {
  std::vector<wire::MapComparison> questions;
  for (const auto& [newer, open] : open_) {
    if (open.question.now.worker.worker == worker) questions.push_back(open.question);
  }
  return questions;
}

std::optional<MapDifference> MapComparisons::End(WorkerId worker, const AttemptId& now) {
  const auto found = open_.find(now);
  if (found == open_.end() || found->second.question.now.worker.worker != worker)
    return std::nullopt;
  MapDifference difference = std::move(found->second.difference);
  open_.erase(found);
  return difference;
}

template <class Condition>
std::vector<MapComparisons::Asked> MapComparisons::Select(Condition condition) const {
  std::vector<Asked> selected;
  for (const auto& [newer, open] : open_) {
    if (condition(open)) selected.push_back({open.question.now.worker.worker, newer});
  }
  return selected;
}

std::vector<MapComparisons::Asked> MapComparisons::OfJob(JobId job) const {
  return Select([job](const Open& open) { return open.difference.now.task.job == job; });
}

std::vector<MapComparisons::Asked> MapComparisons::Overdue(const WorkerTable& workers,
                                                           Time now) const {
  return Select([&](const Open& open) {
    const Worker& worker = workers.At(open.question.now.worker.worker);
    return open.until <= now || !worker.alive || worker.draining;
  });
}

}  // namespace mr::coordinator
