// Metadata for the fields of ResourceSample and TimeUse, and the bottleneck that a TimeUse shows.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/wire/resources.h"

namespace mr::wire {

struct ResourceFigure {
  std::optional<uint64_t> ResourceSample::*value;
  std::string_view name;    // in JSON
  std::string_view metric;  // the end of a metric's name
  bool in_thousandths;      // of the metric's unit
  uint64_t max;             // no machine has more, so a greater value is an error
  std::string_view meaning;
};

inline constexpr uint64_t kMaxMillicores = 100'000'000;
inline constexpr uint64_t kMaxMemoryBytes = uint64_t{1} << 50;
inline constexpr uint64_t kMaxScratchBytes = uint64_t{1} << 50;
inline constexpr uint64_t kMaxBytesPerSecond = uint64_t{1} << 44;

inline constexpr ResourceFigure kResourceFigures[] = {
    {&ResourceSample::cpu_millicores, "cpu_millicores", "cpu_used_cores", true, kMaxMillicores,
     "CPU use of the worker and its tasks."},
    {&ResourceSample::cpu_limit_millicores, "cpu_limit_millicores", "cpu_limit_cores", true,
     kMaxMillicores, "What its CPU affinity and its control group allow."},
    {&ResourceSample::memory_bytes, "memory_bytes", "resident_bytes", false, kMaxMemoryBytes,
     "Private resident memory of the worker and its tasks, and map outputs in memory."},
    {&ResourceSample::memory_limit_bytes, "memory_limit_bytes", "memory_limit_bytes", false,
     kMaxMemoryBytes, "The memory limit of its control group, or else the host's memory."},
    {&ResourceSample::scratch_used_bytes, "scratch_used_bytes", "scratch_used_bytes", false,
     kMaxScratchBytes, "Space that is not free in the file systems of its scratch directories."},
    {&ResourceSample::scratch_total_bytes, "scratch_total_bytes", "scratch_size_bytes", false,
     kMaxScratchBytes, "The size of these file systems."},
    {&ResourceSample::host_cpu_millicores, "host_cpu_millicores", "host_cpu_used_cores", true,
     kMaxMillicores, "CPU use of all programs on the host."},
    {&ResourceSample::host_cpu_total_millicores, "host_cpu_total_millicores", "host_cpu_cores",
     true, kMaxMillicores, "The host's processors."},
    {&ResourceSample::host_memory_bytes, "host_memory_bytes", "host_memory_used_bytes", false,
     kMaxMemoryBytes, "Memory of the host that is not available to new programs."},
    {&ResourceSample::host_memory_total_bytes, "host_memory_total_bytes", "host_memory_bytes",
     false, kMaxMemoryBytes, "The host's memory."},
    {&ResourceSample::host_disk_read_bytes_per_s, "host_disk_read_bytes_per_s",
     "host_disk_read_bytes_per_second", false, kMaxBytesPerSecond, "Reads from the host's disks."},
    {&ResourceSample::host_disk_write_bytes_per_s, "host_disk_write_bytes_per_s",
     "host_disk_write_bytes_per_second", false, kMaxBytesPerSecond, "Writes to the host's disks."},
    {&ResourceSample::host_disk_busy_permille, "host_disk_busy_permille", "host_disk_busy_ratio",
     true, 1000, "The share of the time in which the host's busiest disk had work."},
    {&ResourceSample::host_network_receive_bytes_per_s, "host_network_receive_bytes_per_s",
     "host_network_receive_bytes_per_second", false, kMaxBytesPerSecond,
     "Traffic to the host, without loopback."},
    {&ResourceSample::host_network_send_bytes_per_s, "host_network_send_bytes_per_s",
     "host_network_send_bytes_per_second", false, kMaxBytesPerSecond,
     "Traffic from the host, without loopback."},
};

struct TimeUsePart {
  uint64_t TimeUse::*us;
  std::string_view name;  // in JSON, as seconds
};
inline constexpr TimeUsePart kTimeUseParts[] = {
    {&TimeUse::cpu_us, "cpu_s"},     {&TimeUse::cpu_wait_us, "cpu_wait_s"},
    {&TimeUse::disk_us, "disk_s"},   {&TimeUse::network_us, "network_s"},
    {&TimeUse::tasks_us, "tasks_s"}, {&TimeUse::other_us, "other_s"},
};

// "cpu", "disk" or "network" if it took more than half of the attempts' time; otherwise "none", or
// "unknown" without a measurement. Waiting for other tasks does not count.
constexpr std::string_view LimitedBy(const TimeUse& use) {
  const uint64_t cpu_us = use.cpu_us + use.cpu_wait_us;
  const uint64_t all_us = cpu_us + use.disk_us + use.network_us + use.other_us;
  if (use.attempts == 0 || all_us == 0) return "unknown";
  if (cpu_us > all_us / 2) return "cpu";
  if (use.disk_us > all_us / 2) return "disk";
  return use.network_us > all_us / 2 ? "network" : "none";
}

}  // namespace mr::wire
