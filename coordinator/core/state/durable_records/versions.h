// Records of the protocol version that all members speak.
#pragma once

#include <string>

#include "coordinator/core/state/durable_records/rules.h"

namespace mr::coordinator {

template <>
struct Rules<wire::VersionRaised> {
  // kUnsupported ends this member. Other members can apply the record, so it must not be skipped.
  static Status Validate(const State& state, const wire::VersionRaised& record) {
    if (record.minor > wire::OwnMinor()) {
      return Fail(ErrorCode::kUnsupported,
                  StrCat("from here on, the log has protocol ", wire::ProtocolText(record.minor),
                         ", and this program speaks ", wire::ProtocolText(wire::OwnMinor())));
    }
    if (record.minor <= state.minor)
      return Refuse(StrCat("the protocol version falls to ", wire::ProtocolText(record.minor)));
    return {};
  }
  static void Apply(State& state, const wire::VersionRaised& record) { state.minor = record.minor; }
  static std::string Describe(const wire::VersionRaised& record) {
    return StrCat("VersionRaised to ", wire::ProtocolText(record.minor));
  }
  // First, so that an older program stops before it finds anything that it does not know.
  static void Save(const State& state, SnapshotWriter& snapshot) {
    if (state.minor > 0) snapshot.Add(wire::VersionRaised{state.minor});
  }
};

}  // namespace mr::coordinator
