// Tracks the pending orders to copy map outputs. Decides which outputs share a file, how many files
// a worker writes at a time, and when it retries. Volatile. Pure; one thread.
//
// Orders belong to a session. A file whose order has ended with its session is never recorded, and
// the finish task removes it with the others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "common/wire/map_copies.h"

namespace mr::coordinator {

// Whether a program, or a group of coordinators, of protocol 1.`minor` knows of copies.
constexpr bool KnowsCopies(uint32_t minor) { return minor >= 2; }
// Whether a worker knows of orders to restore and evict them.
constexpr bool KnowsCopyKinds(uint32_t minor) { return minor >= 3; }

inline constexpr size_t kMaxCopyErrorBytes = 300;

class CopyOrders {
 public:
  static constexpr size_t kMaxOpen = 4;     // for each worker
  static constexpr size_t kMaxMaps = 1024;  // in one file

  struct Output {
    AttemptId map;
    uint64_t bytes = 0;
    double took_ms = 0;  // to compute it
  };

  void BeginSession(WorkerId worker, uint32_t minor);
  void EndSession(WorkerId worker);
  void Forget(JobId job);
  // Whether any live worker is too old to read copies.
  bool has_old_workers() const { return !old_workers_.empty(); }

  // Whether the worker has room for an order, and is not backing off after a failure for this job.
  bool MayOrder(WorkerId worker, JobId job, bool is_stopping, Time now) const;
  // Groups the outputs that have no order yet into new orders, highest compute time per byte first.
  // Unless the worker is leaving, it gets a second order for a job only if that order is full.
  std::vector<std::vector<AttemptId>> Plan(WorkerId worker, std::vector<Output> outputs,
                                           bool is_leaving);
  // A name that no coordinator has used before.
  std::string NewName(uint64_t epoch);
  // Gives the order a new name.
  void Open(WorkerId worker, uint64_t epoch, wire::CopyOrder order);
  // The maps of the order that this outcome answers; nothing if there is no such order.
  std::optional<std::vector<AttemptId>> Close(WorkerId worker, const wire::CopyOutcome& outcome,
                                              Time now);

  std::vector<wire::CopyOrder> OpenFor(WorkerId worker) const;
  bool IsOpen(JobId job) const;
  uint32_t FailuresInARow(WorkerId worker, JobId job) const;
  // Why the worker's last copy for the job has failed; empty if it has not.
  std::string LastError(WorkerId worker, JobId job) const;

 private:
  // How a worker's copies of one job have fared. Jobs may use different stores.
  struct History {
    uint64_t saved_bytes = 0;  // since the last failure
    size_t most_maps = kMaxMaps;
    uint32_t failures = 0;  // in a row
    Time failed_at{};
    std::string error = {};
    uint64_t MaxCopyFileBytes() const;
  };
  struct WorkerCopyOrders {
    std::vector<wire::CopyOrder> open;  // oldest first
    std::map<JobId, History> jobs;
  };

  const History& HistoryOf(WorkerId worker, JobId job) const;

  std::map<WorkerId, WorkerCopyOrders> workers_;
  std::set<WorkerId> old_workers_;
  uint64_t ordered_ = 0;
};

}  // namespace mr::coordinator
