#include "common/web/charts/histogram.h"

#include <algorithm>
#include <numeric>

namespace mr {
namespace {

constexpr size_t kLargestCount = 5;

// The smallest value that at least `percent` % of all values do not exceed.
double Percentile(std::span<const double> sorted, size_t percent) {
  if (sorted.empty()) return 0;
  const size_t rank = (sorted.size() * percent + 99) / 100;
  return sorted[std::max<size_t>(rank, 1) - 1];
}

std::vector<size_t> LargestOf(std::span<const double> values) {
  std::vector<size_t> indexes(values.size());
  std::iota(indexes.begin(), indexes.end(), 0);
  const size_t count = std::min(kLargestCount, values.size());
  std::partial_sort(indexes.begin(), indexes.begin() + static_cast<std::ptrdiff_t>(count),
                    indexes.end(), [values](size_t a, size_t b) {
                      return values[a] != values[b] ? values[a] > values[b] : a < b;
                    });
  indexes.resize(count);
  return indexes;
}

}  // namespace

ChartHistogram MakeHistogram(std::span<const double> values, size_t buckets) {
  std::vector<double> sorted(values.begin(), values.end());
  std::sort(sorted.begin(), sorted.end());
  ChartHistogram histogram;
  histogram.p50 = Percentile(sorted, 50);
  histogram.p95 = Percentile(sorted, 95);
  histogram.max = Percentile(sorted, 100);
  histogram.largest = LargestOf(values);

  const double top = histogram.max > 0 ? histogram.max : 1;
  for (size_t i = 0; i <= buckets; ++i)
    histogram.edges.push_back(top * static_cast<double>(i) / static_cast<double>(buckets));
  // Counting between the edges themselves keeps rounding from putting a value on the wrong side.
  auto begin = sorted.begin();
  for (size_t i = 1; i <= buckets; ++i) {
    const auto end =
        i == buckets ? sorted.end() : std::lower_bound(begin, sorted.end(), histogram.edges[i]);
    histogram.counts.push_back(static_cast<uint64_t>(end - begin));
    begin = end;
  }
  return histogram;
}

}  // namespace mr
