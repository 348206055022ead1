// A small read-only HTTP server for status pages: GET and HEAD only, one thread, limits on all
// sizes and times (connection_table.h, http_message.h).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/web/http/connection_table.h"
#include "common/web/http/http_address.h"
#include "common/web/http/http_message.h"

namespace mr::http {

// The Prometheus text format.
inline constexpr const char* kMetricsText = "text/plain; version=0.0.4; charset=utf-8";

// Handlers run on the server's only thread, so they must not wait for anything.
using Handler = std::function<Response(const Request& request)>;

// Sends the response to a request. Any thread can call it, also after the client has gone or the
// server has ended. Only the first call counts.
using Answer = std::function<void(Response response)>;

// For answers that come later. A waiting request holds a connection but no thread. After
// ConnectionLimits::answer, it is refused with 503. If `may_wait` is false, many requests are
// waiting: answer this one as soon as you can, instead of waiting for news.
using LateHandler = std::function<void(const Request& request, bool may_wait, Answer answer)>;

struct Route {
  std::string pattern;  // a path; parts in braces stand for any text: "/jobs/{job}"
  Handler handler;
  LateHandler late_handler = {};  // if set, it is called instead of `handler`
  bool is_public = false;         // needs no token, because it shows nothing of the cluster
};

struct Site {
  // /healthz and /readyz are also answered when other clients hold all connections.
  std::vector<Route> routes;
  // The body for a request that was refused. `status` is the HTTP status; 401 without the token,
  // 403 for a foreign Host.
  std::function<Response(int status, const Request& request)> refusal;
};

class Server {
 public:
  // Listens at once; port 0 picks a free port. Answers only requests whose Host header names this
  // server, and with a token if the address has one (access.h). Errors: kAlreadyExists if the
  // address is in use or does not belong to this machine.
  static Result<std::unique_ptr<Server>> Start(const Address& address, Site site,
                                               const ConnectionLimits& limits = {});
  ~Server();  // stops and joins
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Runs the function on the server's thread, where the handlers run. Any thread can call this.
  // Functions that are left when the server ends are dropped.
  void Post(std::function<void()> function);

  // "http://127.0.0.1:4611", with the advertised name if the server is open to other machines;
  // "unix:PATH" for a unix socket.
  const std::string& url() const;

 private:
  struct Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace mr::http
