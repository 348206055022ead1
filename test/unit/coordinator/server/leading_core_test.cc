// Drives a LeadingCore step by step on an in-memory log: what it answers, when, and how log entries
// change the state.
#include "coordinator/server/leading_core.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "common/wire/request_size.h"
#include "test/support/manual_clock.h"
#include "test/unit/coordinator/support/script.h"
#include "test/unit/coordinator/support/watched_store.h"

namespace mr::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;

// Keeps the last command written.
std::unique_ptr<MemberStore> StoreOfLastEntry(raft::EntryPtr& last) {
  return std::make_unique<test::WatchedStore>(
      [&last, parts = std::make_shared<CommandParts>()](const raft::Ready& ready) {
        for (const raft::EntryPtr& entry : ready.entries)
          if (const raft::Entry* command = parts->Add(*entry))
            last = std::make_shared<const raft::Entry>(*command);
        return Status();
      });
}

class LeadingCoreTest : public ::testing::Test {
 protected:
  LeadingCoreTest() {
    EXPECT_TRUE(lead_.Flush().has_value());
    EXPECT_TRUE(lead_.takes_requests());
  }
  void Ask(const std::string& token, wire::RequestBody body) {
    wire::Request request;
    request.client = 7;
    request.request_id = ++requests_;
    request.body = std::move(body);
    lead_.OnRequest({token, std::move(request), wire::Principal::Owner()});
  }
  template <class R>
  const R& Answer(const std::string& token) {
    EXPECT_TRUE(lead_.Flush().has_value());
    static const R kNone{};
    const auto found = answers_.find(token);
    if (found == answers_.end()) {
      ADD_FAILURE() << "no answer for " << token;
      return kNone;
    }
    const R* body = std::get_if<R>(&found->second.body);
    if (body == nullptr) ADD_FAILURE() << wire::Describe(found->second).substr(0, 1000);
    return body == nullptr ? kNone : *body;
  }
  WorkerRef Register(const std::string& name) {
    wire::RegisterRequest request;
    request.name = name;
    request.slots = 1;
    Ask("register", std::move(request));
    return Answer<wire::RegisterResponse>("register").worker;
  }
  bool Alive() { return lead_.core()->workers().alive_count() == 1; }

  ManualClock clock_;
  CoordinatorState state_{/*alone=*/true};
  raft::EntryPtr last_entry_;
  std::unique_ptr<Replica> replica_ =
      *Replica::Open({}, StoreOfLastEntry(last_entry_), {}, state_, nullptr, nullptr,
                     [](uint64_t /*bound*/) { return uint64_t{0}; });
  std::map<std::string, wire::Response> answers_;
  uint64_t requests_ = 0;
  LeadingCore lead_{{.clock = clock_,
                     .replica = *replica_,
                     .state = state_,
                     .options = [] { return CoreOptions{}; },
                     .send =
                         [this](const std::string& token, std::string_view bytes) {
                           const auto response = wire::Decode<wire::Response>(bytes);
                           if (response) answers_[token] = *response;
                           EXPECT_TRUE(response.has_value()) << response.error().text;
                         },
                     .complete = nullptr,
                     .remove_plugin = nullptr,
                     .found = {{test::PluginHash(), 10}}}};
};

// ---- time ---------------------------------------------------------------------------------------

TEST_F(LeadingCoreTest, Tick_WaitsForReportsThatLieUnread) {
  const WorkerRef worker = Register("w1");
  for (int i = 0; i < 99; ++i) {
    clock_.Advance(milliseconds(100));
    lead_.Tick(/*heard_everybody=*/true);
  }
  ASSERT_TRUE(Alive());
  clock_.Advance(milliseconds(200));  // its lease has expired, but its report is waiting unread
  lead_.Tick(/*heard_everybody=*/false);
  EXPECT_TRUE(Alive());
  wire::ReportRequest report;
  report.worker = worker;
  Ask("report", std::move(report));
  lead_.Tick(/*heard_everybody=*/true);
  EXPECT_TRUE(Alive());
}

// Otherwise no lease would ever expire under constant load.
TEST_F(LeadingCoreTest, Tick_ComesAfterALeaseWhateverIsUnread) {
  Register("w1");
  uint64_t steps = lead_.steps_total();
  for (int i = 0; i < 10; ++i) {
    clock_.Advance(seconds(1));
    lead_.Tick(/*heard_everybody=*/false);
  }
  EXPECT_EQ(lead_.steps_total(), steps);
  clock_.Advance(seconds(1));
  lead_.Tick(/*heard_everybody=*/false);
  EXPECT_EQ(lead_.steps_total(), steps + 1);
  EXPECT_TRUE(Alive()) << "its reports may be waiting unread";
}

// ---- requests -----------------------------------------------------------------------------------

TEST_F(LeadingCoreTest, SupersededRequests_AreForgotten) {
  const WorkerRef worker = Register("w1");
  for (int i = 0; i < 100; ++i) {
    wire::WorkRequest work;
    work.worker = worker;
    work.free_slots = 1;
    Ask(StrCat("work", i), std::move(work));
    ASSERT_TRUE(lead_.Flush().has_value());
    EXPECT_LE(lead_.open_requests(), 1u);
  }
  Register("w1");
  EXPECT_EQ(lead_.open_requests(), 0u) << "the new session replaces the held request";
}

TEST_F(LeadingCoreTest, AnswerThatIsTooLarge_SaysSo) {
  lead_.Answer("blob", 1, wire::GetBlobResponse{1, std::string(wire::kMaxMessageBytes, 'x')});
  EXPECT_THAT(Answer<wire::ErrorResponse>("blob").text, HasSubstr("at most 64.0 MiB can be sent"));
}

// The new plugin's name becomes one of the job's options, which are sent to every task.
TEST_F(LeadingCoreTest, LongNameOfAPlugin_IsRefused) {
  Ask("submit", wire::SubmitJobRequest{test::MakeSpec(1, 1), false, 1});
  wire::SetJobRequest set;
  set.job = Answer<wire::SubmitJobResponse>("submit").job;
  set.plugin_sha256 = test::PluginHash();
  set.plugin_name.assign(4097, 'x');
  Ask("set", std::move(set));
  EXPECT_THAT(Answer<wire::ErrorResponse>("set").text, HasSubstr("4097 bytes; the limit is 4096"));
}

// ---- written records are readable ---------------------------------------------------------------

uint64_t BytesOf(const wire::JobSpec& spec) {
  wire::Request request;
  request.body = wire::SubmitJobRequest{spec, false, 1};
  return wire::Encode(request).size();
}

wire::Request SubmitOf(uint64_t bytes) {
  wire::Request request;
  request.client = 7;
  request.request_id = 1000;
  wire::SubmitJobRequest submit{test::MakeSpec(1, 1), false, 1};
  constexpr uint64_t kPath = 4000;
  const wire::InputFile file{"/" + std::string(kPath - 1, 'p'), "", 0, 1, wire::Compression::kNone};
  const uint64_t each = BytesOf({{}, {file}}) - BytesOf({{}, {}});
  submit.spec.inputs.insert(submit.spec.inputs.end(), bytes / each - 1, file);
  request.body = submit;
  // Fill the rest by extending long paths, so that the encoding of their length stays the same.
  uint64_t rest = bytes - wire::Encode(request).size();
  for (size_t i = 1; rest > 0; ++i) {
    const uint64_t now = std::min<uint64_t>(rest, 90);
    std::get<wire::SubmitJobRequest>(request.body).spec.inputs[i].path.append(now, 'p');
    rest -= now;
  }
  return request;
}

TEST_F(LeadingCoreTest, LargestRequests_CanBeReadBackFromTheLog) {
  for (const uint64_t bytes :
       {wire::kMaxRequestBytes - 8, wire::kMaxRequestBytes - 1, wire::kMaxRequestBytes}) {
    const std::string encoded = wire::Encode(SubmitOf(bytes));
    ASSERT_EQ(encoded.size(), bytes);
    auto request = wire::Decode<wire::Request>(encoded);
    ASSERT_TRUE(request.has_value()) << request.error().text;
    request->request_id = bytes;
    std::get<wire::SubmitJobRequest>(request->body).spec.config.writing.output_dir =
        StrCat("/out", bytes % 10);
    lead_.OnRequest({"submit", std::move(*request), wire::Principal::Owner()});
    const JobId job = Answer<wire::SubmitJobResponse>("submit").job;

    const auto record = wire::Decode<wire::Record>(last_entry_->payload);
    ASSERT_TRUE(record.has_value()) << record.error().text;
    EXPECT_EQ(std::get<wire::JobSubmitted>(record->body).job, job);
  }
  EXPECT_FALSE(wire::Decode<wire::Request>(wire::Encode(SubmitOf(wire::kMaxRequestBytes + 100)))
                   .has_value());
}

// ---- invalid entries ----------------------------------------------------------------------------

class StateOfTheLog : public ::testing::Test {
 protected:
  Status Apply(std::string payload) {
    return state_.Apply({{++index_}, {1}, raft::EntryKind::kCommand, std::move(payload)});
  }
  Status Apply(wire::RecordBody body) { return Apply(wire::Encode(wire::Record{std::move(body)})); }
  CoordinatorState state_{/*alone=*/false};
  uint64_t index_ = 0;
};
using LeadingCoreStateTest = StateOfTheLog;

TEST_F(LeadingCoreStateTest, EntryThatDoesNotFit_HasNoEffectAndIsTold) {
  ASSERT_TRUE(Apply(wire::PluginStored{test::PluginHash(), 10}).has_value());
  const std::string before = state_.Save()();
  EXPECT_TRUE(Apply(wire::JobEnded{JobId{5}, 1, ""}).has_value())
      << "an invalid entry must not stop the member";
  EXPECT_TRUE(Apply("these are not a record's bytes").has_value());
  EXPECT_EQ(state_.Save()(), before);
  EXPECT_EQ(state_.refused().count, 2u);
  EXPECT_EQ(state_.refused().newest.value, 3u);
  EXPECT_THAT(DescribeRefused(state_.refused()),
              HasSubstr("2 entries of the coordinator's log did not match its state"));
  EXPECT_TRUE(Apply(wire::PluginStored{std::string(64, 'b'), 10}).has_value());
  EXPECT_EQ(state_.state().plugins.size(), 2u) << "later entries must still apply";
}

// Another member may have the newer version and apply the entry, so skipping it would make the
// states differ.
TEST_F(LeadingCoreStateTest, EntryOfANewerVersion_EndsTheMember) {
  std::string newer = wire::Encode(wire::Record{wire::PluginStored{test::PluginHash(), 10}});
  newer[1] = 2;
  const Status applied = Apply(newer);
  ASSERT_FALSE(applied.has_value());
  EXPECT_THAT(applied.error().text, HasSubstr("If a newer version wrote it"));
}

// The records after this one may have fields that this program would drop.
TEST_F(LeadingCoreStateTest, RaisedVersion_EndsAnOlderMember) {
  const Status applied = Apply(wire::VersionRaised{wire::OwnMinor() + 1});
  ASSERT_FALSE(applied.has_value());
  EXPECT_THAT(
      applied.error().text,
      HasSubstr(StrCat("entry 1 cannot be applied: from here on, the log has protocol ",
                       wire::ProtocolText(wire::OwnMinor() + 1), ", and this program speaks ",
                       wire::ProtocolText(wire::OwnMinor()))));
  EXPECT_EQ(state_.state().minor, 0u);
  EXPECT_TRUE(Apply(wire::VersionRaised{0}).has_value()) << "it never falls";
  EXPECT_EQ(state_.refused().count, 1u);
}

}  // namespace
}  // namespace mr::coordinator
