// What a map attempt tells about the groups in its output.
#include <gtest/gtest.h>

#include <string>

#include "common/base/strings.h"
#include "test/unit/worker/testutil/c_jobs.h"
#include "worker/map/map_attempt.h"

namespace mr::worker::test {
namespace {

struct Mapped {
  wire::GroupSummary groups;
  int64_t spills = 0;
};

Mapped RunOver(const std::string& text, const mr_job_def& job, uint64_t memory = 64u << 20) {
  ScratchDirectory scratch;
  AttemptFixture fixture(scratch.path());
  fixture.assignment.config.shuffle.reducers = 1;
  fixture.assignment.config.limits.task_memory_bytes = memory;
  const auto splits = WriteInput(scratch / "input.txt", text, 1u << 30);
  const auto result = RunMapAttempt(fixture.context, job, wire::MapWork{splits});
  EXPECT_TRUE(result.has_value()) << result.error().message;
  return {result ? result->groups : wire::GroupSummary{}, fixture.context.counters["mr.spills"]};
}

TEST(MapGroups, HotKey_IsNamedWithAndWithoutSpills) {
  std::string text;
  for (int i = 0; i < 6000; ++i) text += StrCat(i % 3 > 0 ? "hot" : StrCat("key", i), "\tvalue\n");
  for (const uint64_t memory : {64u << 10, 64u << 20}) {
    const Mapped mapped = RunOver(text, GroupingJob(), memory);
    EXPECT_EQ(mapped.spills > 0, memory < 1'000'000);
    ASSERT_EQ(mapped.groups.heavy.size(), 1u);
    const wire::HeavyGroup& hot = mapped.groups.heavy[0];
    EXPECT_EQ(hot.head, "hot");
    EXPECT_NEAR(static_cast<double>(hot.records), 4000, static_cast<double>(hot.error));
  }
}

// A group is what reduce() gets in one call, not always the whole key.
TEST(MapGroups, KeysThatShareAPrefix_AreOneGroup) {
  std::string text;
  for (int i = 0; i < 1000; ++i) text += StrCat("a", i, "\tvalue\n");
  mr_job_def job = GroupingJob();
  job.group_size = [](mr_bytes) -> size_t { return 1; };

  const wire::GroupSummary groups = RunOver(text, job).groups;

  ASSERT_EQ(groups.heavy.size(), 1u);
  EXPECT_EQ(groups.heavy[0].head, "a");
  EXPECT_EQ(groups.heavy[0].records, 1000u);
}

// A fold leaves one record per group, so no reduce gets a hot key.
TEST(MapGroups, FoldedGroups_AreNotHeavy) {
  std::string text;
  for (int i = 0; i < 5000; ++i) text += "hot ";

  EXPECT_EQ(RunOver(text, WordCountJob(false, false)).groups.heavy.size(), 1u);
  EXPECT_TRUE(RunOver(text, WordCountJob(true, true)).groups.heavy.empty());
}

}  // namespace
}  // namespace mr::worker::test
