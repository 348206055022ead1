#include "coordinator/server/blob_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/base/hash.h"
#include "test/support/fault_env.h"
#include "test/support/memory_env.h"

namespace mr::coordinator {
namespace {

class BlobStoreTest : public testing::Test {
 protected:
  void SetUp() override {
    directory_ = CreateTemporaryDirectory(testing::TempDir() + "blobs-").value();
  }
  void TearDown() override { (void)env_.RemoveTree(directory_); }
  BlobStore Open() { return BlobStore::Open(env_, JoinPath(directory_, "plugins"), false).value(); }
  wire::PutBlobRequest Piece(uint64_t offset, uint64_t length) const {
    return {Sha256Hex(bytes_), bytes_.size(), offset, bytes_.substr(offset, length)};
  }
  Env& env_ = PosixEnv();
  std::string directory_;
  Time now_{};
  std::string bytes_ = std::string(1000, 'x') + "end";
};

TEST_F(BlobStoreTest, Put_PiecesInOrder_AreStoredAndReadBack) {
  BlobStore store = Open();
  EXPECT_FALSE(store.Put({Sha256Hex(bytes_), bytes_.size(), 0, ""}, now_)->complete);
  EXPECT_EQ(store.Put(Piece(0, 500), now_)->received_bytes, 500u);
  EXPECT_EQ(store.Put(Piece(0, 500), now_)->received_bytes, 500u);  // the answer was lost
  const auto last = store.Put(Piece(500, 503), now_);
  EXPECT_TRUE(last->complete);
  EXPECT_TRUE(store.Put(Piece(0, 500), now_)->complete);  // already here

  const auto got = store.Get({Sha256Hex(bytes_), 900});
  EXPECT_EQ(got->total_bytes, bytes_.size());
  EXPECT_EQ(got->bytes, bytes_.substr(900));
}

TEST_F(BlobStoreTest, Forget_TakesTheFileAlong_UnlessItIsStoredAgain) {
  BlobStore store = Open();
  const std::string sha256 = Sha256Hex(bytes_);
  ASSERT_TRUE(store.Put(Piece(0, 1003), now_)->complete);
  store.Forget(sha256);
  EXPECT_EQ(store.Get({sha256, 0}).error().code, ErrorCode::kNotFound);
  EXPECT_TRUE(store.Put(Piece(0, 1003), now_)->complete) << "before the file was removed";
  ASSERT_TRUE(store.RemoveForgotten().has_value());
  EXPECT_TRUE(store.Get({sha256, 0}).has_value());
  store.Forget(sha256);
  ASSERT_TRUE(store.RemoveForgotten().has_value());
  EXPECT_TRUE(Open().found().empty());
}

// Each client sends a piece, learns how much has been received, and continues from there. None has
// to start over.
TEST_F(BlobStoreTest, Put_ManyClientsAtOnce_AllCompleteWithoutStartingOver) {
  constexpr size_t kClients = 10;
  constexpr uint64_t kPiece = 100;
  for (const bool same : {true, false}) {
    BlobStore store = Open();
    std::vector<std::string> plugins;
    for (size_t i = 0; i < kClients; ++i)
      plugins.push_back(bytes_ + (same ? "all alike" : std::to_string(100 + i)));
    std::vector<uint64_t> offsets(kClients);
    size_t puts = 0;
    for (size_t done = 0; done < kClients;) {
      for (size_t i = 0; i < kClients; ++i) {
        if (offsets[i] == UINT64_MAX) continue;
        const auto put = store.Put({Sha256Hex(plugins[i]), plugins[i].size(), offsets[i],
                                    plugins[i].substr(offsets[i], kPiece)},
                                   now_);
        ASSERT_TRUE(put.has_value()) << put.error().text;
        ++puts;
        EXPECT_TRUE(put->complete || put->received_bytes > offsets[i])
            << "client " << i << " starts over";
        offsets[i] = put->complete ? UINT64_MAX : put->received_bytes;
        if (put->complete) ++done;
      }
    }
    EXPECT_LE(puts, kClients * (bytes_.size() / kPiece + 2));
  }
}

// An active upload keeps its slot; an abandoned one loses it.
TEST_F(BlobStoreTest, Put_EveryPlaceTaken_TheNewOneWaits) {
  BlobStore store = Open();
  const auto begin = [&](size_t i) {
    return store.Put({Sha256Hex(std::to_string(i)), 10, 0, "x"}, now_);
  };
  for (size_t i = 0; i < Uploads::kMax; ++i) ASSERT_TRUE(begin(i).has_value());
  EXPECT_EQ(begin(Uploads::kMax).error().code, ErrorCode::kUnavailable);
  now_ += Uploads::kForgottenAfter;
  ASSERT_TRUE(begin(0).has_value());
  EXPECT_TRUE(begin(Uploads::kMax).has_value());
  EXPECT_EQ(store.Put({Sha256Hex("0"), 10, 0, ""}, now_)->received_bytes, 1u)
      << "an active upload was dropped";
}

TEST_F(BlobStoreTest, Put_AGap_AsksForTheMissingPiece) {
  BlobStore store = Open();
  EXPECT_EQ(store.Put(Piece(500, 503), now_)->received_bytes, 0u);
}

TEST_F(BlobStoreTest, Put_WrongHash_IsRefusedAndForgotten) {
  BlobStore store = Open();
  wire::PutBlobRequest request = Piece(0, 1003);
  request.bytes[0] = 'y';
  const auto result = store.Put(request, now_);
  ASSERT_FALSE(result.has_value());
  EXPECT_EQ(result.error().code, ErrorCode::kInvalidArgument);
  EXPECT_TRUE(store.Put(Piece(0, 1003), now_)->complete);
}

TEST_F(BlobStoreTest, Put_BadSizesAndNames_AreRefused) {
  BlobStore store = Open();
  EXPECT_FALSE(store.Put({"../../etc/passwd", 3, 0, "abc"}, now_).has_value());
  EXPECT_FALSE(store.Put({Sha256Hex("a"), kMaxBlobBytes + 1, 0, "a"}, now_).has_value());
  EXPECT_FALSE(store.Put({Sha256Hex("a"), 0, 0, ""}, now_).has_value());
  EXPECT_FALSE(store.Put({Sha256Hex("a"), 1, UINT64_MAX, "a"}, now_).has_value());
}

TEST_F(BlobStoreTest, Get_Unknown_IsNotFound) {
  BlobStore store = Open();
  EXPECT_EQ(store.Get({"../lock", 0}).error().code, ErrorCode::kNotFound);
  ASSERT_TRUE(store.Put(Piece(0, 1003), now_).has_value());
  EXPECT_FALSE(store.Get({Sha256Hex(bytes_), 5000}).has_value());
}

TEST_F(BlobStoreTest, Open_Again_FindsWhatIsWholeAndDropsTheRest) {
  { ASSERT_TRUE(Open().Put(Piece(0, 1003), now_).has_value()); }
  const std::string damaged = JoinPath(directory_, "plugins/" + Sha256Hex("other"));
  ASSERT_TRUE(WriteFileAtomically(env_, damaged, "not the other").has_value());
  const BlobStore store = Open();
  ASSERT_EQ(store.found().size(), 1u);
  EXPECT_EQ(store.found()[0].sha256, Sha256Hex(bytes_));
  EXPECT_FALSE(env_.Exists(damaged));
  EXPECT_EQ(store.damaged(), std::vector<std::string>{Sha256Hex("other")});
  EXPECT_EQ(*ReadWholeFile(env_, JoinPath(directory_, "plugins/damaged/" + Sha256Hex("other"))),
            "not the other");
}

TEST(BlobStoreScan, TouchesOnlyNamesOfItsOwn) {
  mr::test::MemoryEnv env;
  const std::string hash = Sha256Hex("plugin");
  env.Write("/p/" + hash, "plugin");
  const std::map<std::string, std::string> others{{"/p/mine.cc", "1"},
                                                  {"/p/notes.new", "2"},
                                                  {"/p/.x.tmp-1", "3"},
                                                  {"/p/lost+found/x", "4"},
                                                  {"/p/" + Sha256Hex("x") + "/file", "5"}};
  for (const auto& [path, content] : others) env.Write(path, content);
  env.Write("/p/" + hash + ".new", "half");
  env.Write("/p/." + hash + ".tmp-123", "half");
  for (int i = 0; i < 2; ++i) {
    const auto store = BlobStore::Open(env, "/p", true);
    ASSERT_TRUE(store.has_value()) << store.error().text;
    EXPECT_EQ(store->found().size(), 1u);
    std::map<std::string, std::string> expected = others;
    expected["/p/" + hash] = "plugin";
    EXPECT_EQ(env.Tree("/p"), expected);
  }
}

// Injects each error at each call: a plugin that cannot be read now must still be there later.
TEST(BlobStoreScan, AnErrorWhileLooking_RemovesNothing) {
  const std::string hash = Sha256Hex("plugin");
  for (const ErrorCode code :
       {ErrorCode::kIo, ErrorCode::kPermission, ErrorCode::kNotFound, ErrorCode::kNoSpace}) {
    for (uint64_t call = 1;; ++call) {
      mr::test::MemoryEnv memory;
      memory.Write("/p/" + hash, "plugin");
      mr::test::FaultEnv env(memory);
      env.FailOnce(call, mr::test::Fault::kFail, code);
      const auto store = BlobStore::Open(env, "/p", true);
      EXPECT_EQ(memory.Read("/p/" + hash), "plugin") << "call " << call;
      if (env.call_count() < call) break;
      EXPECT_FALSE(store.has_value()) << "call " << call;
    }
  }
}

}  // namespace
}  // namespace mr::coordinator
