#include "common/web/charts/json.h"

#include <cmath>

namespace mr {

Json ToJson(const Lane& lane, const std::string& worker,
            const std::function<std::string(uint32_t span)>& attempt) {
  Json rects = Json::array();
  for (const LaneRect& rect : lane.rects) {
    Json shown = Json::array({rect.begin, rect.end, NameOf(rect.kind)});
    if (rect.span) shown.push_back(attempt(*rect.span));
    rects.push_back(std::move(shown));
  }
  return {{"worker", worker}, {"lane", lane.number + 1}, {"rects", std::move(rects)}};
}

Json ToJson(const ChartHistogram& histogram, const std::function<std::string(size_t value)>& name) {
  Json slowest = Json::array();
  for (const size_t index : histogram.largest) slowest.push_back(name(index));
  // A division leaves digits such as 0.0043749999999999995.
  Json edges = Json::array();
  for (const double edge : histogram.edges) edges.push_back(std::round(edge * 1e6) / 1e6);
  return {{"edges", std::move(edges)}, {"counts", histogram.counts},
          {"p50", histogram.p50},      {"p95", histogram.p95},
          {"max", histogram.max},      {"slowest", std::move(slowest)}};
}

}  // namespace mr
