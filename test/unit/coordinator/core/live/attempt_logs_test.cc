#include "coordinator/core/live/attempt_logs.h"

#include <gtest/gtest.h>

#include "common/base/strings.h"

namespace mr::coordinator {
namespace {

constexpr size_t kAll = ~size_t{0};

AttemptId Id(uint64_t job, uint32_t index) { return {{JobId{job, 7}, Phase::kMap, index}, 0, 1}; }

class AttemptLogsTest : public ::testing::Test {
 protected:
  void Write(const AttemptId& attempt, const std::string& text) {
    logs_.Append({attempt, ends_[attempt], 0, text, 0}, LogBounds());
    ends_[attempt] += text.size();
  }
  std::string All(const AttemptId& attempt) const {
    return std::string(logs_.Read(attempt, 0, kAll).text);
  }

  AttemptLogs logs_{1000};
  std::map<AttemptId, uint64_t> ends_;
};

TEST_F(AttemptLogsTest, Read_WhatWasWritten) {
  Write(Id(1, 0), "hello ");
  Write(Id(1, 0), "world");
  EXPECT_EQ(All(Id(1, 0)), "hello world");
  EXPECT_EQ(logs_.Read(Id(1, 0), 6, 3).text, "wor");
  EXPECT_EQ(logs_.Read(Id(1, 1), 3, kAll).text, "");
}

TEST_F(AttemptLogsTest, BytesOf_CountsWhatIsOnItsWay) {
  EXPECT_EQ(logs_.BytesOf(Id(1, 0)), 0u);
  logs_.Append({Id(1, 0), 0, 0, "hello", 7}, LogBounds());
  EXPECT_EQ(logs_.BytesOf(Id(1, 0)), 12u);
}

TEST_F(AttemptLogsTest, Append_OfOneAttempt_KeepsItsBounds) {
  AttemptLogs logs;
  const LogBounds bounds{2, 3};
  logs.Append({Id(1, 0), 0, 0, "a\nb\nc\nd\n", 0}, bounds);
  EXPECT_EQ(logs.Read(Id(1, 0), 0, kAll).text, "a\n");
  EXPECT_EQ(logs.Read(Id(1, 0), 2, kAll).text, "d\n");
  EXPECT_EQ(logs.Read(Id(1, 0), 2, kAll).line, 3u);
  EXPECT_EQ(logs.total_bytes(), 4u);
}

TEST_F(AttemptLogsTest, Append_BeyondTheTotal_DropsTheOldestJobsFirst) {
  const std::string text(250, 'x');
  Write(Id(2, 0), text);
  Write(Id(1, 0), text);
  Write(Id(1, 1), text);
  Write(Id(3, 0), text);
  Write(Id(1, 0), "y");  // no longer the one that was silent longest
  EXPECT_EQ(All(Id(1, 1)), "");
  EXPECT_EQ(All(Id(1, 0)), text + "y");
  Write(Id(3, 1), text);
  EXPECT_EQ(All(Id(1, 0)), "");
  EXPECT_EQ(All(Id(2, 0)), text);
  EXPECT_EQ(logs_.Read(Id(1, 0), 0, kAll).offset, 251u) << "how much is missing is still known";
  Write(Id(1, 0), "z");
  EXPECT_EQ(All(Id(1, 0)), "z");
}

TEST_F(AttemptLogsTest, Append_OfAHundredThousandAttempts_KeepsTheNewest) {
  const std::string line(50, 'x');
  for (uint32_t i = 0; i < 100'000; ++i) Write(Id(1, i), line);
  EXPECT_EQ(logs_.total_bytes(), 1000u);
  EXPECT_EQ(All(Id(1, 100'000 - 20)), line);
  EXPECT_EQ(All(Id(1, 100'000 - 21)), "");
}

TEST_F(AttemptLogsTest, Forget_OneJob) {
  for (const uint64_t job : {1u, 2u, 3u}) Write(Id(job, 0), "text");
  Write(Id(2, 5), "text");
  logs_.Forget(JobId{2, 7});
  EXPECT_EQ(logs_.total_bytes(), 8u);
  EXPECT_EQ(All(Id(1, 0)) + All(Id(2, 0)) + All(Id(3, 0)), "texttext");
  Write(Id(3, 1), std::string(999, 'x'));  // forgotten bytes must not be subtracted again
  EXPECT_EQ(logs_.total_bytes(), 999u);
}

// All workers together are granted at most kAllowance per kAllowanceTime.
TEST_F(AttemptLogsTest, Grant_BoundsWhatAllWorkersSend) {
  Time now{std::chrono::hours(1)};
  EXPECT_EQ(logs_.Grant(0, now), 0u);
  EXPECT_EQ(logs_.Grant(10, now), 10u);
  uint64_t granted = 10;
  for (int i = 0; i < 1000; ++i) granted += logs_.Grant(5u << 20, now);
  EXPECT_EQ(granted, AttemptLogs::kAllowance);
  now += AttemptLogs::kAllowanceTime;
  EXPECT_EQ(logs_.Grant(5u << 20, now), AttemptLogs::kMaxGrant);
}

}  // namespace
}  // namespace mr::coordinator
