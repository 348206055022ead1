// The two plugins of the simulation. Nothing loads them, so any bytes do.
#pragma once

#include <string>

#include "common/base/hash.h"

namespace mr::sim {

struct Plugin {
  std::string bytes;
  std::string sha256 = Sha256Hex(bytes);
};

// Jobs are submitted with the first. Tasks that fail with it succeed with the second.
inline const Plugin kFaultyPlugin{std::string(300, 'f')};
inline const Plugin kMendedPlugin{std::string(100, 'm')};

}  // namespace mr::sim
