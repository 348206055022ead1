#include "test/unit/coordinator/support/memory_group.h"

#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "test/unit/coordinator/support/watched_store.h"

namespace mr::coordinator::test {
namespace {

class NoState final : public StateMachine {
 public:
  Status Apply(const raft::Entry& /*command*/) override { return {}; }
  std::function<std::string()> Save() override { return nullptr; }
  Status Load(std::string_view /*bytes*/) override { return {}; }
};

StateMachine& Stateless() {
  static NoState machine;
  return machine;
}

}  // namespace

class MemoryGroup::Links final : public PeerTransport {
 public:
  Links(MemoryGroup& all, uint64_t node) : all_(all), node_(node) {}
  bool Send(raft::NodeId to, PeerBody body) override {
    all_.Deliver(node_, to.value, std::move(body));
    return true;
  }
  void Broadcast(const PeerBody& body) override {
    for (const uint64_t node : {1, 2, 3})
      if (node != node_) Send({node}, body);
  }
  std::optional<PeerMessage> Receive() override {
    if (node_ == 1) RunFollowers();
    const std::scoped_lock lock(all_.mutex_);
    std::deque<PeerMessage>& mail = all_.mail_[node_];
    if (mail.empty()) return std::nullopt;
    PeerMessage message = std::move(mail.front());
    mail.pop_front();
    return message;
  }
  uint64_t dropped() const override { return 0; }

 private:
  void RunFollowers() {
    for (const uint64_t node : {2, 3}) {
      Replica& follower = *all_.replicas_.at(node);
      const auto news = follower.Receive();
      CHECK(news.has_value() && follower.Pump().has_value());
      const std::scoped_lock lock(all_.mutex_);
      all_.plugin_messages_ += news->size();
    }
  }

  MemoryGroup& all_;
  const uint64_t node_;
};

MemoryGroup::MemoryGroup() : MemoryGroup(Stateless()) {}

// Only member 1 gets ticks, so only it campaigns.
MemoryGroup::MemoryGroup(StateMachine& machine) {
  for (const uint64_t node : {1, 2, 3}) Open(node, node == 1 ? machine : Stateless());
  Run(100);
  CHECK(leader().leading());
}

MemoryGroup::~MemoryGroup() = default;

void MemoryGroup::Open(uint64_t node, StateMachine& machine) {
  const std::string directory = StrCat("/", node);
  CHECK(env_.CreateDirectories(directory) && DiskBook::Create(env_, directory));
  raft::Restored restored;
  restored.hard_state = {{1}, {}};
  restored.entries.push_back(std::make_shared<const raft::Entry>(
      raft::Entry{{1}, {1}, raft::EntryKind::kMembers, ToString(group_)}));
  ReplicaOptions options;
  options.self = {node};
  options.group = group_;
  const auto store = [this, node](const raft::Ready& ready) {
    const std::scoped_lock lock(mutex_);
    if (node == 2) stored_.insert(stored_.end(), ready.entries.begin(), ready.entries.end());
    return Status();
  };
  replicas_[node] =
      Replica::Open(options, std::make_unique<WatchedStore>(store), std::move(restored), machine,
                    std::make_unique<Links>(*this, node), DiskBook::Open(env_, directory).value(),
                    [](uint64_t /*bound*/) { return uint64_t{0}; })
          .value();
}

void MemoryGroup::Run(uint32_t ticks) {
  for (uint32_t tick = 0; tick < ticks; ++tick) {
    now_ += ReplicaOptions().tick;
    CHECK(leader().Receive().has_value());
    leader().Tick(now_);
    CHECK(leader().Pump().has_value());
  }
}

void MemoryGroup::Deliver(uint64_t from, uint64_t to, PeerBody body) {
  const std::scoped_lock lock(mutex_);
  if (drops_entries_ && LaneOf(body) == PeerLane::kEntries) return;
  mail_[to].push_back({{}, {}, {from}, {to}, std::move(body)});
}

void MemoryGroup::DropEntries(bool drop) {
  const std::scoped_lock lock(mutex_);
  drops_entries_ = drop;
}

void MemoryGroup::SendFrom(uint64_t follower, PeerBody body) {
  Deliver(follower, 1, std::move(body));
}

std::vector<raft::EntryPtr> MemoryGroup::stored() const {
  const std::scoped_lock lock(mutex_);
  return stored_;
}

size_t MemoryGroup::plugin_messages() const {
  const std::scoped_lock lock(mutex_);
  return plugin_messages_;
}

}  // namespace mr::coordinator::test
