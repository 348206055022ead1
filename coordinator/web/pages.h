// The web page of the coordinator: the files of common/web/page, and the paths that its script
// knows.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "common/web/http/http_server.h"
#include "coordinator/web/web_snapshot.h"

namespace mr::coordinator {

// `snapshot` returns the newest one.
std::vector<http::Route> PageRoutes(std::function<std::shared_ptr<const WebSnapshot>()> snapshot);

// For a request that was refused. Browsers get the page, which explains an unknown address;
// programs get JSON.
http::Response RefusalPage(int status, const http::Request& request);

}  // namespace mr::coordinator
