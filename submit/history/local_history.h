// Keeps the last runs of `run --local`, so that commands can show them after their end. Numbers are
// never reused, even if runs are killed or removed.
//
//   next               the number of the next run
//   last               the user's newest run, if that was local
//   lock               held while any of this changes
//   L7/                see kept_run.h
//   plugins/SHA.so     the plugins of all runs, each once
//
// Names that begin with a dot are unfinished or being removed. Several processes may use the
// history at the same time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/control.h"
#include "submit/history/kept_run.h"

namespace mr::submit {

// The oldest runs beyond these limits are removed. All jobs of one pipeline count as one run.
struct HistoryLimits {
  uint64_t runs = 20;  // 0: keep only the numbers
  uint64_t bytes = 2ull << 30;
};

class LocalHistory {
 public:
  LocalHistory(Env& env, std::string directory, HistoryLimits limits = {})
      : env_(env), directory_(std::move(directory)), limits_(limits) {}

  // Call this first. Errors: kUnsupported if a newer version has written the history; those of Env.
  Status CheckVersion() const;

  // ---- for `run`

  // Returns the first of `count` consecutive new ids, without nonce. Creates the directory. Errors:
  // those of Env; kAlreadyExists if the directory belongs to something else.
  Result<JobId> TakeIds(uint32_t count) const;
  // Takes more ids, or returns unused ones: those of this process end before `new_end` instead of
  // `end`. Errors: kAlreadyExists if another process has taken the ids that follow; those of Env.
  Status MoveEndOfIds(JobId end, JobId new_end) const;
  // Stores a plugin before its run begins, so that tasks can load it from plugin_directory().
  Status AddPlugin(const std::string& sha256, std::string_view bytes) const;
  std::string plugin_directory() const;
  // Adds a run of this process. `pipeline`: the first job of its pipeline; none for other jobs.
  Status Begin(const wire::JobView& job, wire::JobSpec spec, std::string_view plugin,
               JobId pipeline = {}) const;
  // The job runs another plugin now.
  Status ReplacePlugin(JobId job, const wire::JobSpec& spec, std::string_view plugin) const;
  // Removes a run of this process: one that could not be kept completely, or an earlier round.
  void Forget(JobId job) const;
  // `job`: the user's newest run, local or on a cluster.
  Status SetLast(JobId job) const;

  // ---- for readers

  std::optional<JobId> last() const;  // none: the user's newest run is not local
  std::vector<JobId> List() const;    // newest first
  KeptRun Run(JobId job) const;       // it need not exist
  Result<std::string> ReadPlugin(const std::string& sha256) const;
  bool keeps_runs() const { return limits_.runs > 0; }

  // ---- removal

  enum class Clean : uint8_t {
    kExcess,   // runs beyond the limits
    kDamaged,  // also damaged ones
    kAll,
  };
  // Removes runs, except those that still run or are in use, and plugins that no run needs. Leaves
  // everything else in the directory alone. Returns the removed runs and their sizes in bytes.
  Result<std::vector<std::pair<JobId, uint64_t>>> Remove(Clean what, bool dry_run = false) const;

 private:
  Result<std::unique_ptr<FileLock>> Lock() const;
  std::string PathOf(std::string_view name) const { return JoinPath(directory_, name); }
  std::string PluginPath(const std::string& sha256) const;
  Result<uint64_t> ReadNext() const;
  Status StorePlugin(const std::string& sha256, std::string_view bytes) const;
  Status WriteSpec(const KeptRun& run, wire::JobSpec spec, std::string_view plugin) const;
  Status RemoveRun(JobId job) const;
  void RemoveUnneeded() const;

  Env& env_;
  std::string directory_;
  HistoryLimits limits_;
};

}  // namespace mr::submit
