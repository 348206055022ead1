#include "common/web/http/connection_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace mr::http {
namespace {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Phase = ConnectionPhase;

constexpr Time kStart{seconds(1000)};

ConnectionLimits SmallLimits() {
  ConnectionLimits limits;
  limits.connections = 2;
  limits.reserve = 1;
  limits.waiting = 1;
  return limits;
}

TEST(ConnectionTable, Full_ClosesTheOldestIdleConnection) {
  ConnectionTable table(SmallLimits());
  EXPECT_EQ(table.Add(1, kStart), std::nullopt);
  EXPECT_EQ(table.Add(2, kStart), std::nullopt);
  table.Enter(2, Phase::kIdle, kStart + seconds(1));
  table.Enter(1, Phase::kIdle, kStart + seconds(2));
  EXPECT_EQ(table.Add(3, kStart + seconds(3)), 2U);
  EXPECT_FALSE(table.IsReserve(3));
}

TEST(ConnectionTable, FullOfBusyConnections_TheNewestGetsTheReserve) {
  ConnectionTable table(SmallLimits());
  table.Add(1, kStart);
  table.Add(2, kStart);
  EXPECT_EQ(table.Add(3, kStart), std::nullopt);
  EXPECT_TRUE(table.IsReserve(3));
  EXPECT_EQ(table.Add(4, kStart), 3U);
  EXPECT_TRUE(table.IsReserve(4));
  table.Remove(1);
  EXPECT_EQ(table.Add(5, kStart), std::nullopt);
  EXPECT_FALSE(table.IsReserve(5));
}

TEST(ConnectionTable, Expired_ByThePhasesLimit) {
  ConnectionTable table;
  EXPECT_EQ(table.NextDeadline(), std::nullopt);
  table.Add(1, kStart);
  EXPECT_EQ(table.NextDeadline(), kStart + seconds(5));
  EXPECT_THAT(table.Expired(kStart + seconds(4)), IsEmpty());
  EXPECT_THAT(table.Expired(kStart + seconds(5)), ElementsAre(1));
}

// A client that reads slowly has no more time when its answer came late.
TEST(ConnectionTable, Expired_AnswerHasOneLimitForWaitingAndWriting) {
  ConnectionTable table;
  table.Add(1, kStart);
  table.Enter(1, Phase::kServing, kStart + seconds(1));
  table.Enter(1, Phase::kWriting, kStart + seconds(6));
  EXPECT_EQ(table.NextDeadline(), kStart + seconds(11));
}

TEST(ConnectionTable, MayWait_UpToTheLimit) {
  ConnectionTable table(SmallLimits());
  table.Add(1, kStart);
  EXPECT_TRUE(table.MayWait());
  table.Enter(1, Phase::kServing, kStart);
  EXPECT_FALSE(table.MayWait());
  table.Enter(1, Phase::kWriting, kStart);
  EXPECT_TRUE(table.MayWait());
}

}  // namespace
}  // namespace mr::http
