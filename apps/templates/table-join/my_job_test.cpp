#include "my_job.hpp"

#include <gtest/gtest.h>
#include <mr/test.hpp>

TEST(MyJob, NamesTheUserAndTheProductOfEachOrder) {
  const auto result = mr::test::Run<MyJob>()
                          .left({{1, "ada"}, {2, "bob"}})
                          .right({{1, 7, 250}, {9, 7, 100}, {1, 8, 50}, {std::nullopt, 8, 75}})
                          .side_rows<ProductRow>("products", {{7, "tea"}, {8, "jam"}})
                          .run();
  EXPECT_EQ(result.sorted_text(), "ada\tjam\t50\nada\ttea\t250\n");
  EXPECT_EQ(result.counters.at("orders.without_user"), 2);
}

// The output must not depend on how the work is divided among tasks.
TEST(MyJob, IsLawful) {
  const auto verdict = mr::test::laws<MyJob>(
      {mr::test::file("sample/users.csv", "left"), mr::test::file("sample/orders.csv", "right")},
      {.side_files = {{"products", "sample/products.csv"}}});
  EXPECT_TRUE(verdict.ok) << verdict.message;
}
