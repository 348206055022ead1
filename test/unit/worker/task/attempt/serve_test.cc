// Tests of the task's side of its link.
#include "worker/task/attempt/serve.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include "common/wire/codec.h"
#include "worker/process/key_board.h"

namespace mr::worker {
namespace {

using ::testing::HasSubstr;

// The last task of a job needs no plugin, so only its second message has a descriptor. Both may
// arrive before the process reads the first one.
TEST(ServeAttempts, KeysReachATaskWithoutPlugin) {
  const std::string scratch = *CreateTemporaryDirectory(testing::TempDir() + "/mr-serve-");
  int ends[2];
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
  FrameSocket worker(ends[0]), task(ends[1]);
  KeyBoard keys = *KeyBoard::Make();
  ASSERT_TRUE(keys.Write({{{"", "id", "secret", "", "the test", 0}}}).has_value());

  wire::TaskHello hello;
  hello.map_output_dirs = {scratch + "/map"};
  hello.scratch_dirs = {scratch + "/tmp"};
  wire::RunAttempt run;
  run.assignment.attempt = {{JobId{1, 1}, Phase::kFinish, 0}, 0, 1};
  run.assignment.work = wire::FinishWork{};
  run.assignment.config.writing.output_dir = "s3://bucket/out";
  // Refused without a connection, but only after the keys were found.
  run.assignment.config.stores.s3.resize(1);
  run.assignment.config.stores.s3[0].endpoint = "http://s3.example";
  ASSERT_TRUE(worker.Queue(wire::Encode(wire::ToTaskMessage{hello})).has_value());
  ASSERT_TRUE(worker.Queue(wire::Encode(wire::ToTaskMessage{run}), keys.descriptor()).has_value());
  ASSERT_TRUE(worker.Queue(wire::Encode(wire::ToTaskMessage{wire::TaskGoodbye{}})).has_value());

  BlackBox black_box;
  ASSERT_TRUE(ServeAttempts(PosixEnv(), SystemClock(), task, black_box, {}).has_value());

  const auto answer = worker.Next();
  ASSERT_TRUE(answer.has_value() && answer->has_value());
  const auto message = wire::Decode<wire::FromTaskMessage>(**answer);
  ASSERT_TRUE(message.has_value());
  const auto& failure = std::get<wire::AttemptEnded>(message->body).outcome.failure;
  ASSERT_TRUE(failure.has_value());
  EXPECT_THAT(failure->message, HasSubstr("allow-plain-http"));
  EXPECT_TRUE(PosixEnv().RemoveTree(scratch).has_value());
}

}  // namespace
}  // namespace mr::worker
