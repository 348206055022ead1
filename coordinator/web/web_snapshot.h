// The coordinator as metrics, health checks and the cluster's page show it: an immutable snapshot
// that the main loop publishes from time to time. What a client wants to know about a job, the web
// server asks the core (core_client.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "common/base/clock.h"
#include "common/base/duration_histogram.h"
#include "common/wire/control.h"
#include "coordinator/core/live/totals.h"
#include "coordinator/core/state/job_memory.h"
#include "coordinator/web/load.h"

namespace mr::coordinator {

// This process as a member of the replicated log. A single coordinator is its only member.
struct ReplicaView {
  bool replicated = false;
  uint64_t node = 0;
  uint64_t leader = 0;  // 0: unknown, or it has lost its majority
  bool leads = false;
  uint64_t term = 0;
  uint64_t commit_index = 0;
  uint64_t applied_index = 0;
  uint64_t elections = 0;
  uint64_t leader_changes = 0;
  uint64_t proposals = 0;
  uint64_t snapshots_saved = 0;
  uint64_t snapshots_loaded = 0;
  uint64_t syncs = 0;
  int64_t sync_us = 0;
  int64_t longest_sync_us = 0;
  DurationHistogram sync_times = DurationHistogram::OfSteps();
  uint64_t dropped_messages = 0;
  uint64_t refused_entries = 0;  // log entries skipped because they did not match the state
  bool ignored = false;          // by another member, because this one's disk was replaced
  // How long the main loop has been waiting for the disk. Unlike the rest, this is the value at the
  // time of the call. Any thread; may be empty.
  std::function<Duration()> disk_wait = nullptr;

  Duration disk_silence() const { return disk_wait ? disk_wait() : Duration(); }
};

struct WebSnapshot {
  int64_t unix_ms = 0;
  wire::ClusterResponse cluster;
  std::vector<wire::JobView> jobs;   // the newest and all active ones, newest first
  std::vector<uint32_t> slots_busy;  // in the last ten minutes, oldest first
  double bytes_per_second = 0;       // of input that all jobs read
  std::vector<UserLoad> users;
  uint64_t slots_wanted = 0;  // see CountWantedSlots
  LoadLevels levels;
  std::vector<LoadSample> history;
  std::map<JobId, Duration> stalled_jobs;  // see LoadHistory
  ReplicaView replica;
  Totals totals;
  JobMemory active_memory;  // of the jobs, estimated
  JobMemory ended_memory;
  uint64_t task_log_bytes = 0;  // of all jobs
  uint64_t steps_total = 0;
  DurationHistogram step_times = DurationHistogram::OfSteps();
  uint64_t records_total = 0;
  uint64_t replies_total = 0;
  uint64_t accept_failures_total = 0;  // minutes in which connections could not be accepted
  uint64_t refused_connections = 0;    // whose keys are not allowed
  uint64_t malformed_requests = 0;
  std::map<std::string, uint64_t> refused_requests;  // the others, by kind as in the audit trail
  DurationHistogram turn_times = DurationHistogram::OfSteps();  // of the main loop, without waiting
  int64_t cpu_ms = 0;  // this and the next: of mrcoordinator itself
  uint64_t resident_bytes = 0;
};

}  // namespace mr::coordinator
