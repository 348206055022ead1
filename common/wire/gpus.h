// GPUs as a resource: what a task needs, and what a worker has left. Amounts are in thousandths of
// a device ("milli").
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/wire/fields.h"
#include "common/wire/job_spec.h"

namespace mr::wire {

inline constexpr uint32_t kMilliPerGpu = 1000;
inline constexpr uint32_t kMaxGpus = 256;  // per worker, and therefore per task
inline constexpr uint32_t kMaxGpuMilli = kMaxGpus * kMilliPerGpu;

// A share of one device, or several whole devices.
struct GpuNeed {
  uint32_t devices = 0;
  uint32_t milli = 0;  // of each device

  uint32_t total_milli() const { return devices * milli; }
  // `free_milli` has one entry for each device of a worker.
  bool FitsInto(const std::vector<uint32_t>& free_milli) const {
    return std::ranges::count_if(free_milli, [this](uint32_t free) { return free >= milli; }) >=
           devices;
  }
};

// Reduces get GPUs like maps, because a job's setup runs in both. The finish task has no user code.
inline GpuNeed GpuNeedOf(Phase phase, const JobLimits& limits) {
  const uint32_t milli = phase == Phase::kFinish ? 0 : limits.gpu_milli;
  return {(milli + kMilliPerGpu - 1) / kMilliPerGpu, std::min(milli, kMilliPerGpu)};
}

// What a worker can give to its next task. Only the worker knows this, because a process keeps its
// devices until it has exited, whatever has become of its attempt.
struct GpuRoom {
  std::vector<uint32_t> free_milli;  // of each device; the shares of idle processes count as free
  // Jobs with an idle process whose turn on its GPUs has not expired. The scheduler prefers them.
  std::vector<JobId> loaded;
  uint32_t busy_slots = 0;  // occupied by attempts with GPUs
  MR_FIELDS(GpuRoom, free_milli, loaded, busy_slots)
};

inline double AsGpus(uint64_t milli) { return static_cast<double>(milli) / kMilliPerGpu; }

std::string CountedGpus(uint32_t milli);  // "1 GPU", "0.25 GPUs"

}  // namespace mr::wire
