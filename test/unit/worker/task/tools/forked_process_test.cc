#include "worker/task/tools/forked_process.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <string>

namespace mr::worker {
namespace {

using std::chrono_literals::operator""ms;

constexpr Duration kForever = Duration::max();

TEST(ForkedProcess, Answer_MayBeLarge) {
  const auto process = ForkedProcess::Make().value();
  const std::string answer(3u << 20, 'x');
  const auto end = process->Run([&](BlackBox&) { return answer; }, kForever, 0);
  ASSERT_TRUE(end.has_value()) << end.error().text;
  EXPECT_EQ(end->answer, answer);
  EXPECT_FALSE(end->killed.has_value());
}

// The shell reads one byte at a time, so its pipe is always full.
TEST(ForkedProcess, EndlessOutput_DoesNotDelayTheTimeout) {
  std::FILE* const slow_reader = ::popen("while read -r line; do :; done", "w");
  ASSERT_NE(slow_reader, nullptr);
  const int own = ::dup(STDERR_FILENO);
  ::dup2(::fileno(slow_reader), STDERR_FILENO);
  const auto process = ForkedProcess::Make().value();
  const auto end = process->Run(
      [](BlackBox&) {
        const std::string line = std::string(4095, 'x') + "\n";
        while (::write(STDERR_FILENO, line.data(), line.size()) > 0) {
        }
        return std::string("the output has ended");
      },
      200ms, 0, ForkedProcess::Output::kShown);
  ::dup2(own, STDERR_FILENO);
  ::close(own);
  ::pclose(slow_reader);
  ASSERT_TRUE(end.has_value()) << end.error().text;
  EXPECT_TRUE(end->killed.has_value());
}

}  // namespace
}  // namespace mr::worker
