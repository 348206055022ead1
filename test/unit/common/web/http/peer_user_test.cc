#include "common/web/http/peer_user.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <unistd.h>

#include <utility>

namespace mr::http {
namespace {

// Both ends of a connection to a port where this program listens on all addresses.
class PeerUserTest : public ::testing::TestWithParam<int> {
 protected:
  void SetUp() override {
    listener_ = ::socket(GetParam(), SOCK_STREAM, 0);
    ASSERT_EQ(::listen(listener_, 1), 0);  // binds it to a free port
    socklen_t size = sizeof server_;
    ASSERT_EQ(::getsockname(listener_, Raw(server_), &size), 0);
    client_ = ::socket(GetParam(), SOCK_STREAM, 0);
    ASSERT_EQ(::connect(client_, Raw(server_), size), 0);
    accepted_ = ::accept(listener_, nullptr, nullptr);
    ASSERT_EQ(::getsockname(accepted_, Raw(server_), &size), 0);
  }
  void TearDown() override {
    for (const int each : {listener_, client_, accepted_}) ::close(each);
  }
  static sockaddr* Raw(sockaddr_storage& address) { return reinterpret_cast<sockaddr*>(&address); }

  sockaddr_storage server_{};
  int listener_ = -1, client_ = -1, accepted_ = -1;
};

TEST_P(PeerUserTest, OpenConnection_HasAUser) {
  EXPECT_EQ(PeerUser(accepted_), ::getuid());
  EXPECT_EQ(PeerUser(client_), ::getuid());
}

TEST_P(PeerUserTest, ClosedConnection_HasNone) {
  ::close(std::exchange(client_, -1));
  EXPECT_EQ(PeerUser(accepted_), std::nullopt) << "the system says root";
}

// A stranger may come from a port number at which a program of this user listens.
TEST_P(PeerUserTest, Listener_IsNotTheOtherEnd) {
  sockaddr_storage stranger{};
  socklen_t size = sizeof stranger;
  ASSERT_EQ(::getsockname(client_, Raw(stranger), &size), 0);
  EXPECT_EQ(ConnectionUser(server_, stranger), ::getuid()) << "the accepted end";
  ::close(std::exchange(accepted_, -1));
  ::close(std::exchange(client_, -1));
  EXPECT_EQ(ConnectionUser(server_, stranger), std::nullopt);
}

TEST(PeerUser, NotASocket_HasNone) { EXPECT_EQ(PeerUser(-1), std::nullopt); }

INSTANTIATE_TEST_SUITE_P(AllAddresses, PeerUserTest, ::testing::Values(AF_INET, AF_INET6));

}  // namespace
}  // namespace mr::http
