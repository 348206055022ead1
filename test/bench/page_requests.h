// The requests that each open page repeats. `viewers` makes them, and a browser test checks that
// the real pages make no others.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace mr::bench {

struct PageRequest {
  std::string target;     // relative to /api/v1
  int seconds = 1;        // between two requests, unless the response asks for more
  bool may_wait = false;  // a long poll, which waits for a change
};

// `page`: its address, such as /jobs/j2. Empty if it is none of the pages below.
inline std::vector<PageRequest> RequestsOfPage(const std::string& page) {
  std::vector<PageRequest> requests;
  if (page == "/") {
    requests = {{"/overview"}};
  } else if (page == "/jobs") {
    requests = {{"/jobs?group=pipeline&limit=25"}};
  } else if (page == "/workers") {
    requests = {{"/workers?sort=state&limit=50"}};
  } else if (page.starts_with("/workers/")) {
    requests = {{page + "/activity", 2}};  // the page asks for less: only the new samples
  } else if (page.starts_with("/pipelines/")) {
    requests = {{page}};
  } else if (page.starts_with("/jobs/")) {
    requests = {{page, 1, true},
                {page + "/timeline?width=1200", 5},
                {page + "/histogram?what=map_seconds&buckets=40", 5},
                {page + "/histogram?what=reduce_seconds&buckets=40", 5},
                {page + "/histogram?what=partition_bytes&buckets=40", 5},
                {page + "/failures", 5}};
  } else {
    return {};
  }
  requests.push_back({"/cluster"});  // for the bar at the top
  return requests;
}

}  // namespace mr::bench
