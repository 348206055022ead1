// Shows that a step before a job's submission is still at work, and how far it has got.
#pragma once

#include <cstdint>
#include <string>
#include <thread>

#include "common/base/clock.h"
#include "common/base/mutex.h"
#include "submit/views/console.h"

namespace mr::submit {

struct PlanningPace {
  // On a terminal, a line appears after this time, and is redrawn as often.
  Duration frame = std::chrono::milliseconds(500);
  Duration note = std::chrono::seconds(10);  // elsewhere, a note is printed this often
};

// Shows nothing if the work finishes quickly. Thread-safe.
class PlanningProgress {
 public:
  // `what`: "checking the inputs".
  PlanningProgress(const Console& console, std::string what, PlanningPace pace = {});
  ~PlanningProgress();  // removes its line
  PlanningProgress(const PlanningProgress&) = delete;
  PlanningProgress& operator=(const PlanningProgress&) = delete;

  void SetFiles(uint64_t done, uint64_t total);  // a total of 0 is unknown
  void SetShare(double done);

 private:
  void Run(Duration period);

  const Console& console_;
  const std::string what_;
  const bool draws_;
  Mutex mutex_;
  CondVar ending_;
  bool is_over_ MR_GUARDED_BY(mutex_) = false;
  uint64_t files_ MR_GUARDED_BY(mutex_) = 0;
  uint64_t total_files_ MR_GUARDED_BY(mutex_) = 0;
  int percent_ MR_GUARDED_BY(mutex_) = -1;
  std::jthread thread_;  // declared last, because it uses the other members
};

}  // namespace mr::submit
