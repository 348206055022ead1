#include "coordinator/core/live/failure_groups.h"

#include <gtest/gtest.h>

#include <string>

#include "common/base/strings.h"
#include "test/unit/coordinator/support/one_job.h"

namespace mr::coordinator {
namespace {

using test::OneJob;

class FailureGroupsTest : public testing::Test {
 protected:
  // Records a failure of the next map task, as the coordinator does.
  void Fail(const std::string& message, int64_t unix_ms, const std::string& function = "map") {
    wire::AttemptFailed failed;
    failed.attempt = {OneJob::Map(next_++), 0, 1};
    failed.worker_name = "a";
    failed.failure.cause = wire::FailureCause::kException;
    failed.failure.type = "std::range_error";
    failed.failure.message = message;
    failed.failure.function = function;
    failed.unix_ms = unix_ms;
    one_.Record(failed);
    groups_.Add(one_.job().At(failed.attempt.task).failures.back());
  }

  uint32_t next_ = 0;
  OneJob one_{2000, 1};
  FailureGroups groups_{one_.job()};
};

TEST_F(FailureGroupsTest, List_OneForEachMessageWithoutDigits_MostFrequentFirst) {
  Fail("the file is empty", 5);
  Fail("line 17 has 3 columns", 30);
  Fail("line 2048 has 12 columns", 10);
  Fail("line 5 has 3 columns", 20, "setup");
  const std::vector<wire::FailureReport> reports = groups_.List(one_.job());
  ASSERT_EQ(reports.size(), 3u);
  EXPECT_EQ(reports[0].attempts_failed, 2u);
  EXPECT_EQ(reports[0].failure.message, "line 2048 has 12 columns") << "the earliest";
  EXPECT_EQ(reports[0].attempt.task, OneJob::Map(2));
  EXPECT_EQ(reports[0].worker_name, "a");
  EXPECT_EQ(reports[1].failure.message, "the file is empty");
  EXPECT_EQ(reports[2].failure.function, "setup");
}

TEST_F(FailureGroupsTest, List_AfterARestart_IsTheSame) {
  Fail("line 17 is empty", 30);
  Fail("line 18 is empty", 10);
  Fail("no such key", 20);
  EXPECT_EQ(FailureGroups(one_.job()).List(one_.job()), groups_.List(one_.job()));
}

TEST_F(FailureGroupsTest, Add_ThousandsOfDifferentMessages_AreBounded) {
  for (size_t i = 0; i < 1500; ++i)
    Fail(StrCat(std::string(i % 750, 'a'), i < 750 ? "b" : "c"), static_cast<int64_t>(i));
  EXPECT_EQ(groups_.List(one_.job()).size(), FailureGroups::kMaxListed);
}

}  // namespace
}  // namespace mr::coordinator
