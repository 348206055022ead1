// Logs the stacks of all running tasks, on SIGUSR1.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "worker/agent/shell/agent_loop.h"
#include "worker/agent/shell/tasks.h"
#include "worker/agent/spawn/spawner.h"

namespace mr::worker {

class Stacks {
 public:
  // `program`: mrtask, which resolves function names. All arguments must outlive this object.
  Stacks(const AgentLoop& loop, const Tasks& tasks, Spawner& spawner, const std::string& program)
      : clock_(loop.clock),
        chores_(loop.chores),
        tasks_(tasks),
        spawner_(spawner),
        program_(program) {}

  // Signals each task to record its stack in its black box.
  void Ask();
  // Logs the stacks that have arrived. Call it in each round of the loop while pending.
  void Read(Time now);
  bool pending() const { return !asked_.empty(); }

 private:
  struct Asked {
    uint32_t taken_before = 0;
    Time give_up_at{};
  };
  void Log(const Tasks::Task& task);

  const Clock& clock_;
  Chores& chores_;
  const Tasks& tasks_;
  Spawner& spawner_;
  const std::string& program_;
  std::map<uint64_t, Asked> asked_;  // by the task's number
};

}  // namespace mr::worker
