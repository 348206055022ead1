// Who may connect with which keys.
#include <gmock/gmock.h>
#include <unistd.h>

#include <fstream>
#include <list>

#include "common/base/mutex.h"
#include "common/net/connection_owners.h"
#include "common/net/context.h"
#include "common/net/data_channel.h"
#include "common/socket/handshakes.h"
#include "net_testing.h"
#include "test/support/owner_keys.h"

#if defined(__SANITIZE_ADDRESS__)
// By default, 256 MB of freed memory stay resident, which is more than the tests below allow.
extern "C" [[gnu::visibility("default")]] const char* __asan_default_options() {
  return "quarantine_size_mb=8";
}
#endif

namespace mr::net {
namespace {

Security ClientOf(const KeyPair& own, const KeyPair& server) {
  return {own, server.public_key, {}};
}

TEST(Security, Curve_AllowedKeyComesIn) {
  const KeyPair server_keys = *MakeKeyPair();
  const KeyPair client_keys = *MakeKeyPair();
  NetContext server_context(Security{server_keys, "", OwnerKeyTable({client_keys.public_key})});
  NetContext client_context(ClientOf(client_keys, server_keys));
  auto server = MakeServer(server_context);
  auto channel = MakeChannel(client_context, server->endpoints().front());

  ASSERT_TRUE(SendWhenConnected(*channel, "secret question").has_value());
  auto incoming = AwaitRequest(*server);

  ASSERT_TRUE(incoming.has_value());
  EXPECT_EQ(incoming->bytes, "secret question");
  ASSERT_TRUE(server->Reply(incoming->token, "secret answer").has_value());
  EXPECT_EQ(AwaitReply(*channel), "secret answer");
}

// `channel` sends all the time. Other clients with the right keys connect later, and the server
// receives their requests, but nothing from `channel`.
void ExpectRefused(RequestServer& server, RequestChannel& channel, const Security& right) {
  NetContext context(right);
  for (int i = 0; i < 5; ++i) {
    auto guest = MakeChannel(context, server.endpoints().front());
    Poller poller;
    poller.Add(server, 0);
    poller.Add(channel, 1);
    EXPECT_TRUE(Await(poller, [&] {
      (void)channel.Send("let me in");
      (void)guest->Send("question");
      const auto incoming = server.Receive();
      EXPECT_EQ(incoming ? incoming->bytes : "question", "question");
      return incoming.has_value();
    }));
  }
}

TEST(Security, Curve_UnknownKeyIsRefused) {
  const KeyPair server_keys = *MakeKeyPair();
  NetContext server_context(Security{server_keys, "", OwnerKeyTable({MakeKeyPair()->public_key})});
  NetContext client_context(ClientOf(*MakeKeyPair(), server_keys));
  auto server = MakeServer(server_context);
  auto channel = MakeChannel(client_context, server->endpoints().front());
  ExpectRefused(*server, *channel, ClientOf(server_keys, server_keys));
}

TEST(Security, Curve_RefusalIsReportedOnce) {
  const KeyPair server_keys = *MakeKeyPair();
  const KeyPair stranger = *MakeKeyPair();
  Mutex mutex;
  std::vector<Refusal> refusals;
  NetContext server_context(Security{server_keys, "", {}}, [&](const Refusal& refusal) {
    const MutexLock lock(mutex);
    refusals.push_back(refusal);
  });
  NetContext client_context(ClientOf(stranger, server_keys));
  auto server = MakeServer(server_context);
  for (uint64_t tries = 1; tries <= 3; ++tries) {
    auto channel = MakeChannel(client_context, server->endpoints().front());
    Poller poller;
    poller.Add(*server, 0);
    EXPECT_TRUE(Await(poller, [&] { return server->refused_connections() >= tries; }));
  }
  const MutexLock lock(mutex);
  ASSERT_EQ(refusals.size(), 1u);
  EXPECT_EQ(refusals[0].public_key, stranger.public_key);
  EXPECT_EQ(refusals[0].address, "127.0.0.1");
}

TEST(Security, Curve_PlainClientIsRefused) {
  const KeyPair server_keys = *MakeKeyPair();
  NetContext server_context(Security{server_keys, "", {}});
  NetContext client_context;
  auto server = MakeServer(server_context);
  auto channel = MakeChannel(client_context, server->endpoints().front());
  ExpectRefused(*server, *channel, ClientOf(server_keys, server_keys));
}

// Resident memory of this process.
uint64_t ResidentBytes() {
  uint64_t total = 0, resident = 0;
  std::ifstream("/proc/self/statm") >> total >> resident;
  return resident * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
}

// libzmq limits only whole messages. It keeps a message that never ends in memory without limit,
// and no option changes that. So a server on a network needs keys: an unknown client then cannot
// send any message.
TEST(Security, Curve_EndlessMessageOfAStrangerTakesNoMemory) {
  const KeyPair server_keys = *MakeKeyPair();
  NetContext server_context(Security{server_keys, "", {}});
  auto server = MakeServer(server_context);
  const uint64_t before = ResidentBytes();
  constexpr uint64_t kFlood = 256u << 20, kAllowed = 64u << 20;
  RawPeer peer(server->endpoints().front());
  std::string greeting("\xff\0\0\0\0\0\0\0\0\x7f\x03\0NULL", 16);
  greeting.resize(64, '\0');
  bool open = peer.Write(greeting);
  const std::string frame = RawPeer::Frame(std::string(60'000, 'x'), true);
  for (uint64_t sent = 0; open && sent < kFlood; sent += frame.size()) open = peer.Write(frame);

  EXPECT_FALSE(open) << "the stranger's connection was not closed";
  EXPECT_LT(ResidentBytes(), before + kAllowed);
  NetContext friend_context(ClientOf(server_keys, server_keys));
  ExpectServes(friend_context, *server);
}

// A message of the handshake may announce any size that the server's messages may have. Whoever
// sends it is cut off long before its end, and before the library gives up on the handshake.
TEST(Security, Curve_LargeHandshakesTakeNoMemory) {
  const KeyPair server_keys = *MakeKeyPair();
  NetContext server_context(Security{server_keys, "", {}});
  auto server = MakeServer(server_context);
  const uint64_t before = ResidentBytes();
  std::string greeting("\xff\0\0\0\0\0\0\0\0\x7f\x03\0CURVE", 17);
  greeting.resize(64, '\0');
  constexpr uint64_t kClaimed = 4u << 20;
  const std::string command =
      std::string("\x06\0\0\0\0\0\x40\0\0", 9) + "\x05HELLO" + std::string(kClaimed - 100, 'x');
  std::list<RawPeer> peers;
  for (int i = 0; i < 40; ++i) {
    RawPeer& peer = peers.emplace_back(server->endpoints().front());
    ASSERT_TRUE(peer.Write(greeting));
    EXPECT_EQ(peer.Read(64).size(), 64u);
    const Time started = SteadyNow();
    (void)peer.Write(command);  // it never ends
    EXPECT_LT(SteadyNow() - started, std::chrono::seconds(4));
  }
  for (RawPeer& peer : peers) peer.ReadToEnd();  // all are closed

  EXPECT_LT(ResidentBytes(), before + (64u << 20));
  NetContext friend_context(ClientOf(server_keys, server_keys));
  ExpectServes(friend_context, *server);
}

// Connections that have shown a key may send large messages and stay, however many they are.
TEST(Security, Curve_LimitsOfHandshakesEndWithThem) {
  const KeyPair server_keys = *MakeKeyPair();
  NetContext context(ClientOf(server_keys, server_keys));
  auto server = MakeServer(context);
  std::vector<std::unique_ptr<RequestChannel>> channels;
  for (size_t i = 0; i < 2 * kMaxSlowHandshakes; ++i) {
    channels.push_back(MakeChannel(context, server->endpoints().front()));
    ASSERT_TRUE(SendWhenConnected(*channels.back(), std::string(2 * kMaxHandshakeBytes, 'x')));
    const auto incoming = AwaitRequest(*server);
    ASSERT_TRUE(incoming.has_value());
    ASSERT_TRUE(server->Reply(incoming->token, "answer").has_value());
  }
  Poller poller;
  const Time later = SteadyNow() + kSlowHandshake + std::chrono::milliseconds(100);
  while (SteadyNow() < later) (void)poller.Wait(later - SteadyNow());
  for (const auto& channel : channels) {
    EXPECT_EQ(AwaitReply(*channel), "answer");
    EXPECT_FALSE(channel->TakeLost());
  }
}

TEST(Security, Curve_WrongServerKeyIsRefused) {
  const KeyPair client_keys = *MakeKeyPair();
  const KeyPair server_keys = *MakeKeyPair();
  NetContext server_context(Security{server_keys, "", OwnerKeyTable({client_keys.public_key})});
  NetContext client_context(ClientOf(client_keys, *MakeKeyPair()));
  auto server = MakeServer(server_context);
  auto channel = MakeChannel(client_context, server->endpoints().front());
  ExpectRefused(*server, *channel, ClientOf(client_keys, server_keys));
}

TEST(Security, Curve_KeyBehindTheEndpointIsTaken_AndOneThatIsAllowedLater) {
  const KeyPair server_keys = *MakeKeyPair();
  const KeyPair client_keys = *MakeKeyPair();
  NetContext server_context(Security{server_keys, "", {}});
  NetContext client_context(Security{client_keys, "", {}});
  auto server = MakeServer(server_context);
  server_context.SetKeys(Domain::kControl, OwnerKeyTable({client_keys.public_key}));
  const std::string endpoint = server->endpoints().front();
  auto channel = MakeChannel(client_context, endpoint + "#" + server_keys.public_key);

  ASSERT_TRUE(SendWhenConnected(*channel, "question").has_value());
  EXPECT_TRUE(AwaitRequest(*server).has_value());
  EXPECT_EQ(channel->endpoint(), endpoint);
}

TEST(Security, Curve_RequestsHaveThePrincipalOfTheirKey) {
  const KeyPair server_keys = *MakeKeyPair();
  const KeyPair alice_keys = *MakeKeyPair();
  const wire::Principal alice{"alice", {wire::Role::kSubmit}};
  NetContext server_context(Security{server_keys, "", {}});
  server_context.SetKeys(Domain::kControl, KeyTable({{alice_keys.public_key, {alice, 0}}}));
  auto server = MakeServer(server_context);
  NetContext client_context;  // these keys are those of the connection only
  auto channel = RequestChannel::Connect(
      client_context, server->endpoints().front() + "#" + server_keys.public_key, &alice_keys);
  ASSERT_TRUE(channel.has_value()) << channel.error().text;

  ASSERT_TRUE(SendWhenConnected(**channel, "question").has_value());
  auto incoming = AwaitRequest(*server);
  ASSERT_TRUE(incoming.has_value());
  EXPECT_EQ(incoming->principal, alice);
  EXPECT_EQ(incoming->address, "127.0.0.1");

  // The library cannot close the connection, but its messages have no principal.
  server_context.SetKeys(Domain::kControl, KeyTable());
  ASSERT_TRUE((*channel)->Send("another question").has_value());
  incoming = AwaitRequest(*server);
  ASSERT_TRUE(incoming.has_value());
  EXPECT_EQ(incoming->principal, wire::Principal());
}

TEST(Security, Curve_OneUserHasLimitedConnections) {
  const KeyPair server_keys = *MakeKeyPair();
  const KeyPair alice_keys = *MakeKeyPair();
  const wire::Principal alice{"alice", {wire::Role::kSubmit}};
  NetContext server_context(Security{server_keys, "", {}});
  server_context.SetKeys(Domain::kControl, KeyTable({{alice_keys.public_key, {alice, 0}}}));
  auto server = MakeServer(server_context);
  NetContext client_context(ClientOf(alice_keys, server_keys));
  const auto is_one_too_many = [&](RequestChannel& channel) {
    EXPECT_TRUE(SendWhenConnected(channel, "question").has_value());
    const auto incoming = AwaitRequest(*server);
    if (!incoming || !server->Reply(incoming->token, "answer")) return true;
    EXPECT_EQ(AwaitReply(channel), "answer");
    return incoming->one_too_many;
  };
  std::vector<std::unique_ptr<RequestChannel>> channels;
  for (size_t i = 0; i < kMaxConnectionsOfUser; ++i) {
    channels.push_back(MakeChannel(client_context, server->endpoints().front()));
    EXPECT_FALSE(is_one_too_many(*channels.back()));
  }
  const auto last = MakeChannel(client_context, server->endpoints().front());
  EXPECT_TRUE(is_one_too_many(*last));
  EXPECT_FALSE(is_one_too_many(*channels.back()));
  channels.pop_back();
  Poller poller;
  EXPECT_TRUE(Await(poller, [&] { return !is_one_too_many(*last); }));
}

TEST(Security, Curve_OneWorkerHasLimitedConnections) {
  const KeyPair server_keys = *MakeKeyPair();
  const KeyPair host_keys = *MakeKeyPair();
  const wire::Principal host{"host1", {wire::Role::kWorker}};
  NetContext server_context(Security{server_keys, "", {}});
  server_context.SetKeys(Domain::kControl, KeyTable({{host_keys.public_key, {host, 0}}}));
  auto server = MakeServer(server_context);
  NetContext client_context(ClientOf(host_keys, server_keys));
  std::vector<std::unique_ptr<RequestChannel>> channels;
  const auto request_over_another = [&] {
    channels.push_back(MakeChannel(client_context, server->endpoints().front()));
    EXPECT_TRUE(SendWhenConnected(*channels.back(), "question").has_value());
    return AwaitRequest(*server).value();
  };
  RequestServer::Incoming request;
  for (size_t i = 0; i < kMaxConnectionsOfWorker; ++i)
    EXPECT_TRUE(server->ServesWorker(request = request_over_another(), "w1"));
  EXPECT_TRUE(server->ServesWorker(request, "w1")) << "over a connection that it has";
  request = request_over_another();
  EXPECT_FALSE(server->ServesWorker(request, "w1"));
  EXPECT_TRUE(server->ServesWorker(request, "w2")) << "another worker with the same key";
  request.principal.name = "host2";
  EXPECT_TRUE(server->ServesWorker(request, "w1")) << "no one can take the places of others";
  request.principal = wire::Principal::Owner();
  EXPECT_TRUE(server->ServesWorker(request, "w1"));
}

TEST(Security, WithoutKeys_EverybodyIsTheOwner) {
  NetContext context;
  auto server = MakeServer(context);
  auto channel = MakeChannel(context, server->endpoints().front());
  ASSERT_TRUE(SendWhenConnected(*channel, "question").has_value());
  const auto incoming = AwaitRequest(*server);
  ASSERT_TRUE(incoming.has_value());
  EXPECT_EQ(incoming->principal, wire::Principal::Owner());
}

// A key for one kind of server opens no other.
TEST(Security, Curve_EachDomainHasItsOwnKeys) {
  const KeyPair server_keys = *MakeKeyPair();
  const KeyPair member_keys = *MakeKeyPair();
  const wire::Principal member{"2", {wire::Role::kMember}};
  NetContext server_context(Security{server_keys, "", {}});
  server_context.SetKeys(Domain::kPeer, KeyTable({{member_keys.public_key, {member, 0}}}));
  auto requests = MakeServer(server_context);
  auto peers = DataServer::Bind(server_context, kAnyPort);
  ASSERT_TRUE(peers.has_value()) << peers.error().text;
  NetContext member_context(ClientOf(member_keys, server_keys));

  auto channel = DataChannel::Connect(member_context, (*peers)->endpoint());
  ASSERT_TRUE(channel.has_value());
  Poller poller;
  poller.Add(**peers, 0);
  poller.Add(**channel, 1);
  std::optional<DataServer::Incoming> incoming;
  EXPECT_TRUE(Await(poller, [&] {
    (void)(*channel)->Send("vote");
    return (incoming = (*peers)->Receive()).has_value();
  }));
  EXPECT_EQ(incoming->principal, member);

  auto refused = MakeChannel(member_context, requests->endpoints().front());
  ExpectRefused(*requests, *refused, ClientOf(server_keys, server_keys));
}

TEST(Security, Curve_OtherKeyThanExpectedIsRefused) {
  NetContext context(ClientOf(*MakeKeyPair(), *MakeKeyPair()));
  const std::string found = MakeKeyPair()->public_key;
  const auto channel = RequestChannel::Connect(context, "tcp://127.0.0.1:1#" + found);
  ASSERT_FALSE(channel.has_value());
  EXPECT_EQ(channel.error().code, ErrorCode::kPermission);
  EXPECT_THAT(channel.error().text, testing::HasSubstr(found));
}

TEST(Security, Curve_ClientWithoutKeysIsTold) {
  NetContext context;
  const std::string key = MakeKeyPair()->public_key;
  const auto channel = RequestChannel::Connect(context, "tcp://127.0.0.1:1#" + key);
  ASSERT_FALSE(channel.has_value());
  EXPECT_EQ(channel.error().code, ErrorCode::kPermission);
  EXPECT_THAT(channel.error().text, testing::HasSubstr("--key-file"));
}

TEST(Security, Curve_ClientWithoutServerKeyIsTold) {
  NetContext context(Security{*MakeKeyPair(), "", {}});
  auto channel = RequestChannel::Connect(context, "tcp://127.0.0.1:1");
  ASSERT_FALSE(channel.has_value());
  EXPECT_EQ(channel.error().code, ErrorCode::kInvalidArgument);
  EXPECT_THAT(channel.error().text, testing::HasSubstr("public key"));
}

}  // namespace
}  // namespace mr::net
