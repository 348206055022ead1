// Which requests have been carried out. Setting a value twice does no harm, unless another client
// has changed it in between.
#pragma once

#include <string>

#include "coordinator/core/state/durable_records/rules.h"

namespace mr::coordinator {

inline void RememberChange(State& state, const wire::RequestKey& request) {
  if (request.client == 0) return;
  if (state.changes.size() == State::kRememberedChanges) state.changes.erase(state.changes.begin());
  state.changes.push_back(request);
}

template <>
struct Rules<wire::ChangesRemembered> {
  static Status Validate(const State&, const wire::ChangesRemembered&) { return {}; }
  static void Apply(State& state, const wire::ChangesRemembered& record) {
    for (const wire::RequestKey& request : record.requests) RememberChange(state, request);
  }
  static std::string Describe(const wire::ChangesRemembered& record) {
    return StrCat("ChangesRemembered ", record.requests.size());
  }
  static void Save(const State& state, SnapshotWriter& snapshot) {
    if (!state.changes.empty()) snapshot.Add(wire::ChangesRemembered{state.changes});
  }
};

}  // namespace mr::coordinator
