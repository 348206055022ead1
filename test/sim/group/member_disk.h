// The disk of one member, and what can go wrong with it.
#pragma once

#include <optional>
#include <string>

#include "test/sim/world.h"
#include "test/support/fault_env.h"
#include "test/support/memory_env.h"

namespace mr::sim {

inline const std::string kMemberDirectory = "/coord";
inline const std::string kPluginDirectory = "/plugins";

class MemberDisk {
 public:
  explicit MemberDisk(World& world);
  Env& env() { return env_; }

  // Keeps or loses each unsynced sector.
  void LosePower();

  // ---- faults that last until Mend
  void FillUp();
  void BreakDown();  // half of the calls fail, some of them after their effect
  void Mend();

  // ---- faults that last until Replace
  // No call returns from now on. A simulation cannot block, so the calls fail without effect, and
  // the member falls silent. The others cannot tell the difference.
  void Hang();
  // Damages one sector of a file that has checksums, and says how. The member must be down, and
  // must try to start next.
  std::string Corrupt();
  // Ends a hang, and restores a damaged file from a copy.
  void Replace();

  void OnStarted() { intact_.reset(); }
  // Whether the faults above justify that the member ends with this error.
  bool Explains(const Error& error) const;

  bool has_blocked() const { return has_blocked_; }  // a call was made that would hang
  bool HasPlugin(const std::string& sha256) const;

  // The member cannot run until Replace.
  bool is_lost() const { return hangs_ || intact_.has_value(); }
  bool is_healthy() const { return !is_lost() && !fails_; }

 private:
  struct File {
    std::string path;
    std::string bytes;
  };

  World& world_;
  mutable test::MemoryEnv files_;
  test::FaultEnv env_{files_};
  bool fails_ = false;
  bool hangs_ = false;
  bool has_blocked_ = false;
  std::optional<File> intact_;  // the damaged file as it was, until the member starts without it
};

}  // namespace mr::sim
