// The resource usage of workers, and a breakdown of where attempts spend their time.
#pragma once

#include <cstdint>
#include <optional>

#include "common/wire/fields.h"

namespace mr::wire {

// One measurement by a worker. Rates are means since its previous one. An absent figure could not
// be measured. Figures named host_… are the same for all workers on a host: count them once.
struct ResourceSample {
  int64_t unix_ms = 0;  // in views: by the coordinator's clock
  // Of the worker and its tasks. 1000 millicores are one busy core.
  std::optional<uint64_t> cpu_millicores = {};
  std::optional<uint64_t> cpu_limit_millicores = {};  // by CPU affinity and cgroup
  std::optional<uint64_t> memory_bytes = {};          // resident
  std::optional<uint64_t> memory_limit_bytes = {};    // of its cgroup, or else of the host
  // Of the file systems that hold its scratch directories.
  std::optional<uint64_t> scratch_used_bytes = {};
  std::optional<uint64_t> scratch_total_bytes = {};
  std::optional<uint64_t> host_cpu_millicores = {};
  std::optional<uint64_t> host_cpu_total_millicores = {};
  std::optional<uint64_t> host_memory_bytes = {};  // not available to new programs
  std::optional<uint64_t> host_memory_total_bytes = {};
  std::optional<uint64_t> host_disk_read_bytes_per_s = {};
  std::optional<uint64_t> host_disk_write_bytes_per_s = {};
  std::optional<uint64_t> host_disk_busy_permille = {};           // of the busiest disk
  std::optional<uint64_t> host_network_receive_bytes_per_s = {};  // both without loopback
  std::optional<uint64_t> host_network_send_bytes_per_s = {};
  MR_FIELDS(ResourceSample, unix_ms, cpu_millicores, cpu_limit_millicores, memory_bytes,
            memory_limit_bytes, scratch_used_bytes, scratch_total_bytes, host_cpu_millicores,
            host_cpu_total_millicores, host_memory_bytes, host_memory_total_bytes,
            host_disk_read_bytes_per_s, host_disk_write_bytes_per_s, host_disk_busy_permille,
            host_network_receive_bytes_per_s, host_network_send_bytes_per_s)
};

// How attempts have spent their time, in microseconds. The parts add up to their durations.
struct TimeUse {
  uint64_t attempts = 0;     // that were measured; 0 = nothing is known
  uint64_t cpu_us = 0;       // computing
  uint64_t cpu_wait_us = 0;  // ready to compute, but without a free core
  uint64_t disk_us = 0;      // blocked on files
  uint64_t network_us = 0;   // blocked on other workers' map outputs, or on a store
  uint64_t tasks_us = 0;     // waiting for maps to finish, or for permission to commit
  uint64_t other_us = 0;     // blocked elsewhere, mostly in the job's own code
  MR_FIELDS(TimeUse, attempts, cpu_us, cpu_wait_us, disk_us, network_us, tasks_us, other_us)
};

}  // namespace mr::wire
