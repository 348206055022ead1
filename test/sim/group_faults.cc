// The faults of a group's members, their clocks, disks and links, and the check that the group
// makes progress in spite of them.
#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "test/sim/coordinator_group.h"

namespace mr::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A connected majority must answer a request within this time.
constexpr Duration kProgressWithin = seconds(60);
constexpr Duration kProbeAfter = seconds(5);
// Per second, in runs that have these faults.
constexpr double kSlowStepChance = 0.1;
constexpr double kCorruptChance = 0.1;

}  // namespace

std::vector<Coordinator::Fault> CoordinatorGroup::Faults() {
  return {
      {&Options::crash_coordinator, [this] { CrashForAWhile(); }},
      {&Options::lose_power,
       [this] {
         const uint64_t node = AnyNode();
         CrashForAWhile(node);
         group_.member(node).LosePower();
       }},
      {&Options::pause_coordinator, [this] { Freeze(AnyNode(), 2 * options_.lease); }},
      {&Options::coordinator_clock_jump, [this] { JumpClock(); }},
      {&Options::drift_clock,
       [this] { SetClockSpeed(25 + static_cast<int64_t>(world_.random().Below(376))); }},
      {&Options::stop_clock, [this] { SetClockSpeed(0); }},
      {&Options::cut_members, [this] { CutLink(); }},
      {&Options::slow_link, [this] { ThrottleLink(); }},
      {&Options::slow_lookup, [this] { SlowDownLookup(); }},
      {&Options::stall_disk, [this] { StallDisk(); }},
      {&Options::fill_disk, [this] { FailDisk("is full", &MemberDisk::FillUp); }},
      {&Options::break_disk, [this] { FailDisk("is failing", &MemberDisk::BreakDown); }},
      {&Options::intrude, [this] { Intrude(); }},
  };
}

void CoordinatorGroup::EverySecond() {
  Random& random = world_.random();
  if (!mended_) {
    if (random.Chance(options_.hand_over)) HandOver();
    if (options_.pause_leader > 0 && random.Chance(options_.pause_leader)) PauseLeader();
    if (random.Chance(options_.stop_all))
      for (const uint64_t node : group_.nodes()) StopForAWhile(node);
    if (random.Chance(options_.hang_disk)) HangDisk();
    if (random.Chance(options_.asym)) CutForGood();
    if (options_.corrupt > 0 && random.Chance(kCorruptChance)) CorruptDisks();
    if (options_.slow_step_ms > 0 && group_.leader() != 0 && random.Chance(kSlowStepChance))
      group_.member(group_.leader()).SlowDownNextStep(milliseconds(options_.slow_step_ms));
  }

  // Like a service manager, restart members that ended with an error.
  for (const uint64_t node : group_.nodes())
    if (mended_ || group_.member(node).has_failed()) Restart(node);
  CheckProgress();
  world_.After(seconds(1), nullptr, [this] { EverySecond(); });
}

// ---- processes ----------------------------------------------------------------------------------

void CoordinatorGroup::Restart(uint64_t node) {
  GroupMember& member = group_.member(node);
  if (!member.up() && !member.disk().is_lost()) member.Start();
}

void CoordinatorGroup::StartIn(uint64_t node, Duration from, Duration to) {
  world_.After(world_.Uniform(from, to), nullptr, [this, node] { Restart(node); });
}

void CoordinatorGroup::CrashForAWhile(uint64_t node) {
  world_.Note(StrCat("member ", node, " crashes"));
  group_.member(node).Kill();
  StartIn(node, milliseconds(50), seconds(10));
}

void CoordinatorGroup::StopForAWhile(uint64_t node) {
  world_.Note(StrCat("member ", node, " is asked to stop"));
  group_.member(node).Terminate();
  StartIn(node, seconds(2), seconds(10));
}

void CoordinatorGroup::Freeze(uint64_t node, Duration at_most) {
  world_.Note(StrCat("member ", node, " is frozen"));
  group_.member(node).Freeze(world_.Uniform(milliseconds(100), at_most));
}

// For longer than an election takes, so it wakes up with requests of a term that is over.
void CoordinatorGroup::PauseLeader() {
  const uint64_t leader = group_.leader();
  if (leader == 0) return;
  world_.Note(StrCat("the leader, member ", leader, ", is frozen"));
  group_.member(leader).Freeze(world_.Uniform(seconds(5), seconds(30)));
}

// The member that should take over may be frozen.
void CoordinatorGroup::HandOver() {
  const uint64_t leader = group_.leader();
  if (leader == 0) return;
  if (world_.random().Chance(0.3)) Freeze(AnyNodeBut(leader), seconds(2));
  StopForAWhile(leader);
}

void CoordinatorGroup::PlanUpgrade() {
  const auto count = static_cast<int64_t>(options_.members);
  const uint64_t first = AnyNode();
  for (int64_t turn = 0; turn < count; ++turn) {
    const uint64_t node = (first + static_cast<uint64_t>(turn)) % options_.members + 1;
    world_.After(options_.chaos * (turn + 1) / (count + 1), nullptr, [this, node] {
      world_.Note(StrCat("member ", node, " gets the new version"));
      group_.member(node).Install(test::kNextMinor);
      StopForAWhile(node);
    });
  }
}

// ---- clocks -------------------------------------------------------------------------------------

void CoordinatorGroup::JumpClock() {
  const uint64_t node = AnyNode();
  world_.Note(StrCat("the wall clock of member ", node, " jumps"));
  group_.member(node).JumpWallClock(world_.Uniform(-seconds(7200), seconds(7200)));
}

void CoordinatorGroup::SetClockSpeed(int64_t percent) {
  const uint64_t node =
      group_.leader() != 0 && world_.random().Chance(0.5) ? group_.leader() : AnyNode();
  world_.Note(StrCat("the clocks of member ", node, " run at ", percent, " % of their speed"));
  GroupMember& member = group_.member(node);
  member.SetClockSpeed(percent);
  world_.After(world_.Uniform(milliseconds(100), seconds(20)), nullptr,
               [&member] { member.SetClockSpeed(MemberClock::kRightSpeed); });
}

// ---- links --------------------------------------------------------------------------------------

// One direction may be cut for long: the members then disagree about who is alive.
void CoordinatorGroup::CutLink() {
  const HostId a = AnyHost(), b = AnyHost();
  if (a == b) return;
  const bool both = world_.random().Chance(0.5);
  world_.Note(StrCat("link ", a, both ? " <-> " : " -> ", b, " is cut"));
  network_.Cut(a, b);
  if (both) network_.Cut(b, a);
  world_.After(world_.Uniform(milliseconds(100), seconds(20)), nullptr, [this, a, b] {
    network_.Join(a, b);
    network_.Join(b, a);
  });
}

// Most of these cuts hit the leader, where they do the most harm.
void CoordinatorGroup::CutForGood() {
  Random& random = world_.random();
  const uint64_t node = group_.leader() != 0 && random.Chance(0.7) ? group_.leader() : AnyNode();
  if (random.Chance(0.2)) return ConfineWorker(node);

  // 0: the others do not hear the member; 1: it does not hear them; 2: both
  const uint64_t directions = random.Below(3);
  const uint64_t first = AnyNodeBut(node);
  const bool several = random.Chance(0.5);
  for (const uint64_t other : group_.nodes()) {
    if (other == node || (other != first && !(several && random.Chance(0.8)))) continue;
    constexpr std::string_view kArrows[] = {" -> ", " <- ", " <-> "};
    world_.Note(StrCat("link of members ", node, kArrows[directions], other, " is cut for good"));
    if (directions != 1) links_.Cut(node, other);
    if (directions != 0) links_.Cut(other, node);
  }
}

// Ends with the other faults, because the jobs may need this worker.
void CoordinatorGroup::ConfineWorker(uint64_t node) {
  const auto worker = static_cast<HostId>(1 + world_.random().Below(options_.workers));
  world_.Note(StrCat("w", worker, " reaches only member ", node));
  for (const uint64_t other : group_.nodes())
    if (other != node) network_.Cut(worker, HostOf(other));
}

void CoordinatorGroup::ThrottleLink() {
  const uint64_t from = AnyNode(), to = AnyNodeBut(from);
  const uint64_t bytes_per_second = uint64_t{1024} << world_.random().Below(7);
  world_.Note(StrCat("link of members ", from, " -> ", to, " carries ", bytes_per_second, " B/s"));
  links_.Throttle(from, to, bytes_per_second);
  world_.After(world_.Uniform(seconds(1), seconds(30)), nullptr,
               [this, from, to] { links_.Unthrottle(from, to); });
}

// Only new connections wait for a name server. So a member restarts, and until a host's lookup
// ends, that host sends it nothing. If it is the member's own, it sends nothing to the others.
void CoordinatorGroup::SlowDownLookup() {
  Random& random = world_.random();
  const uint64_t restarted = AnyNode();
  const HostId host =
      random.Chance(0.7) ? AnyHost() : static_cast<HostId>(1 + random.Below(options_.workers));
  CrashForAWhile(restarted);
  for (const uint64_t node : group_.nodes()) {
    if ((host == HostOf(restarted)) == (node == restarted)) continue;
    world_.Note(StrCat("host ", host, " waits for the address of member ", node));
    network_.Cut(host, HostOf(node));
    world_.After(world_.Uniform(seconds(5), seconds(40)), nullptr,
                 [this, host, node] { network_.Join(host, HostOf(node)); });
  }
}

// ---- disks --------------------------------------------------------------------------------------

void CoordinatorGroup::StallDisk() {
  const uint64_t node = AnyNode();
  world_.Note(StrCat("the disk of member ", node, " stalls"));
  group_.member(node).set_slowest_sync(seconds(5));
  world_.After(world_.Uniform(seconds(1), seconds(10)), nullptr, [this, node] {
    if (!mended_) group_.member(node).set_slowest_sync(options_.sync_time);
  });
}

void CoordinatorGroup::FailDisk(std::string_view how, void (MemberDisk::*fail)()) {
  const uint64_t node = AnyNode();
  MemberDisk& disk = group_.member(node).disk();
  world_.Note(StrCat("the disk of member ", node, " ", how));
  (disk.*fail)();
  world_.After(world_.Uniform(milliseconds(100), seconds(8)), nullptr, [&disk] { disk.Mend(); });
}

void CoordinatorGroup::HangDisk() {
  const uint64_t node = AnyNode();
  world_.Note(StrCat("the disk of member ", node, " hangs forever"));
  group_.member(node).disk().Hang();
}

// A member reads its files only when it starts. It restarts at once, so that no power loss comes in
// between: together they can hide damage to the last write (coordinator/raft/FORMAT.md).
void CoordinatorGroup::CorruptDisks() {
  for (uint64_t i = 0; i < options_.corrupt; ++i) {
    const uint64_t node = (options_.seed + i) % options_.members + 1;
    GroupMember& member = group_.member(node);
    if (!member.up() || !member.disk().is_healthy()) continue;
    member.Kill();
    world_.Note(StrCat("member ", node, " restarts with ", member.disk().Corrupt()));
    member.Start();
  }
}

// ---- requests without the right -----------------------------------------------------------------

// GroupMember checks that the request changes nothing.
void CoordinatorGroup::Intrude() {
  if (state().jobs.empty()) return;
  Random& random = world_.random();
  const auto& jobs = state().jobs;
  const JobId job = std::next(jobs.begin(), static_cast<long>(random.Below(jobs.size())))->first;
  const wire::Principal intruders[] = {{"mallory", {wire::Role::kSubmit}},
                                       {"visitor", {wire::Role::kView}},
                                       {"w1", {wire::Role::kWorker}},
                                       {PrincipalOn(kClientHost).name, {}}};  // a revoked key
  const wire::RequestBody attempts[] = {
      wire::KillRequest{job, std::nullopt, "out of spite"},
      wire::KillRequest{job, TaskId{job, Phase::kMap, 0}, "out of spite"},
      wire::SetJobRequest{job, std::nullopt, "", 1, {}},
      wire::GetSpecRequest{job},
      wire::DrainRequest{"w1", false, "out of spite"},
      wire::GcRequest{}};

  wire::Request request;
  request.client = kIntruderHost;
  request.request_id = ++intrusions_;
  request.body = attempts[random.Below(std::size(attempts))];
  const wire::Principal& who = intruders[random.Below(std::size(intruders))];
  world_.Note(StrCat(who.name, " sends a request without the right"));
  const auto hear = [this, name = who.name](const std::string& bytes) {
    const wire::Response response = wire::Decode<wire::Response>(bytes).value();
    const auto* error = std::get_if<wire::ErrorResponse>(&response.body);
    if (error == nullptr || error->code != ErrorCode::kPermission)
      world_.Blame(StrCat("a request of ", name, " was not refused for lack of a right"));
  };
  Send({kIntruderHost, {wire::Encode(request), who, /*is_forbidden=*/true}, hear});
}

// ---- progress -----------------------------------------------------------------------------------

bool CoordinatorGroup::AreConnected(uint64_t a, uint64_t b) const {
  const auto reaches = [this](uint64_t from, uint64_t to) {
    return network_.Reaches(HostOf(from), HostOf(to)) && !links_.IsCut(from, to) &&
           !links_.IsSlow(from, to);
  };
  return reaches(a, b) && reaches(b, a);
}

// Whether a majority of the members is `usable`, and each of them reaches each other one.
bool CoordinatorGroup::HasConnectedMajority(bool (*usable)(const GroupMember&)) const {
  for (uint32_t subset = 1; subset < 1u << options_.members; ++subset) {
    std::vector<uint64_t> nodes;
    for (const uint64_t node : group_.nodes())
      if ((subset >> (node - 1) & 1) != 0) nodes.push_back(node);
    const auto fits = [&](uint64_t a) {
      return usable(group_.member(a)) && std::all_of(nodes.begin(), nodes.end(), [&](uint64_t b) {
               return AreConnected(a, b);
             });
    };
    if (2 * nodes.size() > options_.members && std::all_of(nodes.begin(), nodes.end(), fits))
      return true;
  }
  return false;
}

// A leader answers only after a majority has confirmed it and has all its records.
void CoordinatorGroup::CheckProgress() {
  if (!HasConnectedMajority([](const GroupMember& member) { return member.is_healthy(); }))
    last_progress_ = world_.elapsed();
  const Duration waiting = world_.elapsed() - last_progress_;
  if (waiting > kProgressWithin)
    return world_.Blame("a connected majority has answered no request for 60 s");
  if (waiting < kProbeAfter || group_.leader() == 0) return;

  wire::Request probe;
  probe.body = wire::GetClusterRequest{};
  group_.member(group_.leader()).Receive({wire::Encode(probe)}, [this](const std::string& bytes) {
    const wire::Response response = wire::Decode<wire::Response>(bytes).value();
    if (std::holds_alternative<wire::ClusterResponse>(response.body))
      last_progress_ = world_.elapsed();
  });
}

// Lost disks and lasting cuts stay, except those that stand in the way of a connected majority.
void CoordinatorGroup::Mend() {
  mended_ = true;
  links_.UnthrottleAll();
  for (const uint64_t node : group_.nodes()) {
    group_.member(node).set_slowest_sync(milliseconds(1));
    group_.member(node).SetClockSpeed(MemberClock::kRightSpeed);
    group_.member(node).disk().Mend();
  }

  const auto has_disk = [](const GroupMember& member) { return !member.disk().is_lost(); };
  while (!HasConnectedMajority(has_disk)) {
    if (world_.random().Chance(0.5) && links_.JoinOne()) continue;
    const uint64_t node = AnyNode();
    if (has_disk(group_.member(node))) continue;
    world_.Note(StrCat("the disk of member ", node, " is repaired"));
    group_.member(node).disk().Replace();
  }
  for (const uint64_t node : group_.nodes()) Restart(node);
}

}  // namespace mr::sim
