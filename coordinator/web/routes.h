// The routes of the API. GET /api/v1 lists them, and docs/api.yaml describes their answers.
#pragma once

#include <initializer_list>
#include <memory>
#include <span>
#include <string_view>

#include "common/web/http/http_server.h"
#include "coordinator/web/api_call.h"

namespace mr::coordinator {

using Call = std::shared_ptr<const ApiCall>;

struct ApiRoute {
  std::string_view path;  // as in http::Route::pattern
  std::string_view text;
  std::initializer_list<std::string_view> parameters;
  void (*handle)(const Call& call);
};

std::span<const ApiRoute> ApiRoutes();

// /api/v1/cluster
Json ClusterAnswer(const WebSnapshot& snapshot);

// For a site. Checks the parameters, and sends clients to the leader if this member does not lead.
// `sources` must outlive the site.
http::Route ServeRoute(const ApiRoute& route, ApiSources& sources);

}  // namespace mr::coordinator
