#include "my_job.hpp"

#include <unistd.h>

#include <fstream>

#include <gtest/gtest.h>
#include <mr/test.hpp>

// A row of ranks, as the jobs write it in a test.
std::string RankLine(uint64_t id, double rank, bool has_links) {
  return mr::test::json_lines<Rank>({{id, rank, has_links, BucketName(BucketOf(KeyOf(id)))}});
}

// A temporary file with the output of Initial for a graph.
struct InitialRanks {
  explicit InitialRanks(const std::string& graph) {
    std::ofstream(path)
        << mr::test::Run<Initial>().input("graph.jsonl", graph).partitions(3).run().text();
  }
  ~InitialRanks() { unlink(path.c_str()); }
  const std::string path = testing::TempDir() + "ranks-" + std::to_string(getpid()) + ".jsonl";
};

TEST(Start, FindsAllPages) {
  auto result = mr::test::Run<Start>().input("links", "# a graph\n1 3\n1\t2 3\n4\n").run();
  EXPECT_EQ(result.sorted_text(),
            mr::test::json_lines<Page>({{1, {2, 3}}, {2, {}}, {3, {}}, {4, {}}}));
}

TEST(Initial, GivesEachPageRankOne) {
  auto result = mr::test::Run<Initial>().rows({{1, {2}}, {2, {}}}).run();
  EXPECT_EQ(result.sorted_text(), RankLine(1, 1, true) + RankLine(2, 1, false));
  EXPECT_EQ(result.counters["pages"], 2);
  EXPECT_EQ(result.real_counters["loose"], 1);
}

TEST(Round, PassesRanksAlongLinks) {
  const std::string graph = mr::test::json_lines<Page>({{1, {2}}, {2, {}}});
  const InitialRanks ranks(graph);
  auto result = mr::test::Run<Round>()
                    .input("graph.jsonl", graph)
                    .side("ranks", ranks.path)
                    .param("damping", "0.5")
                    .param("pages", "2")
                    .param("loose", "1")
                    .run();
  EXPECT_EQ(result.sorted_text(), RankLine(1, 0.75, true) + RankLine(2, 1.25, false));
  EXPECT_EQ(result.counters["moved"], 2);
  EXPECT_EQ(result.real_counters["loose"], 1.25);
}

TEST(Round, IgnoresRoundingNoiseInLargeRanks) {
  const std::string graph = mr::test::json_lines<Page>({{1, {1}}});
  const InitialRanks ranks(graph);
  std::ofstream(ranks.path) << RankLine(1, 1e6, true);
  auto result = mr::test::Run<Round>()
                    .input("graph.jsonl", graph)
                    .side("ranks", ranks.path)
                    .param("damping", "0.99999999")  // the rank falls by about 0.01
                    .param("pages", "1")
                    .param("loose", "0")
                    .run();
  EXPECT_EQ(result.counters["pages"], 1);
  EXPECT_EQ(result.counters["moved"], 0);
}

// The output must not depend on how the work is divided among tasks.
TEST(AllJobs, AreLawful) {
  const mr::test::Input links = mr::test::file("sample/monday.tsv");
  const auto start = mr::test::laws<Start>({links});
  EXPECT_TRUE(start.ok) << start.message;

  const std::string graph = mr::test::Run<Start>().input(links.name, links.text).run().text();
  const auto initial = mr::test::laws<Initial>({{"graph.jsonl", graph, ""}});
  EXPECT_TRUE(initial.ok) << initial.message;

  const InitialRanks ranks(graph);
  const auto round = mr::test::laws<Round>(
      {{"graph.jsonl", graph, ""}}, {.params = {{"pages", "70"}, {"loose", "30"}, {"window", "10"}},
                                     .side_files = {{"ranks", ranks.path}}});
  EXPECT_TRUE(round.ok) << round.message;
}
