// Checks a plugin before dlopen runs any of its code. An error is one sentence that says what is
// wrong, names both sides and tells the next step.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/abi/mr_abi.h"
#include "common/base/result.h"
#include "common/io/env.h"

namespace mr::worker {

inline constexpr uint64_t kPluginBytesMax = 256u << 20;

// The properties of this program and machine that a plugin must match.
struct HostAbi {
  uint32_t abi_major = MR_ABI_MAJOR;
  uint32_t abi_minor = MR_ABI_MINOR;
  uint32_t flags = 0;  // MR_FLAG_* of this program
  std::string glibc;   // "2.36"
  // Defined by the loaded libstdc++: GLIBCXX_… and CXXABI_…. May be empty.
  std::vector<std::string> stdlib_versions;
};
HostAbi ThisHost(Env& env);

// Returns the plugin's tag if the plugin may be loaded here. Messages call the plugin `shown_name`,
// because a cached plugin's file name is a hash. Errors: kInvalidArgument, kPermission
// (world-writable), kNotFound and kIo.
Result<mr_abi_tag> InspectPlugin(Env& env, const std::string& path, const std::string& shown_name,
                                 const HostAbi& host);

}  // namespace mr::worker
