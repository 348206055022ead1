// What has happened to one job or to the cluster, for `mrsubmit events`. Volatile: after a restart
// of the coordinator, a log begins with the events that the durable state still shows. Pure; one
// thread.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "common/wire/job_event.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

class EventLog {
 public:
  static constexpr size_t kMaxEvents = 10'000;

  // Keeps about `max` events. The oldest starts and ends of attempts are dropped first, failures
  // never.
  explicit EventLog(size_t max = kMaxEvents) : max_(max), clean_at_(max + max / 4) {}

  // `event.seq` must not be lower than that of the previous event.
  void Add(wire::JobEvent event);
  // The first `limit` events after `seq`.
  std::vector<wire::JobEvent> After(const wire::EventNumber& seq, size_t limit = kMaxEvents) const;

 private:
  // Drops the oldest events for which `may_go` is true, at most `excess`. Returns how many remain
  // to be dropped.
  size_t Drop(size_t excess, bool (*may_go)(const wire::JobEvent&));

  size_t max_;
  size_t clean_at_;  // well above the present size, so that cleanups are rare
  std::vector<wire::JobEvent> events_;
};

// The event that a record stands for, without its number and time; none if it stands for none.
// `state`: after the record was applied.
std::optional<wire::JobEvent> EventOf(const State& state, const wire::Record& record);
// Whether an event of a job is also one of the cluster.
bool ConcernsCluster(wire::EventKind kind);

// The past events of a job or of the cluster that the durable state still shows, oldest first.
std::vector<wire::JobEvent> RecordedEvents(const JobEntry& job);
std::vector<wire::JobEvent> RecordedEvents(const State& state);

}  // namespace mr::coordinator
