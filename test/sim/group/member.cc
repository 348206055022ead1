// One member of a simulated group: the real replica and core, in a model of the server's loop.
#include <algorithm>

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "coordinator/replica/disk_book.h"
#include "test/sim/coordinator.h"
#include "test/sim/group/group.h"
#include "test/support/other_version.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::sim {

using std::chrono::microseconds;
using std::chrono::milliseconds;

// Exchanges encoded messages with the other members. They leave when the member has finished its
// earlier work.
class GroupMember::Mail final : public coordinator::PeerTransport {
 public:
  Mail(GroupMember& member, const coordinator::GroupId& group, const coordinator::DiskId& disk)
      : member_(member), group_(group), disk_(disk) {}
  bool Send(raft::NodeId to, coordinator::PeerBody body) override {
    member_.all_.Post(
        member_.node_, to.value, member_.busy_,
        coordinator::EncodePeerMessage({group_, disk_, {member_.node_}, to, std::move(body)}));
    return true;
  }
  void Broadcast(const coordinator::PeerBody& body) override {
    for (const uint64_t node : member_.all_.nodes())
      if (node != member_.node_) Send({node}, body);
  }
  std::optional<coordinator::PeerMessage> Receive() override {
    if (member_.mail_.empty()) return std::nullopt;
    auto message = coordinator::DecodePeerMessage(member_.mail_.front());
    member_.mail_.pop_front();
    if (!message) member_.all_.world().Blame(message.error().text);
    return std::move(*message);
  }
  uint64_t dropped() const override { return 0; }

 private:
  GroupMember& member_;
  const coordinator::GroupId group_;
  const coordinator::DiskId disk_;
};

class GroupMember::SlowStore final : public coordinator::MemberStore {
 public:
  SlowStore(GroupMember& member, std::unique_ptr<coordinator::DiskStore> disk)
      : member_(member), disk_(std::move(disk)) {}
  Status Persist(const raft::Ready& ready) override {
    if (ready.hard_state || ready.snapshot || !ready.entries.empty())
      member_.busy_ += member_.DiskTime();
    MR_RETURN_IF_ERROR(disk_->Persist(ready));
    for (const raft::EntryPtr& entry : ready.entries)
      member_.all_.rules().OnStored(member_.node_, *entry);
    return {};
  }
  bool WantsSnapshot() const override { return disk_->WantsSnapshot(); }
  Status SaveSnapshot(const raft::SnapshotMeta& meta, std::string_view bytes) override {
    member_.busy_ += member_.DiskTime();
    return disk_->SaveSnapshot(meta, bytes);
  }
  Status AdoptSnapshot(const raft::SnapshotMeta& meta, uint64_t bytes) override {
    return disk_->AdoptSnapshot(meta, bytes);
  }
  Status Idle() override { return disk_->Idle(); }

 private:
  GroupMember& member_;
  const std::unique_ptr<coordinator::DiskStore> disk_;
};

class GroupMember::LocalClock final : public Clock {
 public:
  explicit LocalClock(const GroupMember& member) : member_(member) {}
  Now Read() const override { return {member_.now(), member_.all_.world().now().unix_ms}; }

 private:
  const GroupMember& member_;
};

// What a member reads of the log: a program skips the fields that came after its version.
class GroupMember::KnownFields final : public coordinator::StateMachine {
 public:
  explicit KnownFields(GroupMember& member) : member_(member) {}
  Status Apply(const raft::Entry& command) override {
    member_.all_.rules().OnApplied(command);
    raft::Entry known = command;
    if (const auto record = wire::Decode<wire::Record>(command.payload))
      known.payload = wire::EncodeAt(wire::OwnMinor(), *record);
    return member_.state_->Apply(known);
  }
  std::function<std::string()> Save() override { return member_.state_->Save(); }
  Status Load(std::string_view bytes) override { return member_.state_->Load(bytes); }

 private:
  GroupMember& member_;
};

namespace {

const coordinator::ReplicaOptions kReplicaDefaults;
// With slower syncs, a vote may take longer than the election that it belongs to.
constexpr Duration kHealthySync = milliseconds(100);

raft::StorageOptions StorageOf(uint64_t node, const GroupSetup& setup) {
  raft::StorageOptions storage;
  storage.node = {node};
  storage.segment_bytes = setup.segment_bytes;
  storage.snapshot_log_bytes = setup.snapshot_log_bytes;
  storage.seed = node;
  return storage;
}

}  // namespace

// Creates the directory in the same way as 'mrcoordinator bootstrap'.
GroupMember::GroupMember(GroupWorld& all, uint64_t node)
    : all_(all), node_(node), disk_(all.world()), clock_(std::make_unique<LocalClock>(*this)) {
  raft::StorageOptions storage = StorageOf(node, all.setup());
  storage.cluster = coordinator::GroupIdOf("", all.group(), "");
  raft::Recovered recovered;
  const Status made = disk_.env().CreateDirectories(kMemberDirectory);
  const Status book = coordinator::DiskBook::Create(disk_.env(), kMemberDirectory);
  const auto log = raft::LogStorage::Open(disk_.env(), kMemberDirectory, storage, recovered);
  const raft::Entry first{{1}, {1}, raft::EntryKind::kMembers, ToString(all.group())};
  if (!made || !book || !log || !(*log)->SaveHardState({{1}, {}}) ||
      !(*log)->Append(std::span(&first, 1)) || !(*log)->Sync())
    all.world().Blame("a member's directory cannot be made");
}

GroupMember::~GroupMember() = default;

Duration GroupMember::DiskTime() { return all_.world().Uniform({}, slowest_sync_); }

bool GroupMember::is_healthy() const {
  const bool is_frozen = free_at_ > all_.world().now().mono + kHealthySync;
  return up() && disk_.is_healthy() && slowest_sync_ <= kHealthySync && !is_frozen;
}

void GroupMember::Start() {
  test::own_minor = minor_ = installed_;
  if (const Status opened = Open(); !opened) return EndWith(opened.error());
  disk_.OnStarted();
  lead_ = std::make_unique<coordinator::LeadingCore>(coordinator::LeadingCore::Parts{
      .clock = *clock_,
      .replica = *replica_,
      .state = *state_,
      .options =
          [this] {
            core_ = all_.rules().AddCore(node_, replica_->term().value);
            return all_.setup().core;
          },
      .send = [this](const std::string& token, std::string_view bytes) { Reply(token, bytes); },
      .complete = nullptr,
      .remove_plugin = nullptr,
      .found = {{coordinator::test::PluginHash(), 10}, {kMendedPlugin, 10}}});
  told_to_end_ = has_failed_ = false;
  ++life_;
  free_at_ = all_.world().now().mono;
  Wake({});
}

Status GroupMember::Open() {
  raft::StorageOptions storage = StorageOf(node_, all_.setup());
  storage.create = false;
  MR_ASSIGN_OR_RETURN(auto opened,
                      coordinator::DiskStore::Open(disk_.env(), kMemberDirectory, storage));
  MR_ASSIGN_OR_RETURN(auto book, coordinator::DiskBook::Open(disk_.env(), kMemberDirectory));
  // A write that was reported as failed may have succeeded.
  for (const raft::EntryPtr& entry : opened.restored.entries) all_.rules().OnStored(node_, *entry);

  state_ = std::make_unique<coordinator::CoordinatorState>(/*alone=*/false);
  reader_ = std::make_unique<KnownFields>(*this);
  coordinator::ReplicaOptions options;
  options.self = {node_};
  options.group = all_.group();
  options.client_endpoint = StrCat("ipc:///", node_);
  options.keep_entries = 20;
  auto mail = std::make_unique<Mail>(*this, opened.store->identity().cluster, book->own());
  MR_ASSIGN_OR_RETURN(replica_,
                      coordinator::Replica::Open(
                          options, std::make_unique<SlowStore>(*this, std::move(opened.store)),
                          std::move(opened.restored), *reader_, std::move(mail), std::move(book),
                          [this](uint64_t bound) { return all_.world().random().Below(bound); }));
  return {};
}

void GroupMember::Reply(const std::string& token, std::string_view response) {
  World& world = all_.world();
  if (const auto decoded = wire::Decode<wire::Response>(response))
    all_.rules().OnAnswer(core_, *decoded);
  const auto asker = askers_.find(token);
  if (asker == askers_.end())
    return world.Blame(StrCat("a second answer, or one to an unknown client: ", token));
  world.After(
      busy_ + world.Uniform(microseconds(50), milliseconds(2)), nullptr,
      [answer = std::move(asker->second), bytes = std::string(response)] { answer(bytes); });
  askers_.erase(asker);
}

// The trace has only the error's code, because its text may contain a random temporary name.
void GroupMember::EndWith(const Error& error) {
  all_.world().Note(
      StrCat("member ", node_, up() ? " ends: " : " does not start: ", ErrorCodeName(error.code)));
  if (!disk_.Explains(error)) all_.world().Blame(StrCat("member ", node_, ": ", error.text));
  has_failed_ = true;
  Kill();
}

void GroupMember::Kill() {
  if (!up()) return;
  lead_.reset();
  replica_.reset();
  reader_.reset();
  state_.reset();
  mail_.clear();
  requests_.clear();
  askers_.clear();
  long_step_.reset();
  ++life_;
}

void GroupMember::LosePower() {
  Kill();
  disk_.LosePower();
}

void GroupMember::Freeze(Duration duration) {
  free_at_ = std::max(free_at_, all_.world().now().mono + duration);
}

void GroupMember::Receive(std::string message) {
  if (!up()) return;
  mail_.push_back(std::move(message));
  Wake({});
}

void GroupMember::Receive(Incoming request, GroupWorld::Answer answer) {
  if (!up()) return;
  const std::string token = StrCat(next_token_++);
  askers_.emplace(token, std::move(answer));
  requests_.emplace_back(token, std::move(request));
  Wake({});
}

void GroupMember::Wake(Duration in) {
  const Duration busy = std::max<Duration>(free_at_ - all_.world().now().mono, Duration::zero());
  all_.world().After(std::max(in, busy), nullptr, [this, life = life_] {
    if (life != life_ || !up()) return;
    if (all_.world().now().mono < free_at_) return Wake({});  // frozen, or another turn came first
    Turn();
  });
}

// One iteration of the loop in Server::Run, and of the one in Replica::Run.
void GroupMember::Turn() {
  test::own_minor = minor_;
  busy_ = worked_ = {};
  const Status done = Work();
  const Duration busy = std::exchange(busy_, {});
  free_at_ = std::max(free_at_, all_.world().now().mono + busy);
  if (!done) return EndWith(done.error());
  if (lead_->done()) Kill();
}

Status GroupMember::Work() {
  MR_RETURN_IF_ERROR(replica_->Receive());
  while (!requests_.empty() && !long_step_) {
    const auto [token, incoming] = std::move(requests_.front());
    requests_.pop_front();
    Handle(token, incoming);
  }
  if (now() >= replica_->next_tick()) Wake(busy_ + kReplicaDefaults.tick);
  replica_->Tick(now());

  const raft::Index before = replica_->applied();
  MR_RETURN_IF_ERROR(long_step_ && now() < long_step_->end ? RunConsensusAlone() : FinishStep());
  if (replica_->applied() != before) all_.rules().OnState(node_, replica_->applied(), *state_);
  return {};
}

void GroupMember::Handle(const std::string& token, const Incoming& incoming) {
  auto request = wire::Decode<wire::Request>(incoming.bytes);
  if (!request) return all_.world().Blame(request.error().text);
  const coordinator::CoordinatorCore* core = lead_->core();
  const bool is_checked = incoming.is_forbidden && core != nullptr;
  const std::string before = is_checked ? coordinator::EncodeState(core->state()) : "";
  const uint64_t last_job = core == nullptr ? 0 : core->state().last_job;

  lead_->OnRequest({token, std::move(*request), incoming.sender});

  if (is_checked && coordinator::EncodeState(core->state()) != before)
    all_.world().Blame(StrCat("a forbidden request of ", incoming.sender.name, " had an effect"));
  const StepCost& cost = all_.setup().cost;
  const bool has_new_job = core != nullptr && core->state().last_job != last_job;
  const uint64_t bytes = incoming.bytes.size() + (has_new_job ? cost.submission_bytes : 0);
  Spend(cost.request + cost.kilobyte * static_cast<int64_t>(bytes) / 1024 +
        std::exchange(extra_cost_, {}));
}

// Work of less than a tick simply delays the whole member, which saves events.
void GroupMember::Spend(Duration cost) {
  worked_ += cost;
  if (worked_ < kReplicaDefaults.tick) {
    busy_ += cost;
    return;
  }
  all_.world().Note(StrCat("member ", node_, " is busy for ",
                           std::chrono::duration_cast<milliseconds>(cost).count(), " ms"));
  long_step_ = {now(), now() + cost};
  Wake(busy_ + cost);
}

// Models Replica::WatchOwner, which needs a real thread and a real clock.
Status GroupMember::RunConsensusAlone() {
  if (now() - long_step_->begin >= kReplicaDefaults.absent_owner && !replica_->handing_over())
    replica_->HandOver();
  return replica_->Pump();
}

Status GroupMember::FinishStep() {
  long_step_.reset();
  if (std::exchange(told_to_end_, false)) lead_->End();
  lead_->Tick(/*heard_everybody=*/requests_.empty());
  const uint64_t records = lead_->records_total();
  MR_RETURN_IF_ERROR(lead_->Flush());
  if (lead_->records_total() > records)
    Spend(all_.setup().cost.record * static_cast<int64_t>(lead_->records_total() - records));
  if (!requests_.empty()) Wake({});
  return {};
}

}  // namespace mr::sim
