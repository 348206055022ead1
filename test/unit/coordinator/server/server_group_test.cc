// The server's loop as the leader of a group.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <thread>
#include <zmq.hpp>

#include "common/base/hash.h"
#include "common/wire/codec.h"
#include "coordinator/server/server.h"
#include "test/support/memory_env.h"
#include "test/unit/coordinator/support/memory_group.h"

namespace mr::coordinator {
namespace {

class ServerInGroup : public ::testing::Test {
 protected:
  ServerInGroup() {
    client_.set(zmq::sockopt::linger, 0);
    client_.set(zmq::sockopt::rcvtimeo, 30'000);
    client_.connect(requests_->endpoints().front());
  }
  ~ServerInGroup() override {
    stops_ = true;
    loop_.join();
  }

  void Send(wire::RequestBody body) {
    wire::Request request;
    request.client = 1;
    request.request_id = ++sent_;
    request.body = std::move(body);
    client_.send(zmq::message_t(), zmq::send_flags::sndmore);
    client_.send(zmq::buffer(wire::Encode(request)), zmq::send_flags::none);
  }
  wire::Response Receive() {
    zmq::message_t frame;
    do {
      if (!client_.recv(frame)) {
        ADD_FAILURE() << "no answer within 30 s";
        return {};
      }
    } while (frame.more());
    return wire::Decode<wire::Response>(frame.to_string_view()).value_or(wire::Response{});
  }
  // Answers wait for all earlier records, and leave in order. False: another answer came first.
  bool NextAnswerIsForANewRequest() {
    Send(wire::ListJobsRequest{});
    return Receive().request_id == sent_;
  }
  bool LogHasAPlugin() const {
    const std::vector<raft::EntryPtr> entries = group_.stored();
    return std::any_of(entries.begin(), entries.end(), [](const raft::EntryPtr& entry) {
      const auto record = wire::Decode<wire::Record>(entry->payload);
      return record && std::holds_alternative<wire::PluginStored>(record->body);
    });
  }
  Status CheckState() const { return stops_ ? Fail(ErrorCode::kIo, "the test is over") : Status(); }

  const SystemClock clock_;
  CoordinatorState state_{/*alone=*/false};
  test::MemoryGroup group_{state_};
  mr::test::MemoryEnv env_;
  BlobStore blobs_ = BlobStore::Open(env_, "/blobs", false).value();
  net::NetContext context_;
  const std::unique_ptr<net::RequestServer> requests_ =
      net::RequestServer::Bind(context_, {"tcp://127.0.0.1:0"}).value();
  const std::unique_ptr<SignalQueue> signals_ = SignalQueue::Open(kHandledSignals).value();
  Server server_{{clock_, group_.leader(), state_, blobs_, *requests_, *signals_,
                  [] { return CoreOptions(); }, nullptr, [this] { return CheckState(); }}};
  std::atomic<bool> stops_ = false;
  std::thread loop_{[this] { (void)server_.Run(); }};

  zmq::context_t client_context_;
  zmq::socket_t client_{client_context_, zmq::socket_type::dealer};
  uint64_t sent_ = 0;
};

// Otherwise the loss of the leader's disk would leave jobs whose plugin no member has.
TEST_F(ServerInGroup, Plugin_IsRecordedOnlyAfterAMajorityHasItsBytes) {
  const std::string plugin = "the bytes of a plugin";
  const std::string sha256 = Sha256Hex(plugin);

  Send(wire::PutBlobRequest{sha256, plugin.size(), 0, plugin});
  // The first may share a batch with the upload; the second comes after it in any case.
  ASSERT_TRUE(NextAnswerIsForANewRequest()) << "the upload was confirmed too early";
  ASSERT_TRUE(NextAnswerIsForANewRequest()) << "the upload was confirmed too early";
  EXPECT_GT(group_.plugin_messages(), 0u) << "the leader did not offer the plugin";
  EXPECT_FALSE(LogHasAPlugin());

  group_.SendFrom(3, PluginOffer{sha256, /*answer=*/true});
  const wire::Response response = Receive();
  ASSERT_TRUE(std::holds_alternative<wire::PutBlobResponse>(response.body));
  EXPECT_TRUE(std::get<wire::PutBlobResponse>(response.body).complete);
  EXPECT_TRUE(LogHasAPlugin());
}

}  // namespace
}  // namespace mr::coordinator
