#include "my_job.hpp"

#include <gtest/gtest.h>
#include <mr/test.hpp>

TEST(MyJob, AddsTheBytesOfKnownUsers) {
  const auto result =
      mr::test::Run<MyJob>()
          .rows({{"a.example", 10, "ada"}, {"a.example", 5, "ben"}, {"a.example", 99, {}}})
          .run();
  const auto totals = result.rows<TotalRow>();
  ASSERT_EQ(totals.size(), 1u);
  EXPECT_EQ(totals[0].host, "a.example");
  EXPECT_EQ(totals[0].bytes, 15);
}

// The output must not depend on how the work is divided among tasks.
TEST(MyJob, IsLawful) {
  const auto verdict = mr::test::laws<MyJob>(
      {mr::test::file("sample/monday.jsonl"), mr::test::file("sample/tuesday.csv")});
  EXPECT_TRUE(verdict.ok) << verdict.message;
}
