// Programs with messages of layout 1 claim protocol 1 too. Today's recognise them.
#include "common/net/old_peer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>
#include <set>
#include <thread>

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "common/wire/msgpack_reader.h"
#include "coordinator/raft/crc32c.h"
#include "coordinator/replica/peer_links.h"
#include "coordinator/server/dispatcher.h"
#include "test/support/log_lines.h"
#include "test/support/manual_clock.h"
#include "test/support/memory_env.h"
#include "test/unit/coordinator/migration/old_layout.h"
#include "test/unit/coordinator/support/memory_group.h"

namespace mr::coordinator {
namespace {

using testing::HasSubstr;

// The values of a message from front to back: "[5 1 1 7 'text'" for an array of five.
std::vector<std::string> ValuesOf(std::string_view bytes) {
  using Kind = wire::fields::Head::Kind;
  std::vector<std::string> values;
  for (wire::fields::Reader reader(bytes); reader.left() > 0;) {
    const wire::fields::Head head = reader.Next();
    values.push_back(head.kind == Kind::kText
                         ? std::string(head.text)
                         : StrCat(head.kind == Kind::kArray ? "[" : "", head.number));
  }
  return values;
}

// The answer of a group's leader.
std::string AnswerTo(const std::string& request) {
  const ManualClock clock;
  CoordinatorState state(/*alone=*/false);
  test::MemoryGroup group(state);
  mr::test::MemoryEnv env;
  BlobStore blobs = BlobStore::Open(env, "/blobs", false).value();
  std::string answer;
  Dispatcher dispatcher({.clock = clock,
                         .replica = group.leader(),
                         .state = state,
                         .blobs = blobs,
                         .options = [] { return CoreOptions(); },
                         .send = [&](const std::string&, std::string_view to) { answer = to; }});
  std::optional<Dispatcher::Incoming> incoming{
      {.token = {"t"}, .bytes = request, .principal = wire::Principal::Owner(), .address = "here"}};
  dispatcher.HandleRequests([&] { return std::exchange(incoming, std::nullopt); });
  return answer;
}

TEST(OldPeer, OldClientOrWorker_GetsAnAnswerInItsLayoutThatNamesIt) {
  const std::set<std::string> of_workers = {"Request.GetBlobRequest", "Request.RegisterRequest",
                                            "Request.WorkRequest", "Request.ReportRequest"};
  const auto messages = mr::test::OldMessages();
  int kinds = 0;
  for (const auto& [name, request] : messages) {
    if (!name.starts_with("Request.")) continue;
    ++kinds;
    const std::string advice = of_workers.contains(name) ? "upgrade mrworker" : "upgrade mrsubmit";
    const mr::test::LogLines log;
    // Like the release's own ErrorResponse, with the request's id and epoch.
    const std::vector<std::string> asked = ValuesOf(request);
    std::vector<testing::Matcher<std::string>> wanted;
    for (const std::string& value : ValuesOf(messages.at("Response.ErrorResponse")))
      wanted.emplace_back(value);
    wanted.at(3) = asked.at(5);
    wanted.at(4) = asked.at(6);
    wanted.at(9) = StrCat(static_cast<int>(ErrorCode::kUnsupported));
    wanted.at(10) = HasSubstr(advice);
    EXPECT_THAT(ValuesOf(AnswerTo(request)), testing::ElementsAreArray(wanted)) << name;
    EXPECT_THAT(log.text(), HasSubstr("from here: it is from an older release; " + advice));
  }
  EXPECT_EQ(kinds, 17);
}

TEST(OldPeer, OldCoordinator_IsRecognisedByEveryResponse) {
  int kinds = 0;
  for (const auto& [name, response] : mr::test::OldMessages()) {
    if (!name.starts_with("Response.")) continue;
    ++kinds;
    EXPECT_THAT(net::OldCoordinatorError(response, "tcp://a:1").value_or(Error()).text,
                HasSubstr("upgrade mrcoordinator"));
  }
  EXPECT_EQ(kinds, 19);
}

TEST(OldPeer, TodaysMessages_AreNotTakenForOldOnes) {
  EXPECT_FALSE(net::RefuseOldRequest(wire::Encode(wire::Request())).has_value());
  EXPECT_FALSE(net::OldCoordinatorError(wire::Encode(wire::Response()), "").has_value());
}

// Member 1 is real; the test plays member 2 with raw bytes.
class OldMemberTest : public testing::Test {
 protected:
  ~OldMemberTest() override { (void)PosixEnv().RemoveTree(directory_); }

  static std::string Bytes(PeerBody body) {
    return EncodePeerMessage({{}, {}, {2}, {1}, std::move(body)});
  }
  static PeerBody Heartbeat(uint64_t term) {
    return raft::Message{{2}, {1}, {term}, raft::Heartbeat{}};
  }
  // Ends after the count of workers.
  static std::string OldHello() {
    std::string bytes = Bytes(PeerHello{"tcp://b:4610", {{3}, 7}});
    bytes.resize(bytes.size() - 8);
    const auto length = static_cast<uint32_t>(bytes.size() - 72);
    std::memcpy(&bytes[64], &length, sizeof length);
    const uint32_t crc = raft::Crc32c(bytes.substr(72), raft::Crc32c(bytes.substr(0, 68)));
    std::memcpy(&bytes[68], &crc, sizeof crc);
    return bytes;
  }

  template <class Done>
  static bool Eventually(const Done& done) {
    for (int tries = 0; tries < 20'000; ++tries) {
      if (done()) return true;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return false;
  }

  // Returns how many of `messages` member 1 accepts. A sentinel that always passes follows them.
  size_t Heard(std::vector<std::string> messages) {
    messages.push_back(Bytes(DiskSilence{}));
    for (const std::string& bytes : messages)
      EXPECT_TRUE(Eventually([&] { return channel_->Send(bytes).has_value(); }));
    size_t heard = 0;
    EXPECT_TRUE(Eventually([&] {
      const auto message = links_->Receive();
      if (message && std::holds_alternative<DiskSilence>(message->body)) return true;
      heard += message ? 1 : 0;
      return false;
    }));
    return heard;
  }

  const std::string directory_ = CreateTemporaryDirectory("/tmp/mr-old-peer-").value();
  const Group group_ = ParseGroup(StrCat("1=ipc://", directory_, "/1,2=ipc://", directory_,
                                         "/2,3=ipc://", directory_, "/3"))
                           .value();
  net::NetContext context_;
  const std::unique_ptr<net::DataServer> server_ =
      net::DataServer::Bind(context_, group_.members[1].endpoint, 1000).value();
  const std::unique_ptr<PeerLinks> links_ = PeerLinks::Open(context_, group_, {1}, {}, {}).value();
  const std::unique_ptr<net::DataChannel> channel_ =
      net::DataChannel::Connect(context_, group_.members[0].endpoint, 1000).value();
};

TEST_F(OldMemberTest, IsNamedAndIgnoredUntilItIsUpgraded) {
  const mr::test::LogLines log;
  ASSERT_TRUE(Eventually([&] { return links_->Send({2}, Heartbeat(1)); }));
  EXPECT_EQ(Heard({Bytes(Heartbeat(1))}), 0u) << "before its first hello, it may be an old one";
  EXPECT_EQ(log.text(), "");

  EXPECT_EQ(Heard({OldHello(), Bytes(Heartbeat(2)), OldHello()}), 0u);
  EXPECT_THAT(log.text(), testing::MatchesRegex("member 2 is from an older release[^\n]*"
                                                "upgrade mrcoordinator on member 2[^\n]*\n"));
  EXPECT_FALSE(links_->Send({2}, Heartbeat(2)));
  EXPECT_TRUE(links_->Send({2}, PeerHello{})) << "after its upgrade, it must hear this member";

  EXPECT_EQ(Heard({Bytes(PeerHello{}), Bytes(Heartbeat(3))}), 2u);
  EXPECT_TRUE(links_->Send({2}, Heartbeat(3)));
}

}  // namespace
}  // namespace mr::coordinator
