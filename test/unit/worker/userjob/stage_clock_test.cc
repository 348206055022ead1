#include "worker/userjob/stage_clock.h"
#include "test/support/manual_clock.h"

#include <gtest/gtest.h>

namespace mr::worker {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using wire::Stage;

TEST(StageClock, NestedStage_IsNotCountedTwice) {
  ManualClock clock;
  StageClock stages(&clock);
  clock.Advance(milliseconds(5));  // before the first stage
  {
    const StageScope mapping(stages, Stage::kMap);
    clock.Advance(milliseconds(10));
    {
      const StageScope spilling(stages, Stage::kSpill);
      clock.Advance(milliseconds(3));
    }
    clock.Advance(milliseconds(1));
  }
  clock.Advance(milliseconds(5));
  wire::StageTimes expected;
  expected.map_ms = 11;
  expected.spill_ms = 3;
  EXPECT_EQ(stages.Times(), expected);
}

TEST(StageClock, ShortVisits_AddUp) {
  ManualClock clock;
  StageClock stages(&clock);
  for (int i = 0; i < 1000; ++i) {
    const StageScope reading(stages, Stage::kRead);
    clock.Advance(microseconds(20));
  }
  EXPECT_EQ(stages.Times().read_ms, 20u);
}

}  // namespace
}  // namespace mr::worker
