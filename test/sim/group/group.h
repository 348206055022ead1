// A replicated coordinator in virtual time: the real request path and core on the real log,
// consensus and storage of each member, on slow disks in memory, while clients submit jobs, workers
// run them, and members are stopped, frozen and killed. Everything follows from one seed.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/wire/records.h"
#include "coordinator/replica/replica.h"
#include "coordinator/server/dispatcher.h"
#include "test/sim/group/member_clock.h"
#include "test/sim/group/member_disk.h"
#include "test/sim/step_cost.h"
#include "test/sim/world.h"
#include "test/support/other_version.h"

namespace mr::sim {

class GroupMember;

// The rules for the group as a whole, checked from outside.
class GroupRules {
 public:
  GroupRules(World& world, size_t members) : world_(world), members_(members) {}
  void AddDisk(const MemberDisk& disk) { disks_.push_back(&disk); }
  // A core starts. Returns the number by which these rules identify it.
  uint64_t AddCore(uint64_t member, uint64_t term);
  void OnAnswer(uint64_t core, const wire::Response& response);
  void WatchAnswers(std::function<void(const wire::Response&)> watch) { watch_ = std::move(watch); }
  void OnState(uint64_t member, raft::Index applied, const coordinator::CoordinatorState& state);
  void OnStored(uint64_t member, const raft::Entry& entry);
  void OnApplied(const raft::Entry& entry);
  uint64_t assignments() const { return assigned_.size(); }
  uint64_t cores() const { return cores_; }
  // What the group has committed, in order.
  const std::vector<wire::Record>& committed() const { return committed_; }

 private:
  void CheckMajorityHas(const wire::PluginStored& plugin);

  World& world_;
  const size_t members_;
  std::function<void(const wire::Response&)> watch_;
  std::vector<const MemberDisk*> disks_;
  raft::Index applied_;  // by any member
  std::vector<wire::Record> committed_;
  uint64_t cores_ = 0;
  std::map<uint64_t, uint64_t> core_of_term_;
  // the core that assigned it, and the worker
  std::map<AttemptId, std::pair<uint64_t, WorkerRef>> assigned_;
  // hash of the state after this entry
  std::map<raft::Index, uint64_t> states_;
  // the members that have synced an entry
  std::map<std::pair<raft::Index, raft::Term>, std::set<uint64_t>> holders_;
  std::map<JobId, std::string> owners_;
};

// A request as it arrives at a member.
struct Incoming {
  std::string bytes;
  wire::Principal sender = wire::Principal::Owner();
  bool is_forbidden = false;  // the sender lacks the right, so it must change nothing
};

// What all members of a group have in common, and the version that each starts with.
struct GroupSetup {
  std::vector<uint32_t> minors;  // one protocol version for each member: three or five
  coordinator::CoreOptions core{};
  StepCost cost{};
  uint64_t segment_bytes = 1 << 15;
  uint64_t snapshot_log_bytes = 1 << 14;
};

class GroupWorld {
 public:
  using Answer = std::function<void(std::string bytes)>;
  // Calls `arrive` never, once or more often.
  using Carry =
      std::function<void(uint64_t from, uint64_t to, size_t bytes, std::function<void()> arrive)>;

  // Three members in a world of their own, which loses some messages. `minor`: the protocol version
  // of all members at first.
  explicit GroupWorld(uint64_t seed, bool trace = false, uint32_t minor = test::kNextMinor);
  // As a part of a larger simulation, which outlives it. `carry` takes messages between members.
  GroupWorld(World& world, Carry carry, GroupSetup setup);
  ~GroupWorld();

  World& world() { return world_; }
  GroupRules& rules() { return rules_; }
  const GroupRules& rules() const { return rules_; }
  const coordinator::Group& group() const { return group_; }
  const GroupSetup& setup() const { return setup_; }
  GroupMember& member(uint64_t node) { return *members_.at(node); }
  const GroupMember& member(uint64_t node) const { return *members_.at(node); }
  const std::vector<uint64_t>& nodes() const { return nodes_; }  // 1, 2, …
  uint64_t leader() const;  // the newest, if several believe that they lead; 0: none
  // Sends a request to a member. Request or answer may get lost.
  void Ask(uint64_t node, std::string request, Answer answer);
  void Post(uint64_t from, uint64_t to, Duration leaves_in, std::string message);

  void StopLosingMessages() { loses_ = false; }  // between members
  void RunFor(Duration duration);
  bool RunUntil(Duration at_most, const std::function<bool()>& done);

 private:
  void Begin();

  const std::unique_ptr<World> own_world_;
  World& world_;
  const Carry carry_;
  const GroupSetup setup_;
  GroupRules rules_;
  bool loses_ = true;
  std::vector<uint64_t> nodes_;
  coordinator::Group group_;
  std::map<uint64_t, std::unique_ptr<GroupMember>> members_;
};

// One member: its disk, and a process that is started and stopped.
class GroupMember {
 public:
  GroupMember(GroupWorld& all, uint64_t node);
  ~GroupMember();

  void Start();
  void Kill();                               // SIGKILL
  void LosePower();                          // SIGKILL, and unsynced data is lost
  void Terminate() { told_to_end_ = true; }  // SIGTERM
  void Freeze(Duration duration);            // SIGSTOP, and SIGCONT after it
  // The main loop's next request takes this much longer.
  void SlowDownNextStep(Duration extra) { extra_cost_ = extra; }
  void SetClockSpeed(int64_t percent);
  int64_t clock_speed() const { return clock_.speed_percent(); }
  void JumpWallClock(Duration by) { clock_.JumpWallClock(by); }
  MemberDisk& disk() { return disk_; }
  const MemberDisk& disk() const { return disk_; }
  void set_slowest_sync(Duration slowest) { slowest_sync_ = slowest; }
  // The protocol version that this member has from its next start on: 1.`minor`.
  void Install(uint32_t minor) { installed_ = minor; }

  bool up() const { return dispatcher_ != nullptr; }
  // It ended, or did not start, with an error of its disk.
  bool has_failed() const { return has_failed_; }
  // The log has done its deferred work since the last entry.
  bool is_log_tidy() const { return is_log_tidy_; }
  // It runs, and is fast enough to take part in an election.
  bool is_healthy() const;
  const coordinator::LeadingCore* lead() const { return up() ? &dispatcher_->lead() : nullptr; }
  const coordinator::CoordinatorState& state() const { return *state_; }
  raft::Index applied() const { return replica_->applied(); }

  void Receive(std::string message);
  void Receive(Incoming request, GroupWorld::Answer answer);

 private:
  class Mail;
  class SlowStore;
  class KnownFields;
  // Work of the main loop that takes longer than a tick. Consensus continues meanwhile.
  struct LongStep {
    Time begin;
    Time end;
  };
  // What was true before the request that is being handled.
  struct Handled {
    size_t bytes = 0;
    uint64_t last_job = 0;
    std::optional<std::string> state;  // only for a forbidden request
  };

  Status Open();
  void Reply(const std::string& token, std::string_view response);
  void EndWith(const Error& error);
  void Wake(Duration in);
  void Turn();
  Status Work();
  std::optional<coordinator::Dispatcher::Incoming> NextRequest();
  void EndRequest();
  void WakeForTheNextTick();
  void Spend(Duration cost);
  Status RunConsensusAlone();
  void CheckTakeover() const;
  Status FinishStep(bool heard_everybody);
  Duration DiskTime();
  Time now() const { return all_.world().now().mono + busy_; }

  GroupWorld& all_;
  const uint64_t node_;
  MemberDisk disk_;
  Duration slowest_sync_{};
  uint32_t installed_ = test::kNextMinor;
  uint32_t minor_ = test::kNextMinor;  // of the running process
  Time free_at_{};                     // busy or frozen until then
  Duration busy_{};                    // in this turn, so far
  Duration worked_{};                  // the main loop's part of busy_
  Duration extra_cost_{};
  std::optional<LongStep> long_step_;
  std::optional<Handled> handled_;
  Time tick_at_{};  // a turn is scheduled for then
  bool told_to_end_ = false;
  bool has_failed_ = false;
  bool is_log_tidy_ = true;
  uint64_t life_ = 0;
  uint64_t core_ = 0;  // of its newest core
  uint64_t next_token_ = 0;
  std::deque<std::string> mail_;
  std::deque<std::pair<std::string, Incoming>> requests_;  // with their tokens
  std::map<std::string, GroupWorld::Answer> askers_;
  MemberClock clock_;
  std::optional<coordinator::BlobStore> blobs_;
  std::unique_ptr<coordinator::CoordinatorState> state_;
  std::unique_ptr<KnownFields> reader_;
  std::unique_ptr<coordinator::Replica> replica_;
  std::unique_ptr<coordinator::Dispatcher> dispatcher_;
};

}  // namespace mr::sim
