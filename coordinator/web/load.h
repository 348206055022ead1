// How busy the cluster is, now and in the last minutes. Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "common/wire/views.h"

namespace mr::coordinator {

class CoordinatorCore;

// A user who has active jobs.
struct UserLoad {
  std::string name;
  uint32_t jobs = 0;
  uint32_t slots = 0;          // that the user's tasks occupy
  uint64_t tasks_waiting = 0;  // ready to run, but without a slot
  uint32_t weight = 0;         // for fair sharing; 0 if jobs run in order of submission
  uint32_t max_slots = 0;      // 0 = no limit
};
// The result is sorted by name.
std::vector<UserLoad> UserLoadsOf(const CoordinatorCore& core);

// Sums over the live workers. CPU and memory are those of their hosts, each counted once, and have
// a total of 0 if no worker reports them.
struct LoadLevels {
  uint64_t slots_busy = 0;
  uint64_t slots_total = 0;
  uint64_t tasks_waiting = 0;
  uint64_t cpu_millicores = 0;
  uint64_t cpu_total_millicores = 0;
  uint64_t memory_bytes = 0;
  uint64_t memory_total_bytes = 0;
};
LoadLevels LevelsOf(const std::vector<wire::WorkerView>& workers,
                    const std::vector<UserLoad>& users);

// The averages over one interval.
struct LoadSample {
  int64_t unix_ms = 0;  // its end
  double slots_busy = 0;
  double slots_total = 0;
  double tasks_waiting = 0;
  double cpu_millicores = 0;
  double cpu_total_millicores = 0;
  double memory_bytes = 0;
  double memory_total_bytes = 0;
  double input_bps = 0;
  double shuffle_bps = 0;
  double tasks_per_s = 0;  // completed
};

class LoadHistory {
 public:
  static constexpr Duration kInterval = std::chrono::seconds(5);
  static constexpr size_t kSamples = 120;  // ten minutes
  static constexpr Duration kStalledAfter = std::chrono::minutes(2);

  // Call this at least every two seconds. `jobs` must include all active jobs. Their progress
  // before the first call does not count.
  void Add(Now now, const LoadLevels& levels, const std::vector<wire::JobView>& jobs);

  // Oldest first.
  const std::vector<LoadSample>& samples() const { return samples_; }
  // What all jobs have read since the first call. It never shrinks.
  uint64_t input_bytes() const { return input_bytes_; }
  // The active jobs that have made no progress for kStalledAfter although they had or could have
  // had a slot, and for how long.
  std::map<JobId, Duration> Stalled() const;

 private:
  struct Progress {
    uint64_t input_bytes = 0;
    uint64_t shuffle_bytes = 0;
    uint64_t reduced_bytes = 0;
    uint64_t tasks = 0;
    wire::JobState state = wire::JobState::kQueued;
    bool operator==(const Progress& other) const = default;
  };
  struct FollowedJob {
    Progress progress;
    Time since;  // when the job last made progress or had to wait for other jobs
  };
  void Follow(Time now, const LoadLevels& levels, const std::vector<wire::JobView>& jobs);

  bool has_begun_ = false;
  Time last_;
  Time interval_began_;
  LoadSample sums_;  // of the present interval: levels times seconds, and amounts instead of rates
  std::vector<LoadSample> samples_;
  std::map<JobId, FollowedJob> jobs_;
  uint64_t input_bytes_ = 0;
};

}  // namespace mr::coordinator
