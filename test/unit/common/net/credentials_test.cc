#include "common/net/credentials.h"

#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>

#include "common/net/contact.h"
#include "net_testing.h"

namespace mr::net {
namespace {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;

// The home directory is a temporary one.
class CredentialsTest : public testing::Test {
 protected:
  CredentialsTest() {
    ::setenv("HOME", home_.path.c_str(), 1);
    ::unsetenv("XDG_RUNTIME_DIR");
    ::unsetenv("XDG_STATE_HOME");
  }

  Rendezvous At(const std::string& control) const {
    Rendezvous rendezvous;
    rendezvous.control = control;
    rendezvous.server_key = server_;
    rendezvous.client_name = "me";
    rendezvous.client = client_;
    return rendezvous;
  }
  std::string Directory() const { return home_.path + "/.local/state/mr/keys"; }
  static Contact Find(const std::string& coordinator, bool has_keys = false) {
    auto found = FindCoordinator(coordinator, Duration::zero(), has_keys);
    EXPECT_TRUE(found.has_value()) << found.error().text;
    return found.value_or(Contact());
  }

  const TemporaryDirectory home_;
  const std::string server_ = MakeKeyPair()->public_key;
  const KeyPair client_ = *MakeKeyPair();
};

TEST(CredentialName, IsTheSameForAllNamesOfThisMachine) {
  const auto name = [](const char* endpoint) {
    return CredentialName(*ParseEndpoint(endpoint), "n17");
  };
  for (const char* own :
       {"tcp://127.0.0.1:4610", "tcp://localhost:4610", "tcp://*:4610", "tcp://n17:4610"})
    EXPECT_EQ(name(own), "n17_4610.json") << own;
  EXPECT_EQ(name("tcp://n18:4610"), "n18_4610.json");
  EXPECT_EQ(name("ipc:///tmp/c.sock").size(), std::string("ipc-0123456789abcdef.json").size());
  EXPECT_NE(name("ipc:///tmp/c.sock"), name("ipc:///tmp/d.sock"));
}

TEST_F(CredentialsTest, TheAddressIsEnoughForThisAccount) {
  {
    const auto files = CredentialFiles::Write({"tcp://127.0.0.1:4610"}, At("tcp://127.0.0.1:4610"));
    ASSERT_TRUE(files.has_value()) << files.error().text;
    EXPECT_EQ(std::filesystem::status(Directory()).permissions(), std::filesystem::perms(0700));
    const Contact found = Find("tcp://localhost:4610");
    EXPECT_THAT(found.endpoints, ElementsAre("tcp://localhost:4610#" + server_));
    EXPECT_EQ(found.keys, client_);
    // Who has a key file needs no others.
    EXPECT_EQ(Find("tcp://localhost:4610", /*has_keys=*/true),
              (Contact{{"tcp://localhost:4610"}, std::nullopt, ""}));
  }
  EXPECT_EQ(Find("tcp://localhost:4610"), (Contact{{"tcp://localhost:4610"}, std::nullopt, ""}));
  EXPECT_TRUE(PosixEnv().ListDirectory(Directory())->empty());
}

TEST_F(CredentialsTest, FilesThatOthersCouldHaveChangedAreIgnored) {
  const auto files = CredentialFiles::Write({"tcp://127.0.0.1:4610"}, At("tcp://127.0.0.1:4610"));
  ASSERT_TRUE(files.has_value()) << files.error().text;
  ASSERT_TRUE(PosixEnv().SetMode(Directory(), 0770).has_value());
  const Contact found = Find("tcp://127.0.0.1:4610");
  EXPECT_THAT(found.endpoints, ElementsAre("tcp://127.0.0.1:4610"));
  EXPECT_FALSE(found.keys.has_value());
  EXPECT_THAT(found.hint, HasSubstr("open to other users"));
  EXPECT_FALSE(CredentialFiles::Write({"tcp://127.0.0.1:1"}, At("tcp://127.0.0.1:1")).has_value());
}

TEST_F(CredentialsTest, ANewCoordinatorRemovesWhatAnEarlierOneLeft) {
  const std::vector<std::string> endpoints{"tcp://127.0.0.1:4610"};
  const auto killed = CredentialFiles::Write(endpoints, At(endpoints[0]));
  ASSERT_TRUE(killed.has_value()) << killed.error().text;
  CredentialFiles::RemoveOld(endpoints);
  EXPECT_FALSE(Find(endpoints[0]).keys.has_value());
}

TEST_F(CredentialsTest, FindCoordinator_ReadsTheRendezvousFile) {
  const std::string path = home_.path + "/r.json";
  ASSERT_TRUE(WriteRendezvous(path, At("tcp://host:4610")).has_value());
  const Contact found = Find("file:" + path);
  EXPECT_THAT(found.endpoints, ElementsAre("tcp://host:4610#" + server_));
  EXPECT_EQ(found.keys, client_);
  EXPECT_FALSE(Find("file:" + path, /*has_keys=*/true).keys.has_value());
}

TEST_F(CredentialsTest, FindCoordinator_KeepsAddressesAndRefusesOthers) {
  const std::string keyed = "tcp://a:1#" + server_;
  EXPECT_THAT(Find("tcp://a:1, ipc:///x").endpoints, ElementsAre("tcp://a:1", "ipc:///x"));
  EXPECT_THAT(Find(keyed).endpoints, ElementsAre(keyed));
  for (const char* bad : {"a:1", "file:", ""}) {
    EXPECT_EQ(FindCoordinator(bad, Duration::zero(), false).error().code,
              ErrorCode::kInvalidArgument)
        << bad;
  }
}

TEST_F(CredentialsTest, FindCoordinator_WaitsForTheFile) {
  const std::string path = home_.path + "/rv";
  const auto missing = FindCoordinator("file:" + path, milliseconds(50), false);
  ASSERT_FALSE(missing.has_value());
  EXPECT_EQ(missing.error().code, ErrorCode::kTimeout);
  EXPECT_THAT(missing.error().text, HasSubstr(path));

  Result<Contact> found;
  std::thread waiter([&] { found = FindCoordinator("file:" + path, kPatience, false); });
  ASSERT_TRUE(WriteRendezvous(path, At("tcp://n1:2")).has_value());
  waiter.join();
  ASSERT_TRUE(found.has_value());
  EXPECT_THAT(found->endpoints, ElementsAre("tcp://n1:2#" + server_));
}

}  // namespace
}  // namespace mr::net
