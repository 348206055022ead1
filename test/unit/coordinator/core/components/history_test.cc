#include "coordinator/core/components/history.h"

#include <gtest/gtest.h>

namespace mr::coordinator {
namespace {

constexpr Time kHistoryStart = Time(std::chrono::hours(1));

void Live(History& history, uint64_t number, uint64_t bytes = 1, Time end = kHistoryStart) {
  history.Began(JobId{number, 1});
  history.Ended(JobId{number, 1}, end, {.tasks = bytes});
}

TEST(History, NextToForget_IsTheOldestBeyondTheLimit) {
  CoreOptions options;
  options.history = 2;
  History history;
  for (uint64_t number = 1; number <= 3; ++number) Live(history, number);
  history.Began(JobId{4, 1});  // active jobs do not count

  EXPECT_EQ(history.NextToForget(options, kHistoryStart), (JobId{1, 1}));
  history.Forgot(JobId{1, 1});
  EXPECT_EQ(history.NextToForget(options, kHistoryStart), std::nullopt);
}

TEST(History, NextToForget_KeepsTheNewestWhateverTheLimit) {
  CoreOptions options;
  options.history = 0;
  History history;
  Live(history, 1, 5'000'000);
  EXPECT_EQ(history.NextToForget(options, kHistoryStart), std::nullopt);
  Live(history, 2);
  EXPECT_EQ(history.NextToForget(options, kHistoryStart), (JobId{1, 1}));
}

TEST(History, NextToForgetTasks_TakesThoseOfTheOldestJobsAndKeepsTheJobs) {
  CoreOptions options;
  options.state_memory = 1000;
  History history;
  Live(history, 1, 500);
  Live(history, 2, 400);
  history.Began(JobId{3, 1});
  EXPECT_EQ(history.NextToForgetTasks(options), std::nullopt) << "active jobs do not count";
  history.Ended(JobId{3, 1}, kHistoryStart, {.tasks = 50, .segments = 150});
  EXPECT_EQ(history.NextToForgetTasks(options), (JobId{1, 1}));
  history.ForgotTasks(JobId{1, 1});
  EXPECT_EQ(history.NextToForgetTasks(options), std::nullopt);
  EXPECT_EQ(history.NextToForget(options, kHistoryStart), std::nullopt);
  options.state_memory = 300;
  EXPECT_EQ(history.NextToForgetTasks(options), (JobId{2, 1}));
}

TEST(History, NextToForget_WhenTheInputsOfAllNeedTooMuch) {
  CoreOptions options;
  options.state_memory = 0;
  History history;
  for (uint64_t number = 1; number <= 3; ++number) {
    EXPECT_EQ(history.NextToForget(options, kHistoryStart), std::nullopt);
    history.Began(JobId{number, 1});
    history.Ended(JobId{number, 1}, kHistoryStart, {.spec = History::kSpecBytes / 2});
  }
  EXPECT_EQ(history.NextToForget(options, kHistoryStart), (JobId{1, 1}));
}

TEST(History, NextToForget_OfAnyNumber_WhenItIsOldEnough) {
  CoreOptions options;
  options.history_age = std::chrono::minutes(5);
  History history;
  Live(history, 1);
  EXPECT_EQ(history.NextToForget(options, kHistoryStart + std::chrono::minutes(4)), std::nullopt);
  EXPECT_EQ(history.NextToForget(options, kHistoryStart + std::chrono::minutes(5)), (JobId{1, 1}));
}

}  // namespace
}  // namespace mr::coordinator
