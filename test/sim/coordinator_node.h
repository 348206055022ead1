// The coordinator process: the real core and the real journal on a simulated disk. Like the server,
// it steps the core with all received requests, syncs the records, and only then answers.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "test/sim/coordinator.h"
#include "test/sim/coordinator_disk.h"
#include "test/sim/options.h"
#include "test/sim/waste_check.h"
#include "test/sim/world.h"
#include "test/unit/coordinator/support/invariants.h"

namespace mr::sim {

class CoordinatorNode final : public Coordinator {
 public:
  CoordinatorNode(World& world, Network& network, const Options& options, WasteCheck& waste);

  void Ask(HostId from, std::string bytes, Answer answer) override;
  std::string NameOf(HostId /*host*/) const override { return ""; }
  const coordinator::CoordinatorCore* core() const override { return up() ? core_.get() : nullptr; }
  int64_t ClockSpeed() const override;
  const coordinator::State& state() const override { return core_->state(); }
  bool WasGranted(const AttemptId& attempt) const override { return granted_.contains(attempt); }

  std::vector<Fault> Faults() override;
  void CrashForAWhile() override;
  HostId AnyHost() override { return kCoordinatorHost; }
  void Mend() override;
  void CheckAtEnd() override;

 private:
  struct Incoming {
    std::string bytes;
    Answer answer;
  };
  bool up() const { return life_ != nullptr && !life_->over; }
  void Start();
  void StartIn(Duration from, Duration to);
  // SIGKILL.
  void Crash();
  void Receive(std::string bytes, Answer answer);
  Now LocalNow() const;
  void CheckQueues();
  void Pump();
  void Step(const coordinator::Event& event);
  std::optional<CoordinatorDisk::Opened> Remember();
  void Recover();
  void Flush();
  void EndWith(const Error& error);
  Status Tidy();
  void SendAnswers();
  void ScheduleTick();
  void CheckStep(const coordinator::Actions& actions);

  World& world_;
  Network& network_;
  const Options& options_;
  WasteCheck& waste_;
  size_t records_checked_ = 0;  // by waste_
  LifePtr life_;
  std::unique_ptr<coordinator::CoordinatorCore> core_;
  std::unique_ptr<coordinator::test::Invariants> invariants_;
  uint64_t epoch_ = 0;  // of the last start without a state directory
  CoordinatorDisk disk_;

  std::deque<Incoming> inbox_;
  bool syncing_ = false;
  bool tick_due_ = false;
  Time deadline_;
  uint64_t tick_number_ = 0;  // a newer tick cancels the older ones
  uint64_t next_token_ = 0;
  std::map<std::string, Answer> askers_;
  std::vector<wire::Record> unsynced_;
  std::vector<coordinator::Reply> answers_;

  Duration last_step_{};
  Duration absent_until_{};  // even if all other faults end earlier
  Time last_record_;
  bool idle_told_ = false;
  Duration unix_offset_{};
  std::vector<AttemptId> grants_;  // from records that are not synced yet
  std::set<AttemptId> granted_;
  std::map<TaskId, AttemptId> newest_;  // across restarts
  std::set<AttemptId> started_;
};

}  // namespace mr::sim
