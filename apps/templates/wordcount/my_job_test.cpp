#include "my_job.hpp"

#include <gtest/gtest.h>
#include <mr/test.hpp>

TEST(MyJob, CountsWords) {
  const auto result = mr::test::Run<MyJob>().input("a.txt", "to be or not\nto be").run();
  EXPECT_EQ(result.sorted_text(), "be\t2\nnot\t1\nor\t1\nto\t2\n");
}

TEST(MyJob, KeepsLettersBeyondAscii) {
  const auto result = mr::test::Run<MyJob>().input("a.txt", "naïve, мир — мир").run();
  EXPECT_EQ(result.sorted_text(), "naïve\t1\nмир\t2\n");
}

// The output must not depend on how the work is divided among tasks.
TEST(MyJob, IsLawful) {
  const auto verdict = mr::test::laws<MyJob>(
      {mr::test::file("sample/harbour.txt"), mr::test::file("sample/orchard.txt")});
  EXPECT_TRUE(verdict.ok) << verdict.message;
}
