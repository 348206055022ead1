// Counts the requests of a site by route and status, for metrics.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/base/mutex.h"
#include "common/web/http/http_server.h"

namespace mr::http {

// By Route::pattern and HTTP status.
using RequestTotals = std::map<std::pair<std::string, int>, uint64_t>;

// Thread-safe.
class RequestCounts {
 public:
  // The same site, whose responses are counted here. Refusals have the route "other", whatever path
  // was asked for, so the number of routes is limited.
  Site Watch(Site site);
  RequestTotals Totals() const;

 private:
  // Late answers can come after the end of the server and of the RequestCounts.
  struct Shared {
    void Add(const std::string& route, int status);

    Mutex mutex;
    RequestTotals totals MR_GUARDED_BY(mutex);
  };
  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace mr::http
