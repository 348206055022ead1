// Members with encrypted connections: whose messages are believed.
#include "coordinator/replica/peer_links.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <string_view>
#include <thread>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/io/env.h"
#include "test/support/owner_keys.h"

namespace mr::coordinator {
namespace {

using testing::HasSubstr;

struct Member {
  std::unique_ptr<net::NetContext> context;
  std::unique_ptr<PeerLinks> links;
};

// Each member has a key of its own.
class PeerLinksTest : public testing::Test {
 protected:
  ~PeerLinksTest() override { (void)PosixEnv().RemoveTree(directory_); }

  std::string Address(const std::string& name, const net::KeyPair& key) const {
    return StrCat("ipc://", directory_, "/", name, "#", key.public_key);
  }
  Member Start(const Group& group, uint64_t node, const net::KeyPair& key) const {
    // As in a coordinator, whose clients may connect to its other ports.
    const auto clients = net::OwnerKeyTable({client_.public_key});
    Member member{std::make_unique<net::NetContext>(net::Security{key, "", clients}), nullptr};
    auto links = PeerLinks::Open(*member.context, group, {node}, GroupId{}, DiskId{});
    EXPECT_TRUE(links.has_value()) << links.error().text;
    member.links = std::move(*links);
    return member;
  }
  // Whether `receiver`, which is member 1, believes that a program with this key is member `node`.
  bool Convinces(PeerLinks& receiver, const net::KeyPair& key, uint64_t node) {
    Group group = group_;
    group.members.at(node - 1).endpoint = Address(StrCat("posed-", ++posed_), key);
    const Member sender = Start(group, node, key);
    const uint64_t dropped = receiver.dropped();
    bool sent = false;  // not while it connects
    for (int tries = 0; tries < 1000 && receiver.dropped() == dropped; ++tries) {
      sent = sent || sender.links->Send({1}, PeerHello{});
      if (receiver.Receive()) return true;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return false;
  }

  const std::string directory_ = *CreateTemporaryDirectory("/tmp/mr-peers-test-");
  const net::KeyPair keys_[3] = {*net::MakeKeyPair(), *net::MakeKeyPair(), *net::MakeKeyPair()};
  const net::KeyPair client_ = *net::MakeKeyPair();
  const Group group_{{{{1}, Address("1", keys_[0])},
                      {{2}, Address("2", keys_[1])},
                      {{3}, Address("3", keys_[2])}}};
  int posed_ = 0;
};

TEST_F(PeerLinksTest, Receive_BelievesAMemberOnlyWithItsOwnKey) {
  const Member first = Start(group_, 1, keys_[0]);
  EXPECT_TRUE(Convinces(*first.links, keys_[1], 2));
  EXPECT_FALSE(Convinces(*first.links, keys_[1], 3)) << "member 2 poses as member 3";
  EXPECT_EQ(first.links->dropped(), 1u);
  EXPECT_FALSE(Convinces(*first.links, client_, 2)) << "a client poses as member 2";
  EXPECT_EQ(first.links->dropped(), 1u) << "it cannot even connect";
}

// Counts the warnings about keys, which another thread logs.
struct KeyWarnings final : google::LogSink {
  KeyWarnings() { google::AddLogSink(this); }
  ~KeyWarnings() override { google::RemoveLogSink(this); }
  void send(google::LogSeverity, const char*, const char*, int, const google::LogMessageTime&,
            const char* message, size_t length) override {
    if (std::string_view(message, length).find("check --key-file") != std::string_view::npos)
      ++count;
  }
  std::atomic<int> count{0};
};

TEST_F(PeerLinksTest, MemberWithAnotherKeyFile_IsLoggedOnceByEachSide) {
  KeyWarnings warnings;
  Group shared = group_;  // each member expects its own key of the others
  for (GroupMember& member : shared.members) member.endpoint.erase(member.endpoint.find('#'));
  const Member first = Start(shared, 1, keys_[0]);
  const Member second = Start(shared, 2, keys_[1]);
  for (int tries = 0; tries < 30'000 && warnings.count < 2; ++tries)
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  EXPECT_EQ(warnings.count.load(), 2);
}

TEST_F(PeerLinksTest, Open_ComparesItsKeyWithTheGroup) {
  net::NetContext context(net::Security{client_, "", {}});
  const auto links = PeerLinks::Open(context, group_, {1}, GroupId{}, DiskId{});
  ASSERT_FALSE(links.has_value());
  EXPECT_THAT(links.error().text, HasSubstr("the key of member 1 in --peers is not the one"));
}

}  // namespace
}  // namespace mr::coordinator
