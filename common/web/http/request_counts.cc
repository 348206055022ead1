#include "common/web/http/request_counts.h"

namespace mr::http {

Site RequestCounts::Watch(Site site) {
  for (Route& route : site.routes) {
    if (route.handler) {
      route.handler = [shared = shared_, name = route.pattern,
                       handler = std::move(route.handler)](const Request& request) {
        Response response = handler(request);
        shared->Add(name, response.status);
        return response;
      };
    }
    if (!route.late_handler) continue;
    route.late_handler = [shared = shared_, name = route.pattern,
                          handler = std::move(route.late_handler)](
                             const Request& request, bool may_wait, const Answer& answer) {
      handler(request, may_wait, [shared, name, answer](Response response) {
        shared->Add(name, response.status);
        answer(std::move(response));
      });
    };
  }
  site.refusal = [shared = shared_, refusal = std::move(site.refusal)](int status,
                                                                       const Request& request) {
    shared->Add("other", status);
    return refusal(status, request);
  };
  return site;
}

RequestTotals RequestCounts::Totals() const {
  const MutexLock lock(shared_->mutex);
  return shared_->totals;
}

void RequestCounts::Shared::Add(const std::string& route, int status) {
  const MutexLock lock(mutex);
  ++totals[{route, status}];
}

}  // namespace mr::http
