// Finds the handler for a request. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/web/http/access.h"
#include "common/web/http/http_server.h"

namespace mr::http {

// Health checks need no token and no Host header, which load balancers often omit.
bool IsHealthCheck(const Request& request);

// What the variable parts of Route::pattern stand for in this path. None if it does not match.
std::optional<std::vector<std::string>> MatchPath(std::string_view pattern, std::string_view path);

class Router {
 public:
  Router(Site site, Access access);

  // Calls the handler, which calls `answer` now or later. Refuses the request if there is none.
  // `only_health`: serve only health checks.
  void Serve(Request request, bool only_health, bool may_wait, const Answer& answer) const;
  // The response to a request that was refused with this status.
  Response Refusal(int status, const Request& request) const;

 private:
  void Call(Request& request, bool may_wait, const Answer& answer) const;

  const Site site_;
  const Access access_;
};

}  // namespace mr::http
