// Open questions to workers: which is the first record in which two outputs of a map differ? The
// worker that holds the newer output compares it with the other one, and keeps it until then.
// Pure; one thread.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "common/wire/map_difference.h"
#include "coordinator/core/live/worker_table.h"
#include "coordinator/core/state/audit.h"

namespace mr::coordinator {

class MapComparisons {
 public:
  // Users wait for the warning until then.
  static constexpr Duration kPatience = std::chrono::seconds(30);
  // Each worker compares one pair after the other.
  static constexpr size_t kMaxPerWorker = 4;

  // Asks the worker that holds `question.now`. Returns false if it has enough to compare.
  bool Begin(wire::MapComparison question, MapDifference difference, Time now);
  // The questions to a worker, to be repeated until it has answered.
  std::vector<wire::MapComparison> OpenFor(WorkerId worker) const;
  // `now`: the newer output. It must not be dropped meanwhile.
  bool Contains(const AttemptId& now) const { return open_.contains(now); }
  // Ends the comparison, if this worker was asked for it.
  std::optional<MapDifference> End(WorkerId worker, const AttemptId& now);

  struct Asked {
    WorkerId worker;
    AttemptId now;
    friend bool operator==(const Asked&, const Asked&) = default;
  };
  std::vector<Asked> OfJob(JobId job) const;
  // Those that took too long, or whose worker is lost or stopping.
  std::vector<Asked> Overdue(const WorkerTable& workers, Time now) const;

 private:
  struct Open {
    wire::MapComparison question;
    MapDifference difference;
    Time until;
  };
  template <class Condition>
  std::vector<Asked> Select(Condition condition) const;

  std::map<AttemptId, Open> open_;  // by the newer output
};

}  // namespace mr::coordinator
