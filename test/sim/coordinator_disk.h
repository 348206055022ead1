// The coordinator's disk: the real journal on in-memory files. The disk can fill up, fail, tear a
// write and lose power. A list of all written records is compared with what a restart finds.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "coordinator/core/state/state.h"
#include "test/sim/journal.h"
#include "test/sim/options.h"
#include "test/sim/world.h"
#include "test/support/fault_env.h"
#include "test/support/memory_env.h"

namespace mr::sim {

class CoordinatorDisk {
 public:
  struct Opened {
    uint64_t epoch = 0;
    coordinator::State state;
  };

  CoordinatorDisk(World& world, const Options& options);

  // Opens the journal for a new process. Empty if the journal cannot be opened.
  std::optional<Opened> Open();
  // The process has ended. Everything it wrote stays on the disk.
  void Close() { journal_.reset(); }
  // Each unsynced sector is lost or kept independently.
  void LosePower();

  // The same calls as those of the server's log. After an error, the process must end.
  Status Append(std::span<const std::string> records);
  Status Sync();
  Status Idle() { return journal_->Idle(); }
  bool WantsSnapshot() const { return journal_->WantsSnapshot(); }
  Status SaveSnapshot(const std::string& state);

  // Appending to files and creating files fails with kNoSpace.
  void FillUp();
  // Half of the calls fail, at random, with or without taking effect.
  void BreakDown();
  // Kills the process at one of its next 40 calls, possibly halfway through the call.
  void CutOffSoon();
  // Ends all of these faults.
  void Mend();
  bool faulty() const { return faulty_; }
  bool cut_off() const { return cut_off_; }

  // Every record on the disk, encoded, including those of earlier processes.
  const std::vector<std::string>& records() const { return records_; }

 private:
  Result<size_t> FindPosition(const JournalContents& contents) const;
  void Compare(const JournalContents& contents);

  World& world_;
  const Options& options_;
  test::MemoryEnv files_;
  test::FaultEnv env_{files_};
  std::unique_ptr<Journal> journal_;
  bool faulty_ = false;
  bool cut_off_ = false;

  std::vector<std::string> records_;
  size_t synced_ = 0;   // how many records_ must survive a power loss
  size_t written_ = 0;  // how many records_ must survive a crash of the process
  std::map<std::string, size_t> snapshots_;  // state -> how many records it covers
  uint64_t last_epoch_ = 0;
};

}  // namespace mr::sim
