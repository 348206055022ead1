#include "common/web/charts/histogram.h"

#include <gtest/gtest.h>

#include <numeric>

namespace mr {
namespace {

TEST(MakeHistogram, CountsBetweenEdges) {
  const ChartHistogram histogram = MakeHistogram(std::vector<double>{0, 1, 2, 2.5, 4}, 4);
  EXPECT_EQ(histogram.edges, (std::vector<double>{0, 1, 2, 3, 4}));
  EXPECT_EQ(histogram.counts, (std::vector<uint64_t>{1, 1, 2, 1}));
}

TEST(MakeHistogram, PercentilesAreValuesThatOccur) {
  std::vector<double> values(100);
  std::iota(values.rbegin(), values.rend(), 1);  // 100 … 1
  const ChartHistogram histogram = MakeHistogram(values, 40);
  EXPECT_EQ(histogram.p50, 50);
  EXPECT_EQ(histogram.p95, 95);
  EXPECT_EQ(histogram.max, 100);
  EXPECT_EQ(histogram.largest, (std::vector<size_t>{0, 1, 2, 3, 4}));
  EXPECT_EQ(std::accumulate(histogram.counts.begin(), histogram.counts.end(), uint64_t{0}), 100u);
}

TEST(MakeHistogram, NothingAndZeros) {
  const ChartHistogram none = MakeHistogram({}, 2);
  EXPECT_EQ(none.edges, (std::vector<double>{0, 0.5, 1}));
  EXPECT_EQ(none.counts, (std::vector<uint64_t>{0, 0}));
  EXPECT_EQ(none.max, 0);
  EXPECT_TRUE(none.largest.empty());
  EXPECT_EQ(MakeHistogram(std::vector<double>{0, 0}, 2).counts, (std::vector<uint64_t>{2, 0}));
}

}  // namespace
}  // namespace mr
