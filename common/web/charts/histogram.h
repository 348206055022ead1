// How values such as the seconds of a job's tasks are distributed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace mr {

struct ChartHistogram {
  std::vector<double> edges;  // one more than there are buckets: equal steps from 0 to the maximum
  std::vector<uint64_t>
      counts;      // of values in [edges[i], edges[i+1]); the last also has the maximum
  double p50 = 0;  // this and the next two: values that occur; 0 if there are none
  double p95 = 0;
  double max = 0;
  std::vector<size_t> largest;  // the indexes of the five largest values, largest first
};

// `values` must be finite and not negative, `buckets` not 0.
ChartHistogram MakeHistogram(std::span<const double> values, size_t buckets);

}  // namespace mr
