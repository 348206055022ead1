#include "common/wire/map_difference.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace mr::wire {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

MapResult TwoPartitions() {
  MapResult result;
  result.output_bytes = 100;
  result.partition_bytes = {60, 40};
  result.partition_records = {1204, 7};
  result.partition_digests = {11, 12};
  return result;
}

TEST(DifferentPartitions, OfEqualRecords_IsEmptyWhateverTheirCompression) {
  MapResult compressed = TwoPartitions();
  compressed.output_bytes = 50;
  compressed.partition_bytes = {30, 20};
  EXPECT_THAT(DifferentPartitions(TwoPartitions(), compressed), IsEmpty());
}

TEST(DifferentPartitions, OfOtherRecords_NamesThePartitionAndBothCounts) {
  MapResult changed = TwoPartitions();
  changed.partition_digests[0] = 99;
  EXPECT_THAT(DifferentPartitions(TwoPartitions(), changed),
              ElementsAre(PartitionDifference{0, 1204, 1204}));
  // A record that the digest does not see: its hash is 0.
  changed = TwoPartitions();
  changed.partition_records = {1204, 8};
  EXPECT_THAT(DifferentPartitions(TwoPartitions(), changed),
              ElementsAre(PartitionDifference{1, 7, 8}));
}

TEST(DifferentPartitions, OfResultsThatCannotBeCompared_IsEmpty) {
  MapResult other = TwoPartitions();
  other.partition_digests = {1, 2, 3};
  EXPECT_THAT(DifferentPartitions(TwoPartitions(), other), IsEmpty());
  other = TwoPartitions();
  other.partition_digests = {1, 2};
  other.skipped.push_back({"/in", 5, 1, 3, "bad", "not a number"});
  EXPECT_THAT(DifferentPartitions(TwoPartitions(), other), IsEmpty());
}

TEST(DescribeDifference, ShowsTheFirstPartitionAndCountsTheOthers) {
  EXPECT_EQ(DescribeDifference({{3, 1204, 1205}}),
            "partition 3 differs (1,204 records before, 1,205 now)");
  EXPECT_EQ(DescribeDifference({{0, 1, 1}, {1, 5, 6}, {7, 0, 1}}),
            "partition 0 differs (1 record before, 1 now), and 2 others");
}

}  // namespace
}  // namespace mr::wire
