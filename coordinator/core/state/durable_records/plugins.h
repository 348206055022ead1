// Records of stored plugins.
#pragma once

#include <string>

#include "coordinator/core/state/durable_records/rules.h"

namespace mr::coordinator {

template <>
struct Rules<wire::PluginStored> {
  static Status Validate(const State&, const wire::PluginStored& record) {
    if (record.sha256.size() != 64) return Refuse("a stored plugin has no SHA-256");
    return {};
  }
  static void Apply(State& state, const wire::PluginStored& record) {
    state.plugins[record.sha256] = {record.size_bytes, record.owner};
  }
  static std::string Describe(const wire::PluginStored& record) {
    return StrCat("PluginStored ", record.sha256.substr(0, 8), " ", record.size_bytes, " bytes");
  }
  static void Save(const State& state, SnapshotWriter& snapshot) {
    for (const auto& [sha256, plugin] : state.plugins)
      snapshot.Add(wire::PluginStored{sha256, plugin.size_bytes, plugin.owner});
  }
};

template <>
struct Rules<wire::PluginRemoved> {
  static Status Validate(const State& state, const wire::PluginRemoved& record) {
    if (!state.plugins.contains(record.sha256)) return Refuse("a removed plugin is not stored");
    for (const auto& [id, job] : state.jobs) {
      if (job.spec.config.code.plugin_sha256 == record.sha256)
        return Refuse(StrCat("a removed plugin is still used by ", ToString(id)));
    }
    return {};
  }
  static void Apply(State& state, const wire::PluginRemoved& record) {
    state.plugins.erase(record.sha256);
  }
  static std::string Describe(const wire::PluginRemoved& record) {
    return StrCat("PluginRemoved ", record.sha256.substr(0, 8));
  }
};

}  // namespace mr::coordinator
