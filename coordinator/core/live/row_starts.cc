#include "coordinator/core/live/row_starts.h"

#include "common/wire/tables.h"

namespace mr::coordinator {

RowStarts::RowStarts(const JobEntry& job) {
  if (!job.spec.config.plan.split_csv) return;
  starts_.resize(job.maps.size());
  for (uint32_t map = 0; map < starts_.size(); ++map) {
    starts_[map].confirmed = !BeginsAtCsvCut(job, map);
    if (starts_[map].confirmed || !starts_[map - 1].confirmed) continue;
    const wire::MapResult* before = job.maps[map - 1].LatestMapResult();
    if (before == nullptr) continue;
    // A wrong result is discarded before its refutation is recorded, so recorded results are right.
    wire::RowBounds bounds = before->rows;
    if (const wire::MapResult* own = job.maps[map].LatestMapResult()) bounds.next = own->rows.first;
    Confirm(map, bounds);
  }
}

// The pieces of a file belong to consecutive maps, so only a map's first piece can begin at a cut.
bool BeginsAtCsvCut(const JobEntry& job, uint32_t map) {
  const wire::JobConfig& config = job.spec.config;
  if (!config.plan.split_csv) return false;
  const auto pieces = job.plan.PiecesOf(map);
  if (pieces.empty() || pieces.front().begin == 0) return false;
  if (!wire::ReadsTables(config.reading))
    return FormatRow(config.reading.input_format).guesses_cuts();
  return wire::IsCsvTable(config.reading, job.plan.inputs()[pieces.front().input].path);
}

bool EndsAtCsvCut(const JobEntry& job, uint32_t map) {
  return map + 1 < job.plan.size() && BeginsAtCsvCut(job, map + 1);
}

}  // namespace mr::coordinator
