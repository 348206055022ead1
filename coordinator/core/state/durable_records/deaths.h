// Records of dead workers.
#pragma once

#include <algorithm>
#include <string>

#include "coordinator/core/state/durable_records/rules.h"

namespace mr::coordinator {

// Forgets the tasks for which `over` is true. Deaths count only against open tasks, and the list
// always starts with a death that concerns one.
template <class Condition>
void ForgetDeaths(State& state, const Condition& over) {
  for (WorkerDeath& death : state.deaths) std::erase_if(death.tasks, over);
  const auto first = std::find_if(state.deaths.begin(), state.deaths.end(),
                                  [](const WorkerDeath& death) { return !death.tasks.empty(); });
  state.deaths.erase(state.deaths.begin(), first);
}
inline void ForgetDeathsOf(State& state, const TaskId& task) {
  ForgetDeaths(state, [&](const TaskId& id) { return id == task; });
}
inline void ForgetDeathsOf(State& state, JobId job) {
  ForgetDeaths(state, [&](const TaskId& id) { return id.job == job; });
}

template <>
struct Rules<wire::WorkerDied> {
  static constexpr size_t kMaxDeaths = 1000;  // remembered; the oldest are dropped first

  static Status Validate(const State& state, const wire::WorkerDied& record) {
    if (record.tasks.empty() && state.deaths.empty())
      return Refuse("a recorded worker death concerns no task");
    for (const TaskId& task : record.tasks)
      MR_RETURN_IF_ERROR(OpenTask(state, {task, 0, 0}).map([](const auto&) {}));
    return {};
  }
  static void Apply(State& state, const wire::WorkerDied& record) {
    if (state.deaths.size() == kMaxDeaths) state.deaths.erase(state.deaths.begin());
    state.deaths.push_back({record.worker, record.process, record.tasks, record.alone});
    ForgetDeaths(state, [](const TaskId&) { return false; });
  }
  static std::string Describe(const wire::WorkerDied& record) {
    std::string text = StrCat("WorkerDied ", record.worker, record.tasks.empty() ? "" : " with");
    for (const TaskId& task : record.tasks) text += StrCat(" ", ToString(task));
    return text + (record.alone ? " alone" : "");
  }
  static void Save(const State& state, SnapshotWriter& snapshot) {
    for (const WorkerDeath& death : state.deaths)
      snapshot.Add(wire::WorkerDied{death.worker, death.process, death.tasks, death.alone});
  }
};

template <>
struct Rules<wire::WorkerReturned> {
  static Status Validate(const State& state, const wire::WorkerReturned& record) {
    if (!state.IsDead(record.worker, record.process))
      return Refuse("a returning worker was not counted as dead");
    return {};
  }
  static void Apply(State& state, const wire::WorkerReturned& record) {
    std::erase_if(state.deaths, [&](const WorkerDeath& death) {
      return death.worker == record.worker && death.process == record.process;
    });
    ForgetDeaths(state, [](const TaskId&) { return false; });
  }
  static std::string Describe(const wire::WorkerReturned& record) {
    return StrCat("WorkerReturned ", record.worker);
  }
};

}  // namespace mr::coordinator
