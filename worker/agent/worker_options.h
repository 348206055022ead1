// The command line of mrworker.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/base/log_text.h"
#include "common/base/logging.h"
#include "common/base/result.h"
#include "common/daemon/audit_log.h"
#include "common/daemon/daemon_options.h"
#include "common/daemon/http_options.h"

namespace mr::worker {

// Options that accept several forms are kept as text. OptionsOf has the defaults.
struct WorkerOptions {
  std::string coordinator;
  std::string cluster;
  std::string name;
  std::string slots;
  std::string gpus;
  std::string memory;
  std::string map_memory;
  std::string scratch;
  std::string scratch_reserve;
  std::string data_listen;
  std::string advertise;
  std::string auth;  // auto, curve or none; empty: curve if there is a key file, else auto
  std::string key_file;
  std::map<std::string, std::string> labels;
  std::string mrtask;
  std::string kept_plugins;
  std::string sandbox;    // off, basic or full
  std::string isolation;  // deprecated, and never read
  std::string run_as;     // a user, or kRunAsSubmitter; empty: as this worker
  uint32_t run_as_min_uid = 0;
  std::string run_as_ban;
  bool allow_root_tasks = false;
  uint32_t task_pids = 0;
  uint64_t task_file_size = 0;
  bool allow_core = false;
  int64_t drain_timeout_ms = 0;
  std::string death_timeout;
  HttpOptions http;
  bool insecure = false;
  bool die_with_parent = false;
  std::string pid_file;
  LogBounds task_log;  // per attempt
  LogOptions log;
  AuditOptions audit;
};

// Whether this worker encrypts all its connections with the keys in --key-file.
bool UsesKeys(const WorkerOptions& options);
// Whether it looks for keys that the coordinator has left for this account.
bool FindsKeys(const WorkerOptions& options);
// Whether anyone who can reach this worker may fetch its map outputs. `encrypted`: it has keys.
// Errors: kInvalidArgument with the remedies.
Status CheckExposure(const WorkerOptions& options, bool encrypted);

// What the help says, apart from the options.
DaemonInfo AboutWorker();
// The option table. Parsing it fills `options`.
std::vector<DaemonOption> OptionsOf(WorkerOptions& options);

// Parse the options that accept several forms. Errors: kInvalidArgument, naming the option.
Result<uint32_t> ParseSlots(const std::string& text);  // auto, or a number up to kMaxSlots
Result<std::vector<std::string>> ParseGpus(const std::string& text);  // auto, all, none, or a list
Result<uint64_t> ParseShare(const std::string& option, const std::string& text,
                            uint64_t whole);                               // 80%, or a size
Result<uint64_t> ParseMapMemory(const std::string& text, uint64_t whole);  // or off: 0
Result<int64_t> ParseDeathTimeout(const std::string& text);  // a duration, or never: 0
int64_t HoldingTimeoutMs(const WorkerOptions& options);      // as in AgentConfig
// Validates the options before the worker starts. Returns the first problem.
Status CheckWorkerOptions(const WorkerOptions& options);

}  // namespace mr::worker
