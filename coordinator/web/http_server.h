// The web page, the read-only JSON API and the metrics, over HTTP.
//
// The server has its own thread, for which the coordinator's main loop never waits. Metrics and
// health checks show the newest snapshot. What the API needs beyond that, it asks the core: the
// main loop takes these requests when it has time, and sends back the answers.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/web/http/http_server.h"
#include "coordinator/web/core_client.h"
#include "coordinator/web/web_snapshot.h"

namespace mr::coordinator {

class HttpServer {
 public:
  // Starts listening; port 0 picks a free port. Errors: kAlreadyExists if the address is in use.
  static Result<std::unique_ptr<HttpServer>> Start(const http::Address& address);
  ~HttpServer();  // stops and joins
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Called by the coordinator's loop.
  void Publish(std::shared_ptr<const WebSnapshot> snapshot);
  // Whether a request has arrived since the last call, so that a new snapshot is worth its cost.
  bool TakeInterest();
  const std::string& url() const;  // "http://127.0.0.1:4611"

  // ---- requests to the core, for the main loop
  int descriptor() const;  // readable while there are any
  std::optional<CoreClient::Queued> TakeRequest();
  // `response`: the encoded answer to the request with this token.
  void Deliver(const std::string& token, std::string_view response);

 private:
  struct Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace mr::coordinator
