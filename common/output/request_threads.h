// Chooses how many threads to use to hide the latency of one small request per file.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>

#include "common/base/location.h"
#include "common/io/env.h"
#include "common/store/object_store.h"

namespace mr {

// A step that the whole job waits for may use the connections of several tasks. A new connection
// costs a few round trips, so each must have several files to work on.
inline size_t RequestThreads(const ObjectStore& store, size_t files) {
  constexpr size_t kTasksMax = 16, kFilesPerConnection = 8;
  const size_t connections = store.connections();
  if (connections <= 1) return 1;
  return std::clamp(files / kFilesPerConnection, connections, kTasksMax * connections);
}

// `path`: one of the files.
inline size_t RequestThreads(Env& env, const std::string& path, size_t files) {
  if (const StoreCapabilities& limits = CapabilitiesOf(path); !limits.has_objects)
    return std::clamp<size_t>(files / limits.files_per_thread, 1, limits.threads_max);
  const ObjectStore* const store = env.StoreOf(path).value_or(nullptr);
  return store == nullptr ? 1 : RequestThreads(*store, files);
}

}  // namespace mr
