// Virtual time and the queue of scheduled events, which drives the whole simulation. Events
// due at the same instant run in the order in which they were scheduled, so that a seed
// always gives the same run.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/clock.h"
#include "common/base/random.h"

namespace mr::sim {

// One run of a process, from its start to its crash or exit. After that, its scheduled events are
// dropped. Events that come due while it is paused (SIGSTOP) run in one burst when it resumes.
struct Life {
  bool over = false;
  bool paused = false;
  std::deque<std::function<void()>> backlog;
};
using LifePtr = std::shared_ptr<Life>;

class World {
 public:
  World(uint64_t seed, bool trace) : random_(seed), trace_(trace) {}

  Duration elapsed() const { return elapsed_; }
  Now now() const {
    return {Time(std::chrono::hours(1)) + elapsed_,
            1'700'000'000'000 +
                std::chrono::duration_cast<std::chrono::milliseconds>(elapsed_).count()};
  }
  Random& random() { return random_; }
  uint64_t events() const { return events_; }
  // Hash of everything that happened, in order. Two runs of the same seed must have the same hash.
  uint64_t trace_hash() const { return trace_hash_; }

  // `life` is null for events outside any process, such as messages in transit and faults.
  void After(Duration delay, const LifePtr& life, std::function<void()> what);
  // Runs the next event. Returns false if there is none.
  bool Step();
  void Resume(const LifePtr& life);
  // Freezes the first life, that of `who`, and the others with it. No effect if it has ended or is
  // already frozen.
  void Pause(const std::vector<LifePtr>& lives, const std::string& who, Duration pause);

  // Adds a line to the trace and to trace_hash.
  void Note(const std::string& line);
  bool tracing() const { return trace_; }

  // Reports a broken rule. Only the first 20 are kept.
  void Blame(const std::string& problem);
  const std::vector<std::string>& problems() const { return problems_; }

  Duration Uniform(Duration from, Duration to) {
    return from + Duration(static_cast<int64_t>(
                      random_.Below(static_cast<uint64_t>((to - from).count()) + 1)));
  }

 private:
  struct Due {
    Duration at;
    uint64_t number;
    LifePtr life;
    std::function<void()> what;
    bool operator<(const Due& other) const {  // the earliest on top
      return at != other.at ? at > other.at : number > other.number;
    }
  };

  Random random_;
  bool trace_;
  Duration elapsed_{};
  uint64_t scheduled_ = 0;
  uint64_t events_ = 0;
  uint64_t trace_hash_ = 0;
  std::vector<Due> due_;  // a heap; a priority_queue would copy each event with its message
  std::vector<std::string> problems_;
};

}  // namespace mr::sim
