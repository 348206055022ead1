// The copies of map outputs, and their faults. Each has a small file in its job's output directory,
// which the real cleanup keeps or removes. Checks that no name is used twice, and that a copy holds
// the records for which it is read.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/base/result.h"
#include "common/wire/map_copies.h"
#include "test/sim/output_files.h"
#include "test/sim/waste_check.h"
#include "test/sim/world.h"

namespace mr::sim {

class CopyStore {
 public:
  struct Output {
    uint64_t digest = 0;
    bool is_damaged = false;
  };
  using Outputs = std::map<uint32_t, Output>;  // by map

  CopyStore(World& world, OutputFiles& directories, WasteCheck& waste)
      : world_(world), directories_(directories), waste_(waste) {}

  // A worker begins to carry out an order. Returns how long that takes.
  Duration Begin(const wire::CopyOrder& order);
  // Returns why there is no copy; empty if there is one.
  std::string Complete(HostId host, const wire::CopyOrder& order, Outputs outputs);
  // The error with which `host` fails to read the map's output from the copy `name`, if any.
  std::optional<ErrorCode> Read(HostId host, const wire::JobConfig& config, const AttemptId& map,
                                const std::string& name);
  // Returns whether the job had any copies.
  bool Evict(const wire::CopyOrder& order);

  // ---- faults
  void DamageOne();  // one output in one file
  void CutOne();     // all outputs of one file
  void SetFull(bool is_full) { is_full_ = is_full; }
  void SetSlow(bool is_slow) { is_slow_ = is_slow; }
  void Hide(HostId from, Duration duration) { hidden_until_[from] = world_.elapsed() + duration; }

  uint64_t reads() const { return reads_; }

 private:
  bool IsHiddenFrom(HostId host) { return world_.elapsed() < hidden_until_[host]; }
  Outputs* DestroyAnyFile(std::string_view how);

  World& world_;
  OutputFiles& directories_;
  WasteCheck& waste_;
  std::map<std::string, Outputs> files_;  // by FullCopyName()
  std::set<std::pair<JobId, std::string>> names_;
  std::map<HostId, Duration> hidden_until_;
  bool is_full_ = false;
  bool is_slow_ = false;
  uint64_t reads_ = 0;
};

}  // namespace mr::sim
