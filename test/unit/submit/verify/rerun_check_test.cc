#include "submit/verify/rerun_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

namespace mr::submit {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr TaskId kMap{{42, 7}, Phase::kMap, 107};
constexpr TaskId kReduce{{42, 7}, Phase::kReduce, 3};

wire::MapResult MapOf(uint64_t digest) {
  wire::MapResult result;
  result.partition_bytes = {50, 12040};
  result.partition_records = {5, 1204};
  result.partition_digests = {1, digest};
  return result;
}

wire::AttemptOutcome Ended(wire::AttemptResult result) {
  wire::AttemptOutcome outcome;
  outcome.result = std::move(result);
  return outcome;
}

TEST(DrawTasks, DrawsDifferentTasksBySeed) {
  EXPECT_EQ(DrawTasks(4, 100, 1), DrawTasks(4, 100, 1));
  EXPECT_NE(DrawTasks(4, 100, 1), DrawTasks(4, 100, 2));
  EXPECT_THAT(DrawTasks(9, 3, 1), ElementsAre(0, 1, 2)) << "there are no more";
  EXPECT_THAT(DrawTasks(9, 0, 1), IsEmpty());
  std::set<uint32_t> seen;
  for (uint64_t seed = 0; seed < 200; ++seed) {
    const std::vector<uint32_t> drawn = DrawTasks(3, 10, seed);
    EXPECT_EQ(std::set<uint32_t>(drawn.begin(), drawn.end()).size(), 3u);
    seen.insert(drawn.begin(), drawn.end());
  }
  EXPECT_EQ(seen.size(), 10u) << "each task is drawn at some time";
}

TEST(CompareResults, OfAMap_NamesThePartitions) {
  EXPECT_EQ(CompareResults(kMap, MapOf(7), Ended(MapOf(7))), (RerunTask{kMap, {}, "", ""}));
  const RerunTask task = CompareResults(kMap, MapOf(7), Ended(MapOf(8)));
  EXPECT_THAT(task.partitions, ElementsAre(1));
  EXPECT_EQ(task.problem,
            "partition 1 differs (1,204 records before, 1,204 now): the map is not deterministic");
}

TEST(CompareResults, OfPublishedFiles_NamesTheFile) {
  const wire::ReduceResult before{{{"errors-r-00003", 5, 1, 1}, {"part-r-00003", 5, 1, 2}}, {}};
  wire::ReduceResult now = before;
  EXPECT_EQ(CompareResults(kReduce, before, Ended(now)).problem, "");
  now.files[1].checksum = 3;
  EXPECT_EQ(CompareResults(kReduce, before, Ended(now)).problem,
            "part-r-00003 differs: the output depends on the order of values, or on chance");
  now.files.resize(1);
  EXPECT_EQ(CompareResults(kReduce, before, Ended(now)).problem.substr(0, 12), "part-r-00003");
}

TEST(CompareResults, OfATaskThatFailsNow_GivesTheError) {
  wire::AttemptOutcome failed;
  failed.failure.emplace().message = "not a number";
  EXPECT_EQ(CompareResults(kMap, MapOf(7), failed).problem, "fails now: not a number");
}

TEST(AddSecondRun, SaysWhetherTwoRunsHereAgree) {
  const auto problem = [](const wire::CapsuleOutcome& second) {
    RerunTask task{kMap, {3}, "partition 3 differs", ""};
    AddSecondRun(second, task);
    EXPECT_EQ(task.record, second.difference);
    return task.problem;
  };
  wire::CapsuleOutcome second;
  EXPECT_EQ(
      problem(second),
      "partition 3 differs; two runs here agree, so it depends on the machine, the time or the "
      "environment");
  second.difference = wire::RecordDifference{3, "\"tea\"", "\"3\"", ""};
  EXPECT_EQ(
      problem(second),
      "partition 3 differs; two runs here differ first at key \"tea\" of partition 3: \"3\" and "
      "no value");
  second = {};
  second.outcome.failure.emplace().message = "not a number";
  EXPECT_EQ(problem(second), "partition 3 differs; a second run here fails: not a number");
}

TEST(RenderReplayCheck, SaysWhetherTheOutputIsTheSame) {
  EXPECT_EQ(RenderReplayCheck({kMap, {}, "", ""}, Style()), "  output    the same as in the job\n");
  RerunTask task{kMap, {3}, "partition 3 differs", ""};
  EXPECT_EQ(RenderReplayCheck(task, Style()), "✗ j42-m107: partition 3 differs\n");
  EXPECT_FALSE(RerunsJson({task})[0].contains("record"));
  task.record = wire::RecordDifference{3, "\"tea\"", "\"3\"", ""};
  EXPECT_EQ(RerunsJson({task})[0]["record"].dump(),
            R"({"partition":3,"key":"tea","first":"3","second":null})");
}

TEST(RenderReruns, ShowsDifferencesFirst) {
  const std::vector<RerunTask> tasks{{kMap, {3}, "partition 3 differs", ""},
                                     {{kMap.job, Phase::kMap, 108}, {}, "", ""},
                                     {{kMap.job, Phase::kMap, 109}, {}, "", "its input is gone"}};
  EXPECT_EQ(RenderReruns(tasks, Phase::kMap, 412, Style()),
            "✗ j42-m107: partition 3 differs   try: mrsubmit replay j42-m107 --all\n"
            "! j42-m109 was not compared: its input is gone\n"
            "✓ 1 of 412 map tasks wrote the same output again\n");
  const Json json = RerunsJson(tasks);
  EXPECT_EQ(json[0]["ok"], false);
  EXPECT_EQ(json[0]["partitions"], Json({3}));
  EXPECT_EQ(json[1]["ok"], true);
  EXPECT_TRUE(json[2]["ok"].is_null());
}

}  // namespace
}  // namespace mr::submit
