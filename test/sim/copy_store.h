// The place where workers keep copies of map outputs, and its faults. It checks that no name is
// used twice.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/base/result.h"
#include "common/wire/map_copies.h"
#include "test/sim/waste_check.h"
#include "test/sim/world.h"

namespace mr::sim {

class CopyStore {
 public:
  using Outputs = std::map<AttemptId, bool>;  // true = damaged

  CopyStore(World& world, WasteCheck& waste) : world_(world), waste_(waste) {}

  // A worker begins to write. Returns how long that takes.
  Duration Begin(const wire::CopyOrder& order);
  // Returns why there is no copy; empty if there is one.
  std::string Complete(const wire::CopyOrder& order, Outputs outputs);
  // The error of a reduce that reads this source from its copy, if there is one.
  std::optional<ErrorCode> Read(const wire::MapOutput& source);
  void Remove(JobId job) { files_.erase(job); }

  // ---- faults
  void DamageOne();  // one output in one file
  void CutOne();     // all outputs of one file
  void SetFull(bool is_full) { is_full_ = is_full; }
  void SetSlow(bool is_slow) { is_slow_ = is_slow; }

  uint64_t reads() const { return reads_; }

 private:
  Outputs* AnyFile();

  World& world_;
  WasteCheck& waste_;
  std::map<JobId, std::map<std::string, Outputs>> files_;
  std::set<std::pair<JobId, std::string>> names_;
  bool is_full_ = false;
  bool is_slow_ = false;
  uint64_t reads_ = 0;
};

}  // namespace mr::sim
