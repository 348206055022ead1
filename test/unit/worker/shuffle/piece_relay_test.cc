// Pieces of plugins between real segment servers on loopback.
#include "worker/shuffle/piece_relay.h"

#include <gmock/gmock.h>

#include <thread>

#include "common/base/hash.h"
#include "common/base/little_endian.h"
#include "common/base/random.h"
#include "common/io/shipped_files.h"
#include "test/support/memory_env.h"
#include "test/unit/worker/shuffle/raw_peer.h"
#include "test/unit/worker/shuffle/shuffle_testing.h"
#include "worker/shuffle/protocol.h"

namespace mr::worker {
namespace {

using testing::ElementsAre;
using Origin = PieceSet::Origin;

constexpr JobId kJob{1};

std::string RandomBytes(uint64_t seed, size_t size) {
  Random random(seed);
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.Below(256));
  return bytes;
}

std::string PluginWith(const std::string& script, const std::string& model) {
  Shipment shipment(RandomBytes(1, 50'000));
  EXPECT_TRUE(shipment.Add("job.py", 0644, script).has_value());
  EXPECT_TRUE(shipment.Add("model", 0644, model).has_value());
  return std::move(shipment).Finish();
}

class PieceRelayTest : public testing::Test {
 protected:
  struct Peer {
    JobKeys keys;
    TestWorker worker{&keys};
    std::shared_ptr<PieceSet> set;
    PieceRelay& relay() const { return worker.server->relay(); }
    const std::string& address() const { return worker.server->address(); }
  };

  std::unique_ptr<ReadableFile> FileOf(const std::string& bytes) {
    const std::string path = "/" + Sha256Hex(bytes);
    EXPECT_TRUE(env_.CreateNew(path).value()->Append(bytes).has_value());
    return env_.OpenForRead(path).value();
  }
  std::unique_ptr<Peer> MakePeer(bool has_list) {
    auto peer = std::make_unique<Peer>();
    peer->keys.Add(kJob, key_);
    peer->set = std::make_shared<PieceSet>(sha256_);
    peer->set->Expect(plugin_.size(), Sha256Hex(list_.encoded()));
    if (has_list) {
      EXPECT_TRUE(peer->set->Put(kListPiece, list_.encoded(), Origin::kCoordinator));
    }
    peer->relay().Offer(kJob, peer->set);
    return peer;
  }
  void Give(Peer& peer, uint64_t bytes) {
    EXPECT_TRUE(peer.set->PutRange(0, plugin_.substr(0, bytes), Origin::kCoordinator));
    peer.relay().Wake();
  }
  // Returns the sources that have failed, once a transfer has ended.
  static std::vector<std::string> AwaitNews(Peer& peer) {
    EXPECT_TRUE(AwaitSocket(peer.relay().descriptor(), POLLIN));
    peer.relay().DrainNews();
    return peer.set->TakeFailures();
  }
  static void AwaitPrefix(const Peer& peer, uint64_t bytes) {
    for (int ms = 0; ms < kPatienceMs && peer.set->progress().prefix_bytes < bytes; ++ms)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    EXPECT_EQ(peer.set->progress().prefix_bytes, bytes);
  }

  mr::test::MemoryEnv env_;
  const wire::KeyPair key_{"first", Secret("one secret")};
  const std::string model_ = RandomBytes(2, 1'000'003);
  const std::string plugin_ = PluginWith("print(1)", model_);
  const std::string sha256_ = Sha256Hex(plugin_);
  const PieceList list_ = PieceList::Of(*FileOf(plugin_)).value();
};

TEST_F(PieceRelayTest, Pieces_ArePassedOnWhileTheyArrive) {
  const auto first = MakePeer(true), second = MakePeer(true), third = MakePeer(false);
  const std::vector<std::string> both = {first->address(), second->address(), second->address(),
                                         first->address()};
  second->relay().Pull(kJob, sha256_, key_, {4, first->address()});
  third->relay().Pull(kJob, sha256_, key_, both);
  EXPECT_THAT(AwaitNews(*third), ElementsAre());
  ASSERT_TRUE(third->set->progress().has_list);
  third->relay().Pull(kJob, sha256_, key_, both);
  Give(*first, list_.OffsetOf(10));
  AwaitPrefix(*third, list_.OffsetOf(10));

  std::this_thread::sleep_for(
      std::chrono::milliseconds(3500));  // a source that waits is not silent
  Give(*first, plugin_.size());
  AwaitPrefix(*third, plugin_.size());
  EXPECT_TRUE(third->set->bytes() == plugin_);
  EXPECT_THAT(third->set->TakeFailures(), ElementsAre());
}

TEST_F(PieceRelayTest, StoredPlugin_IsServedFromItsFile) {
  const auto source = MakePeer(true), receiver = MakePeer(true);
  Give(*source, plugin_.size());
  source->set->MoveTo(env_.OpenForRead("/" + sha256_).value());
  receiver->relay().Pull(kJob, sha256_, key_, {source->address()});
  EXPECT_THAT(AwaitNews(*receiver), ElementsAre());
  EXPECT_TRUE(receiver->set->bytes() == plugin_);
}

TEST_F(PieceRelayTest, OnlyTheKeyOfTheJob_OpensItsPlugin) {
  const auto source = MakePeer(true), receiver = MakePeer(true);
  const wire::KeyPair other{"second", Secret("another")};
  source->keys.Add(JobId{2}, other);
  Give(*source, plugin_.size());
  receiver->relay().Offer(JobId{2}, receiver->set);
  const std::pair<JobId, wire::KeyPair> tries[] = {
      {kJob, other}, {JobId{2}, other}, {kJob, {"first", Secret("a guess")}}, {kJob, {}}};
  for (const auto& [job, key] : tries) {
    receiver->relay().Pull(job, sha256_, key, {source->address()});
    EXPECT_THAT(AwaitNews(*receiver), ElementsAre(source->address()));
  }
  source->relay().Withdraw(kJob, sha256_);
  receiver->relay().Pull(kJob, sha256_, key_, {source->address()});
  EXPECT_THAT(AwaitNews(*receiver), ElementsAre(source->address()));
  EXPECT_EQ(receiver->set->progress().done_bytes(), 0u);
}

// With the same --advertise on all workers, it would wait for itself.
TEST_F(PieceRelayTest, AnotherWorkerAtTheEndpoint_Refuses) {
  const auto receiver = MakePeer(true);
  const std::string source = ToString(ServerAddress{2, receiver->worker.server->endpoint()});
  receiver->relay().Pull(kJob, sha256_, key_, {source});
  EXPECT_THAT(AwaitNews(*receiver), ElementsAre(source));
}

TEST_F(PieceRelayTest, SourceThatLiesOrIsSilent_Fails) {
  const auto frame = [](std::string_view bytes) {
    std::string size(4, '\0');
    StoreLittle(size.data(), static_cast<uint32_t>(bytes.size()));
    return size + std::string(bytes);
  };
  const std::string right = frame(plugin_.substr(0, kPieceBytes));
  const net::Listener listener = net::Listen(kAnyPort).value();
  for (const std::string& wrong :
       {frame(RandomBytes(3, list_.SizeOf(1))), right, std::string(4, '\xff'), std::string()}) {
    const auto receiver = MakePeer(true);
    receiver->relay().Pull(kJob, sha256_, {}, {listener.endpoint});
    RawPeer liar(AwaitConnection(listener));
    liar.Send(right + wrong);
    EXPECT_THAT(AwaitNews(*receiver), ElementsAre(listener.endpoint));
    EXPECT_EQ(receiver->set->progress().done_bytes(), kPieceBytes);
  }
  EXPECT_FALSE(MakePeer(false)->set->Put(
      kListPiece, PieceList::Of(*FileOf(RandomBytes(4, plugin_.size()))).value().encoded(),
      Origin::kPeer));
}

TEST_F(PieceRelayTest, Reuse_FindsAnUnchangedFileAtAnotherOffset) {
  const auto peer = MakePeer(true);
  peer->set->Reuse(*FileOf(PluginWith("print(1)", RandomBytes(5, model_.size()))));
  EXPECT_LT(peer->set->progress().reused_bytes, 60'000u) << "another model of the same size";
  peer->set->Reuse(*FileOf(PluginWith("print('a longer script')", model_)));
  EXPECT_GE(peer->set->progress().reused_bytes, model_.size() + 50'000);
  Give(*peer, plugin_.size());
  EXPECT_TRUE(peer->set->bytes() == plugin_);
}

TEST(PieceRequest, Encode_HasTheDocumentedLayout) {
  const PieceRequest request{0x0102, JobId{7, 9}, std::string(64, 'a'), {0, 9}};
  const std::string bytes("MRPC\1\0\2\0\2\1\0\0\0\0\0\0\7\0\0\0\0\0\0\0\t\0\0\0\0\0\0\0", 32);
  EXPECT_EQ(Encode(request), bytes + request.sha256 + "\1\2");
  EXPECT_EQ(DecodePieceRequest(Encode(request)).value(), request);
}

}  // namespace
}  // namespace mr::worker
