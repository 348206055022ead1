// Held requests of clients that watch a job. Each is answered when the job has changed or when the
// client's time is up. Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <vector>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "coordinator/core/live/job_run.h"
#include "coordinator/core/state/events.h"

namespace mr::coordinator {

struct Watch {
  Asker asker;
  JobId job;
  uint64_t since_version = 0;  // the version of the job that the client knows
  Time arrived;
  Time until;
  bool details = false;
};

class Watches {
 public:
  // News is due immediately, mere progress 100 ms after the request, and an answer without news
  // when the client's time is up. `run`: null if the job has been forgotten.
  static bool IsDue(const Watch& watch, const JobRun* run, Time now);

  // False: the limit of held requests is reached.
  bool Hold(Watch watch);
  // Removes the requests that are due, and returns them in the order of arrival.
  std::vector<Watch> TakeDue(const JobRuns& runs, Time now);
  std::vector<Watch> TakeAll();

  size_t size() const { return held_.size(); }
  // When the next request is due if no job changes. Call this after TakeDue.
  Time next_deadline(const JobRuns& runs) const;

 private:
  std::list<Watch> held_;
};

}  // namespace mr::coordinator
