// Any requests, in any order, from anyone, for the coordinator's core. The input is a list of
// choices: what happens next, who sends it, and which of the ids that the core has given out, or of
// a few others, it names.
#include <algorithm>
#include <concepts>
#include <map>
#include <optional>
#include <type_traits>
#include <variant>

#include "common/base/logging.h"
#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "coordinator/core/requests/permit.h"
#include "test/fuzz/fuzz.h"
#include "test/support/manual_clock.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::fuzz {
namespace {

using namespace mr::coordinator;

constexpr int kMaxSteps = 200;

// What a sender can know.
struct Known {
  std::vector<JobId> jobs{{1, 0}, {9, 9}};
  std::vector<AttemptId> attempts{{}};
  std::vector<WorkerRef> workers{{}};
};

class Choices {
 public:
  Choices(std::string_view input, const Known& known) : input_(input), known_(known) {}
  bool at_end() const { return input_.empty(); }

  size_t Below(size_t count) {
    if (input_.empty()) return 0;
    const size_t chosen = static_cast<uint8_t>(input_.front()) % count;
    input_.remove_prefix(1);
    return chosen;
  }
  template <class T>
  const T& Of(const std::vector<T>& list) {
    return list[Below(list.size())];
  }
  // Mostly one of the newest, because nothing comes of old ids.
  template <class T>
  const T& Recent(const std::vector<T>& list) {
    return Below(8) == 0 ? Of(list)
                         : list[list.size() - 1 - Below(std::min<size_t>(list.size(), 3))];
  }

  // ---- values of all types

  void Fill(bool& value) { value = Below(2) == 1; }
  void Fill(std::string& value) {
    value = Of(
        std::vector<std::string>{"", "w1", "w2", "alice", test::PluginHash(), "/out1", "\x1b[2J"});
  }
  void Fill(Secret& value) { value = Secret("secret"); }
  void Fill(JobId& value) { value = Recent(known_.jobs); }
  void Fill(AttemptId& value) {
    value = Recent(known_.attempts);
    if (Below(8) == 0) Fill(value.task);
  }
  void Fill(TaskId& value) {
    Fill(value.job);
    value.phase = static_cast<Phase>(Below(3));
    value.index = static_cast<uint32_t>(Below(4));
  }
  void Fill(WorkerRef& value) { value = Recent(known_.workers); }
  template <class Tag>
  void Fill(StrongId<Tag>& value) {
    value.value = Below(4);
  }
  template <class E>
    requires std::is_enum_v<E>
  void Fill(E& value) {
    value = static_cast<E>(Below(8));
  }
  template <std::integral T>
  void Fill(T& value) {
    value = static_cast<T>(Of(std::vector<uint64_t>{0, 1, 2, 3, 1000, UINT64_MAX}));
  }
  template <class T>
  void Fill(std::optional<T>& value) {
    if (Below(2) == 1) Fill(value.emplace());
  }
  template <class T>
  void Fill(std::vector<T>& value) {
    for (size_t left = Below(3); left > 0; --left) Fill(value.emplace_back());
  }
  void Fill(wire::Sizes& value) {
    std::vector<uint64_t> values;
    Fill(values);
    value = values;
  }
  template <class K, class V>
  void Fill(std::map<K, V>& value) {
    if (Below(2) == 0) return;
    K key{};
    Fill(key);
    Fill(value[key]);
  }
  template <class... Ts>
  void Fill(CompiledVariant<Ts...>& value) {
    size_t left = Below(sizeof...(Ts));
    ((left-- == 0 ? Fill(value.template emplace<Ts>()) : void()), ...);
  }
  template <wire::Struct T>
  void Fill(T& value) {
    MrVisit(value, [&](auto&... field) { (Fill(field), ...); });
  }

  // ---- values that would be refused if all of their fields were arbitrary

  void Fill(wire::JobSpec& value) {
    const auto maps = static_cast<uint32_t>(1 + Below(3));
    const auto reducers = static_cast<uint32_t>(Below(3));
    value = test::MakeSpec(maps, reducers, StrCat("/out", Below(3)));
    if (Below(4) == 0) Fill(value.config);
  }
  void Fill(wire::AttemptOutcome& value) {
    AttemptId attempt;
    Fill(attempt);
    wire::FailureCause cause{};
    Fill(cause);
    value = Below(2) == 0 ? test::MakeFailure(attempt, cause, "bad luck")
                          : test::MakeSuccess(attempt, static_cast<uint32_t>(Below(3)));
    if (Below(8) == 0) Fill(value.result);
  }
  void Fill(wire::RegisterRequest& value) {
    Fill(value.name);
    value.data_endpoint = value.name;
    value.slots = static_cast<uint32_t>(1 + Below(3));
    Fill(value.running);
    Fill(value.map_outputs);
  }

 private:
  std::string_view input_;
  const Known& known_;
};

class Conversation {
 public:
  explicit Conversation(std::string_view input)
      : choices_(input, known_), core_({}, clock_.Read()) {}

  void Run() {
    Feed(BlobStored{test::PluginHash(), 10});
    for (int step = 0; step < kMaxSteps && !choices_.at_end(); ++step) {
      if (choices_.Below(8) == 0) {
        clock_.Advance(std::chrono::milliseconds(100) * (1 + choices_.Below(100)));
        Feed(Tick{});
      } else {
        Ask();
      }
    }
    invariants_.CheckReplay(core_);
    for (const std::string& problem : invariants_.problems()) LOG(FATAL) << problem;
  }

 private:
  void Ask() {
    const std::vector<wire::Principal> senders = {
        wire::Principal::Owner(),          {"alice", {wire::Role::kSubmit}},
        {"bob", {wire::Role::kSubmit}},    {"eve", {wire::Role::kView}},
        {"host1", {wire::Role::kWorker}},  {"host2", {wire::Role::kWorker}},
        {"member", {wire::Role::kMember}}, {},
    };
    wire::Request request;
    request.client = 1 + choices_.Below(3);
    request.request_id = last_request_ += choices_.Below(8) == 0 ? 0 : 1;
    const wire::Principal sender = choices_.Below(2) == 0 ? senders[0] : choices_.Of(senders);
    ChooseBody(request.body);
    // The server does not pass on what it cannot decode.
    if (!wire::Decode<wire::Request>(wire::Encode(request))) return;
    const bool may = Permit(sender, request.body, core_.state()).has_value();
    const Actions actions = Feed(RequestReceived{"asker", request, sender});
    if (may) return;
    CHECK(actions.records.empty())
        << sender.name << " has changed something: " << wire::Describe(request);
    CHECK_EQ(actions.replies.size(), 1u);
    CHECK(std::holds_alternative<wire::ErrorResponse>(actions.replies[0].response.body));
  }

  // Jobs make progress only if the requests of workers are frequent.
  void ChooseBody(wire::RequestBody& body) {
    switch (choices_.Below(8)) {
      case 0:
        return choices_.Fill(body.emplace<wire::SubmitJobRequest>());
      case 1:
      case 2:
        return choices_.Fill(body.emplace<wire::WorkRequest>());
      case 3:
      case 4:
        return choices_.Fill(body.emplace<wire::ReportRequest>());
      default:
        return choices_.Fill(body);
    }
  }

  Actions Feed(const Event& event) {
    Actions actions = core_.Step(clock_.Read(), event);
    invariants_.Check(actions, core_);
    for (const Reply& reply : actions.replies) Learn(reply.response.body);
    return actions;
  }

  void Learn(const wire::ResponseBody& answer) {
    if (const auto* submitted = std::get_if<wire::SubmitJobResponse>(&answer))
      known_.jobs.push_back(submitted->job);
    if (const auto* session = std::get_if<wire::RegisterResponse>(&answer))
      known_.workers.push_back(session->worker);
    const auto* work = std::get_if<wire::WorkResponse>(&answer);
    if (work == nullptr) return;
    for (const wire::Assignment& one : work->assignments) known_.attempts.push_back(one.attempt);
  }

  Known known_;
  Choices choices_;
  ManualClock clock_;
  CoordinatorCore core_;
  test::Invariants invariants_;
  uint64_t last_request_ = 1;
};

}  // namespace

void OneInput(std::string_view bytes) { Conversation(bytes).Run(); }

std::vector<std::string> Seeds() {
  std::vector<std::string> seeds;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Random random(seed);
    std::string& choices = seeds.emplace_back(2000, '\0');
    for (char& choice : choices) choice = static_cast<char>(random.Below(256));
  }
  return seeds;
}

}  // namespace mr::fuzz
