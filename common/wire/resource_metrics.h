// Resource samples as metrics, for a worker's own page and for the coordinator's. Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/wire/resource_figures.h"

namespace mr::wire {

// Each sample with its labels.
using LabelledSamples = std::vector<std::pair<std::string, const ResourceSample*>>;

// One gauge for each figure. A figure that was not measured has no series.
template <class Metrics>  // http::MetricsText
void AddResourceMetrics(Metrics& metrics, std::string_view prefix, const LabelledSamples& samples) {
  for (const ResourceFigure& figure : kResourceFigures) {
    const std::string name = StrCat(prefix, figure.metric);
    metrics.Family(name, "gauge", figure.meaning);
    for (const auto& [labels, sample] : samples) {
      const std::optional<uint64_t>& value = sample->*figure.value;
      if (!value) continue;
      if (figure.in_thousandths)
        metrics.Seconds(name, labels, static_cast<int64_t>(*value));  // writes value / 1000
      else
        metrics.Sample(name, labels, *value);
    }
  }
}

}  // namespace mr::wire
