#include "coordinator/web/web_time.h"
#include "test/support/manual_clock.h"

#include <gtest/gtest.h>

namespace mr::coordinator {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

// Works for the web for as long as it may, in turns of 1.5 ms, for `length`. Returns the total.
Duration Work(ManualClock& clock, WebTime& limit, Duration length, bool is_busy) {
  const Time end = clock.Read().mono + length;
  Duration total(0);
  while (clock.Read().mono < end) {
    const Duration used = limit.Allowance(clock.Read().mono, is_busy);
    EXPECT_LE(used, WebTime::kPerTurn);
    limit.Add(used);
    total += used;
    clock.Advance(microseconds(1500));
  }
  return total;
}

TEST(WebTime, BusyLoop_SpendsAtMostItsShareOfASecond) {
  ManualClock clock;
  WebTime limit;
  EXPECT_EQ(Work(clock, limit, milliseconds(999), true), WebTime::kPerSecond);
  EXPECT_EQ(limit.Allowance(clock.Read().mono, true), Duration(0));
  EXPECT_EQ(Work(clock, limit, std::chrono::seconds(9), true), 9 * WebTime::kPerSecond);
}

TEST(WebTime, IdleLoop_IsLimitedOnlyInEachTurn) {
  ManualClock clock;
  WebTime limit;
  EXPECT_EQ(Work(clock, limit, milliseconds(150), false), milliseconds(100));
  // When others come, what was spent before counts.
  EXPECT_EQ(limit.Allowance(clock.Read().mono, true), Duration(0));
}

}  // namespace
}  // namespace mr::coordinator
