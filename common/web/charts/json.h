// Charts as JSON, for the web API and reports.
#pragma once

#include <functional>
#include <string>

#include "common/json/json.h"
#include "common/web/charts/histogram.h"
#include "common/web/charts/timeline.h"

namespace mr {

// {"worker":…,"lane":1,"rects":[[BEGIN,END,KIND,ATTEMPT],…]}. Rectangles that stand for several
// attempts have no ATTEMPT. `attempt` names the span with this index.
Json ToJson(const Lane& lane, const std::string& worker,
            const std::function<std::string(uint32_t span)>& attempt);

// {"edges":[…],"counts":[…],"p50":…,"p95":…,"max":…,"slowest":[…]}. `name` names the value with
// this index.
Json ToJson(const ChartHistogram& histogram, const std::function<std::string(size_t value)>& name);

}  // namespace mr
