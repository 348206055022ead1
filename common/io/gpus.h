// The NVIDIA devices that this process may use, by their names in CUDA_VISIBLE_DEVICES: indices,
// "GPU-…" or "MIG-…". No device is opened, because that can take seconds.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace mr {

inline constexpr char kVisibleGpusVariable[] = "CUDA_VISIBLE_DEVICES";

// Returns the devices in CUDA_VISIBLE_DEVICES, even on a host without a driver. If the variable is
// unset, returns no device in a Slurm job, and elsewhere the accessible devices in `dev`.
std::vector<std::string> UsableGpus(const std::string& dev = "/dev");

// Parses a list such as "0,2". Errors: kInvalidArgument for a name that is malformed, repeated,
// beyond the devices of this host, or missing from CUDA_VISIBLE_DEVICES.
Result<std::vector<std::string>> ParseGpuList(std::string_view list,
                                              const std::string& dev = "/dev");

}  // namespace mr
