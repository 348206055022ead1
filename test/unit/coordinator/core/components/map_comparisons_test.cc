#include "coordinator/core/components/map_comparisons.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/unit/coordinator/support/one_job.h"

namespace mr::coordinator {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class MapComparisonsTest : public testing::Test {
 protected:
  Time now() const { return one_.clock.Read().mono; }
  static AttemptId Newer(uint32_t map) { return {test::OneJob::Map(map), 1, 1}; }
  bool Begin(uint32_t map, WorkerId worker) {
    const AttemptId newer = Newer(map), older{newer.task, 0, 1};
    return comparisons_.Begin({{older, {}, "b"}, {newer, {worker, {}}, "a"}, 0, {}},
                              {older, newer, {{0, 1, 1}}}, now());
  }

  test::OneJob one_{1, 1};
  const WorkerId a_ = one_.AddWorker("a"), b_ = one_.AddWorker("b");
  MapComparisons comparisons_;
};

TEST_F(MapComparisonsTest, WorkerIsAskedUntilTheComparisonEnds) {
  ASSERT_TRUE(Begin(0, a_));
  EXPECT_TRUE(comparisons_.Contains(Newer(0)));
  EXPECT_THAT(comparisons_.OpenFor(a_), SizeIs(1));
  EXPECT_THAT(comparisons_.OpenFor(b_), IsEmpty());
  EXPECT_FALSE(comparisons_.End(b_, Newer(0)).has_value());
  EXPECT_EQ(comparisons_.End(a_, Newer(0))->now, Newer(0));
  EXPECT_FALSE(comparisons_.End(a_, Newer(0)).has_value());
  EXPECT_THAT(comparisons_.OpenFor(a_), IsEmpty());
}

TEST_F(MapComparisonsTest, EachWorkerGetsAFew) {
  for (uint32_t map = 0; map < MapComparisons::kMaxPerWorker; ++map) EXPECT_TRUE(Begin(map, a_));
  EXPECT_FALSE(Begin(90, a_));
  EXPECT_TRUE(Begin(91, b_));
  EXPECT_THAT(comparisons_.OfJob(test::OneJob::kId), SizeIs(MapComparisons::kMaxPerWorker + 1));
  EXPECT_THAT(comparisons_.OfJob(JobId{2, 7}), IsEmpty());
}

TEST_F(MapComparisonsTest, Overdue_AreOldOnes_AndThoseOfLostWorkers) {
  ASSERT_TRUE(Begin(0, a_) && Begin(1, b_));
  EXPECT_THAT(comparisons_.Overdue(one_.workers, now()), IsEmpty());
  one_.worker(b_).alive = false;
  EXPECT_THAT(comparisons_.Overdue(one_.workers, now()),
              ElementsAre(MapComparisons::Asked{b_, Newer(1)}));
  EXPECT_THAT(comparisons_.Overdue(one_.workers, now() + MapComparisons::kPatience), SizeIs(2));
}

}  // namespace
}  // namespace mr::coordinator
