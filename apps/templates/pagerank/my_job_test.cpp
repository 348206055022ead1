#include "my_job.hpp"

#include <gtest/gtest.h>
#include <mr/test.hpp>

TEST(Start, FindsAllPages) {
  auto result = mr::test::Run<Start>().input("links", "# a graph\n1 3\n1\t2 3\n4\n").run();
  EXPECT_EQ(result.sorted_text(),
            mr::test::json_lines<Page>({{1, 1, {2, 3}}, {2, 1, {}}, {3, 1, {}}, {4, 1, {}}}));
  EXPECT_EQ(result.counters["pages"], 4);
  EXPECT_EQ(result.real_counters["loose"], 3);
}

TEST(Round, PassesRanksAlongLinks) {
  auto result = mr::test::Run<Round>()
                    .rows({{1, 1, {2}}, {2, 1, {}}})
                    .param("damping", "0.5")
                    .param("pages", "2")
                    .param("loose", "1")
                    .run();
  EXPECT_EQ(result.sorted_text(), mr::test::json_lines<Page>({{1, 0.75, {2}}, {2, 1.25, {}}}));
  EXPECT_EQ(result.counters["moved"], 2);
  EXPECT_EQ(result.real_counters["loose"], 1.25);
}

// The output must not depend on how the work is divided among tasks.
TEST(BothJobs, AreLawful) {
  const mr::test::Input links = mr::test::file("sample/monday.tsv");
  const auto start = mr::test::laws<Start>({links});
  EXPECT_TRUE(start.ok) << start.message;

  const std::string pages = mr::test::Run<Start>().input(links.name, links.text).run().text();
  const auto round = mr::test::laws<Round>({{"pages.jsonl", pages, ""}},
                                           {.params = {{"pages", "70"}, {"loose", "30"}}});
  EXPECT_TRUE(round.ok) << round.message;
}
