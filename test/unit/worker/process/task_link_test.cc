#include "worker/process/task_link.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <thread>

namespace mr::worker {
namespace {

struct Ends {
  int fds[2];
  Ends() { EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), 0); }
};

TEST(FrameSocket, Next_GivesWholeMessagesOnly) {
  Ends ends;
  FrameSocket reader(ends.fds[0]);
  const std::string wire(
      "\x03\x00\x00\x00"
      "abc"
      "\x00\x00\x00\x00",
      11);
  for (size_t i = 0; i < wire.size(); ++i) {
    if (i < 7) {
      const auto none = reader.Next();
      ASSERT_TRUE(none);
      EXPECT_FALSE(none->has_value());
    }
    ASSERT_EQ(::write(ends.fds[1], &wire[i], 1), 1);
  }
  EXPECT_EQ(**reader.Next(), "abc");
  EXPECT_EQ(**reader.Next(), "");
  ::close(ends.fds[1]);
  EXPECT_EQ(reader.Next().error().code, ErrorCode::kUnavailable);
}

TEST(FrameSocket, Peek_LeavesTheMessage) {
  Ends ends;
  FrameSocket one(ends.fds[0]);
  FrameSocket other(ends.fds[1]);
  ASSERT_TRUE(one.Send("hello"));
  ASSERT_TRUE(one.Send("more"));
  EXPECT_EQ(other.Peek().value(), "hello");
  EXPECT_EQ(other.Peek().value(), "hello");
  EXPECT_EQ(other.Receive().value(), "hello");
  EXPECT_EQ(other.Receive().value(), "more");
}

TEST(FrameSocket, Peek_GivesTheDescriptorAndLeavesIt) {
  Ends ends;
  FrameSocket one(ends.fds[0]);
  FrameSocket other(ends.fds[1]);
  ASSERT_TRUE(one.Queue("hello", STDERR_FILENO));
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ((round < 2 ? other.Peek() : other.Receive()).value(), "hello");
    const int got = other.TakeDescriptor();
    EXPECT_EQ(::fcntl(got, F_GETFD), FD_CLOEXEC) << "round " << round;
    ::close(got);
  }
}

TEST(FrameSocket, Peek_ClosedLink_HasNoMessage) {
  Ends ends;
  FrameSocket other(ends.fds[1]);
  ::close(ends.fds[0]);
  const auto message = other.Peek();
  ASSERT_TRUE(message);
  EXPECT_FALSE(message->has_value());
}

TEST(FrameSocket, SendReceive_LargerThanTheSocketBuffer) {
  Ends ends;
  FrameSocket one(ends.fds[0]);
  FrameSocket other(ends.fds[1]);
  const std::string big(8u << 20, 'x');
  std::thread sender([&] { EXPECT_TRUE(one.Send(big)); });
  const auto got = other.Receive();
  sender.join();
  ASSERT_TRUE(got);
  EXPECT_EQ(**got, big);
}

TEST(FrameSocket, Queue_DoesNotWaitForASlowReader) {
  Ends ends;
  FrameSocket one(ends.fds[0]);
  FrameSocket other(ends.fds[1]);
  const std::string big(8u << 20, 'x');
  ASSERT_TRUE(one.Queue(big));
  EXPECT_TRUE(one.has_pending());
  std::optional<std::string> got;
  while (!got) {
    ASSERT_TRUE(one.Flush());
    got = *other.Next();
  }
  EXPECT_EQ(*got, big);
  EXPECT_FALSE(one.has_pending());
}

std::string ReadAll(int descriptor) {
  char text[64] = {};
  const ssize_t got = ::pread(descriptor, text, sizeof text, 0);
  return {text, static_cast<size_t>(std::max<ssize_t>(got, 0))};
}

TEST(FrameSocket, Queue_PassesADescriptorWithItsMessage) {
  Ends ends;
  FrameSocket worker(ends.fds[0]), task(ends.fds[1]);
  const int file = ::memfd_create("plugin", MFD_CLOEXEC);
  ASSERT_EQ(::write(file, "code", 4), 4);
  ASSERT_TRUE(worker.Queue("before").has_value());
  ASSERT_TRUE(worker.Queue("with a file", file).has_value());
  ASSERT_TRUE(worker.Queue("after").has_value());
  ::close(file);

  EXPECT_EQ(task.Peek().value(), "before") << "the descriptor must survive this";
  EXPECT_EQ(task.Receive().value(), "before");
  EXPECT_EQ(task.Receive().value(), "with a file");
  const int received = task.TakeDescriptor();
  ASSERT_GE(received, 0);
  EXPECT_EQ(ReadAll(received), "code");
  EXPECT_EQ(task.TakeDescriptor(), -1);
  EXPECT_EQ(task.Receive().value(), "after");
  ::close(received);
}

TEST(FrameSocket, Queue_SeveralDescriptorsWaitForASlowReader) {
  Ends ends;
  FrameSocket worker(ends.fds[0]), task(ends.fds[1]);
  ASSERT_TRUE(worker.Queue(std::string(8u << 20, 'x')));
  for (const std::string name : {"one", "two"}) {
    const Descriptor file(::memfd_create("file", MFD_CLOEXEC));
    ASSERT_EQ(WriteAll(file.get(), name), 0);
    ASSERT_TRUE(worker.Queue(name, file.get()));
  }
  std::thread sender([&] { EXPECT_TRUE(worker.Send("last")); });
  EXPECT_TRUE(task.Receive());
  for (const std::string name : {"one", "two"}) {
    EXPECT_EQ(task.Receive().value(), name);
    EXPECT_EQ(ReadAll(Descriptor(task.TakeDescriptor()).get()), name);
  }
  EXPECT_EQ(task.Receive().value(), "last");
  sender.join();
}

// A process that is killed as it starts is still sent its plugin, and the keys of its stores.
TEST(FrameSocket, Queue_DescriptorsForADeadProcess) {
  Ends ends;
  FrameSocket worker(ends.fds[0]);
  ::close(ends.fds[1]);
  EXPECT_EQ(worker.Queue("hello", STDERR_FILENO).error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(worker.Queue("attempt", STDERR_FILENO).error().code, ErrorCode::kUnavailable);
}

// User code could fill the worker's table of descriptors.
TEST(FrameSocket, Next_AcceptsNoDescriptor) {
  Ends ends;
  FrameSocket worker(ends.fds[0]), task(ends.fds[1]);
  ASSERT_TRUE(task.Queue("take this", STDIN_FILENO).has_value());
  EXPECT_EQ(worker.Next().value(), "take this");
  EXPECT_EQ(worker.TakeDescriptor(), -1);
}

TEST(FrameSocket, Receive_ImpossibleLengthIsAnError) {
  Ends ends;
  FrameSocket reader(ends.fds[0]);
  ASSERT_EQ(::write(ends.fds[1], "\xff\xff\xff\xff", 4), 4);
  EXPECT_EQ(reader.Receive().error().code, ErrorCode::kDataLoss);
  ::close(ends.fds[1]);
}

TEST(FrameSocket, Receive_EndOfTheOtherSide) {
  Ends ends;
  FrameSocket reader(ends.fds[0]);
  ASSERT_EQ(::write(ends.fds[1],
                    "\x05\x00\x00\x00"
                    "ab",
                    6),
            6);
  ::close(ends.fds[1]);
  EXPECT_EQ(reader.Receive().error().code, ErrorCode::kDataLoss);
  EXPECT_FALSE(reader.Send("x"));
}

}  // namespace
}  // namespace mr::worker
