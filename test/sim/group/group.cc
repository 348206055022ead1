#include "test/sim/group/group.h"

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "test/unit/coordinator/support/brief.h"

namespace mr::sim {

using std::chrono::microseconds;
using std::chrono::milliseconds;

// ---- the rules ----------------------------------------------------------------------------------

uint64_t GroupRules::AddCore(uint64_t member, uint64_t term) {
  const uint64_t core = ++cores_;
  world_.Note(StrCat("member ", member, " leads in term ", term));
  if (!core_of_term_.emplace(term, core).second)
    world_.Blame(StrCat("term ", term, " has a second core, at member ", member));
  return core;
}

void GroupRules::OnAnswer(uint64_t core, const wire::Response& response) {
  if (watch_) watch_(response);
  const auto* work = std::get_if<wire::WorkResponse>(&response.body);
  if (work == nullptr) return;
  for (const wire::Assignment& assignment : work->assignments) {
    // The same core may repeat an assignment whose answer was lost.
    const auto [known, fresh] = assigned_.try_emplace(assignment.attempt, core, WorkerRef{});
    if (!fresh && known->second.first != core)
      world_.Blame(StrCat(ToString(assignment.attempt), " was handed out by two cores"));
  }
}

void GroupRules::OnState(uint64_t member, raft::Index applied,
                         const coordinator::CoordinatorState& state) {
  if (state.refused().count > 0)
    world_.Blame(StrCat("member ", member, ": ", coordinator::DescribeRefused(state.refused())));
  const uint64_t hash = Hash64(coordinator::EncodeState(state.state()));
  const auto [known, fresh] = states_.try_emplace(applied, hash);
  if (!fresh && known->second != hash)
    world_.Blame(StrCat("member ", member, " has a different state after entry ", applied.value));
  for (const auto& [id, job] : state.state().jobs) {
    if (owners_.try_emplace(id, job.owner).first->second != job.owner)
      world_.Blame(StrCat("the owner of ", ToString(id), " has changed to ", job.owner));
  }
}

void GroupRules::OnStored(uint64_t member, const raft::Entry& entry) {
  holders_[{entry.index, entry.term}].insert(member);
}

// The entries reach the first member that applies them in order.
void GroupRules::OnApplied(const raft::Entry& entry) {
  if (entry.index <= applied_) return;
  applied_ = entry.index;
  if (2 * holders_[{entry.index, entry.term}].size() <= members_)
    world_.Blame(StrCat("entry ", entry.index.value, " is committed before a majority has it"));
  Result<wire::Record> record = wire::Decode<wire::Record>(entry.payload);
  if (!record)
    return world_.Blame(StrCat("a committed record is unreadable: ", record.error().text));
  world_.Note(StrCat("  + ", coordinator::Brief(*record)));
  if (const auto* plugin = std::get_if<wire::PluginStored>(&record->body))
    CheckMajorityHas(*plugin);
  committed_.push_back(std::move(*record));
}

void GroupRules::CheckMajorityHas(const wire::PluginStored& plugin) {
  size_t holders = 0;
  for (const MemberDisk* disk : disks_) holders += disk->HasPlugin(plugin.sha256) ? 1 : 0;
  if (2 * holders <= members_)
    world_.Blame(StrCat("a plugin is in the log, but only ", holders, " members have its bytes"));
}

// ---- the group ----------------------------------------------------------------------------------

GroupWorld::GroupWorld(uint64_t seed, bool trace, uint32_t minor)
    : own_world_(std::make_unique<World>(seed, trace)),
      world_(*own_world_),
      setup_{{minor, minor, minor}},
      rules_(world_, setup_.minors.size()) {
  Begin();
}

GroupWorld::GroupWorld(World& world, Carry carry, GroupSetup setup)
    : world_(world),
      carry_(std::move(carry)),
      setup_(std::move(setup)),
      rules_(world_, setup_.minors.size()) {
  Begin();
}

void GroupWorld::Begin() {
  for (uint64_t node = 1; node <= setup_.minors.size(); ++node) {
    nodes_.push_back(node);
    group_.members.push_back({{node}, StrCat("ipc:///", node)});
  }
  for (const uint64_t node : nodes()) members_[node] = std::make_unique<GroupMember>(*this, node);
  for (const uint64_t node : nodes()) member(node).Install(setup_.minors[node - 1]);
  for (const uint64_t node : nodes()) member(node).Start();
}

GroupWorld::~GroupWorld() = default;

uint64_t GroupWorld::leader() const {
  uint64_t newest = 0;
  for (const uint64_t node : nodes()) {
    if (!member(node).up() || !member(node).lead()->takes_requests()) continue;
    if (newest == 0 || member(node).lead()->epoch() > member(newest).lead()->epoch()) newest = node;
  }
  return newest;
}

void GroupWorld::Ask(uint64_t node, std::string request, Answer answer) {
  if (world_.random().Chance(0.01)) return;
  world_.After(world_.Uniform(microseconds(50), milliseconds(2)), nullptr,
               [this, node, request = std::move(request), answer = std::move(answer)]() mutable {
                 member(node).Receive({std::move(request)}, std::move(answer));
               });
}

void GroupWorld::Post(uint64_t from, uint64_t to, Duration leaves_in, std::string message) {
  const size_t bytes = message.size();
  const auto arrive = [this, to, message = std::move(message)] { member(to).Receive(message); };
  if (carry_)
    return world_.After(leaves_in, nullptr, [=, this] { carry_(from, to, bytes, arrive); });
  if (loses_ && world_.random().Chance(0.005)) return;
  world_.After(leaves_in + world_.Uniform(microseconds(50), milliseconds(2)), nullptr, arrive);
}

void GroupWorld::RunFor(Duration duration) {
  RunUntil(duration, [] { return false; });
}

bool GroupWorld::RunUntil(Duration at_most, const std::function<bool()>& done) {
  const Duration end = world_.elapsed() + at_most;
  while (world_.problems().empty() && world_.elapsed() < end) {
    if (done()) return true;
    if (!world_.Step()) return false;
  }
  return done();
}

}  // namespace mr::sim
