#include "common/web/charts/json.h"

#include <gtest/gtest.h>

#include "common/base/strings.h"

namespace mr {
namespace {

std::string Numbered(size_t index) { return StrCat("#", index); }

TEST(ChartJson, Lane) {
  const Lane lane{3, 0, {{0, 5, SpanKind::kMap, 7}, {5, 6, SpanKind::kFailed, std::nullopt}}};
  EXPECT_EQ(DumpJson(ToJson(lane, "n1", Numbered)),
            R"({"worker":"n1","lane":1,"rects":[[0,5,"map","#7"],[5,6,"failed"]]})");
}

TEST(ChartJson, Histogram) {
  const ChartHistogram histogram = MakeHistogram(std::vector<double>{1, 2}, 1);
  EXPECT_EQ(
      DumpJson(ToJson(histogram, Numbered)),
      R"({"edges":[0.0,2.0],"counts":[2],"p50":1.0,"p95":2.0,"max":2.0,"slowest":["#1","#0"]})");
}

}  // namespace
}  // namespace mr
