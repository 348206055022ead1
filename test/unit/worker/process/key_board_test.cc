#include "worker/process/key_board.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <thread>

namespace mr::worker {
namespace {

wire::S3KeyRing Ring(const std::string& secret) {
  return {{{"", "id", secret, "token of " + secret, "the test", 0}}};
}

// The task's side of the board.
KeyBoard Opened(const KeyBoard& board) { return KeyBoard(::dup(board.descriptor())); }

TEST(KeyBoard, RenewedKeysReachTheTask) {
  KeyBoard board = *KeyBoard::Make();
  ASSERT_TRUE(board.Write(Ring("a long first secret")).has_value());
  const KeyBoard task = Opened(board);
  EXPECT_EQ(task.Find("")->secret_access_key, "a long first secret");
  ASSERT_TRUE(board.Write(Ring("second")).has_value());
  EXPECT_EQ(task.Find("")->secret_access_key, "second");
}

TEST(KeyBoard, WhileKeysAreRenewed_ReadersSeeOldOrNewOnes) {
  KeyBoard board = *KeyBoard::Make();
  const std::string secrets[] = {std::string(50'000, 'a'), std::string(70'000, 'b')};
  ASSERT_TRUE(board.Write(Ring(secrets[0])).has_value());
  const KeyBoard task = Opened(board);
  std::atomic<bool> done = false;
  std::thread writer([&] {
    for (int i = 0; i < 500; ++i) ASSERT_TRUE(board.Write(Ring(secrets[i % 2])).has_value());
    done = true;
  });
  while (!done) {
    const auto keys = task.Find("");
    ASSERT_TRUE(keys.has_value()) << keys.error().text;
    EXPECT_TRUE(keys->secret_access_key == secrets[0] || keys->secret_access_key == secrets[1]);
  }
  writer.join();
}

TEST(KeyBoard, WithoutKeys_SaysWhy) {
  EXPECT_EQ(KeyBoard().Find("").error().code, ErrorCode::kPermission);
  KeyBoard board = *KeyBoard::Make();
  ASSERT_TRUE(board.Write({{{"", "", "", "", "there is no file", 0}}}).has_value());
  EXPECT_EQ(board.Find("").error().text, "there is no file");
  EXPECT_EQ(board.Find("other").error().code, ErrorCode::kPermission);
  ASSERT_EQ(::ftruncate(board.descriptor(), 3), 0);  // by user code
  EXPECT_EQ(board.Find("").error().code, ErrorCode::kDataLoss);
}

}  // namespace
}  // namespace mr::worker
