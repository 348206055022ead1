// Records of workers' names.
#pragma once

#include <string>

#include "coordinator/core/state/durable_records/changes.h"
#include "coordinator/core/state/durable_records/rules.h"

namespace mr::coordinator {

template <>
struct Rules<wire::WorkerChanged> {
  static Status Validate(const State&, const wire::WorkerChanged& record) {
    if (record.worker.empty()) return Refuse("a changed worker has no name");
    return {};
  }
  // A name without a key that is not drained is like a new one.
  static void Apply(State& state, const wire::WorkerChanged& record) {
    RememberChange(state, record.request);
    if (record.key.empty() && !record.drained) {
      state.workers.erase(record.worker);
      return;
    }
    state.workers[record.worker] = {record.key, record.drained, record.reason, record.by,
                                    record.unix_ms};
  }
  static std::string Describe(const wire::WorkerChanged& record) {
    return StrCat("WorkerChanged ", record.worker, record.drained ? " drained" : "",
                  record.by.empty() ? "" : " by ", record.by, record.key.empty() ? "" : " of key ",
                  record.key);
  }
  static void Save(const State& state, SnapshotWriter& snapshot) {
    for (const auto& [name, worker] : state.workers)
      snapshot.Add(wire::WorkerChanged{name, worker.key, worker.drained, worker.reason, worker.by,
                                       worker.unix_ms});
  }
};

}  // namespace mr::coordinator
