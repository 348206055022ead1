#include "common/web/http/metrics_text.h"

#include <gtest/gtest.h>

namespace mr::http {
namespace {

using std::chrono::milliseconds;

TEST(MetricsText, Histogram_BucketsIncludeSmallerOnes) {
  constexpr Duration kBounds[] = {milliseconds(25), milliseconds(1000)};
  DurationHistogram histogram(kBounds);
  histogram.Add(milliseconds(20));
  histogram.Add(milliseconds(30));
  histogram.Add(milliseconds(2000));

  MetricsText metrics;
  metrics.Histogram("took_seconds", Label("phase", "map"), histogram);
  EXPECT_EQ(metrics.Take(),
            "took_seconds_bucket{phase=\"map\",le=\"0.025\"} 1\n"
            "took_seconds_bucket{phase=\"map\",le=\"1\"} 2\n"
            "took_seconds_bucket{phase=\"map\",le=\"+Inf\"} 3\n"
            "took_seconds_sum{phase=\"map\"} 2.05\n"
            "took_seconds_count{phase=\"map\"} 3\n");
}

TEST(MetricsText, Histogram_WithoutLabels) {
  MetricsText metrics;
  metrics.Histogram("took_seconds", "", DurationHistogram({}));
  EXPECT_EQ(metrics.Take(),
            "took_seconds_bucket{le=\"+Inf\"} 0\ntook_seconds_sum 0\ntook_seconds_count 0\n");
}

}  // namespace
}  // namespace mr::http
