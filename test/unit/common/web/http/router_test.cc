#include "common/web/http/router.h"

#include <gtest/gtest.h>

namespace mr::http {
namespace {

using Parts = std::vector<std::string>;

TEST(MatchPath, BracesStandForAnyText) {
  EXPECT_EQ(MatchPath("/", "/"), Parts());
  EXPECT_EQ(MatchPath("/jobs/{job}/tasks/{task}", "/jobs/j1/tasks/m 7"), (Parts{"j1", "m 7"}));
  EXPECT_EQ(MatchPath("/jobs/{job}", "/jobs/"), std::nullopt);
  EXPECT_EQ(MatchPath("/jobs/{job}", "/jobs/j1/"), std::nullopt);
  EXPECT_EQ(MatchPath("/jobs/{job}", "/workers/j1"), std::nullopt);
  EXPECT_EQ(MatchPath("/jobs", "/jobs/"), std::nullopt);
}

}  // namespace
}  // namespace mr::http
