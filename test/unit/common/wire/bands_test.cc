#include "common/wire/bands.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <numeric>

#include "common/base/limits.h"
#include "common/wire/map_difference.h"

namespace mr::wire {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Partition i has i bytes and one record.
MapResult ResultWith(size_t partitions) {
  MapResult result;
  result.partition_digests.resize(partitions);
  std::iota(result.partition_digests.begin(), result.partition_digests.end(), 0);
  result.partition_bytes = result.partition_digests;
  result.partition_records = std::vector<uint64_t>(partitions, 1);
  return result;
}

TEST(Bands, FewPartitions_StayAsTheyAre) {
  EXPECT_EQ(Banded(ResultWith(0)), ResultWith(0));
  EXPECT_EQ(Banded(ResultWith(kMaxBands)), ResultWith(kMaxBands));
  EXPECT_EQ(SegmentBytes(ResultWith(kMaxBands), 17), 17u);
}

TEST(Bands, AnyNumberOfPartitions_KeepsItsSumInFewBands) {
  for (size_t count = 1; count <= kMaxReducers; count += 1 + count / 50) {
    const MapResult banded = Banded(ResultWith(count));
    const std::vector<uint64_t> bytes = banded.partition_bytes.Values();
    ASSERT_LE(bytes.size(), kMaxBands);
    ASSERT_EQ(banded.partition_digests.size(), BandCount(count));
    ASSERT_EQ(std::accumulate(bytes.begin(), bytes.end(), uint64_t{0}), count * (count - 1) / 2);
    ASSERT_EQ(PartitionCount(banded), count);
    ASSERT_EQ(Banded(banded), banded);
  }
}

TEST(Bands, SegmentBytes_IsAShareOfItsBand) {
  const MapResult banded = Banded(ResultWith(130));  // bands of 3; the last one has 1
  EXPECT_EQ(SegmentBytes(banded, 3), 4u);
  EXPECT_EQ(SegmentBytes(banded, 129), 129u);
  EXPECT_EQ(SegmentBytes(banded, 130), 0u);
  EXPECT_EQ(SegmentBytes(ResultWith(130), 3), 3u);
}

TEST(Bands, Difference_NamesTheRange) {
  const MapResult kept = Banded(ResultWith(1000));
  MapResult now = ResultWith(1000);
  EXPECT_THAT(DifferentPartitions(kept, now), IsEmpty());
  ++now.partition_digests[20];
  std::vector<uint64_t> records = now.partition_records.Values();
  ++records[999];
  now.partition_records = records;
  const std::vector<PartitionDifference> differences = DifferentPartitions(kept, now);
  EXPECT_THAT(differences,
              ElementsAre(PartitionDifference{16, 16, 16, 16}, PartitionDifference{992, 8, 9, 8}));
  EXPECT_EQ(DescribeDifference(differences),
            "partitions 16 to 31 differ (16 records before, 16 now), and 1 other range");
}

TEST(Bands, RecordThatMovesWithinItsBand_IsADifference) {
  MapResult now = ResultWith(1000);
  now.partition_digests[20] -= 0xabcdef;
  now.partition_digests[21] += 0xabcdef;
  EXPECT_THAT(DifferentPartitions(ResultWith(1000), now), testing::SizeIs(1));
}

}  // namespace
}  // namespace mr::wire
