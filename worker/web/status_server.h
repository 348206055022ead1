// mrworker's small web server: a status page in plain text, /metrics for Prometheus, /healthz and
// /readyz. The coordinator has the job pages.
#pragma once

#include <memory>
#include <string>

#include "common/base/clock.h"
#include "common/base/result.h"
#include "common/web/http/http_server.h"
#include "worker/web/worker_status.h"

namespace mr::worker {

class StatusServer {
 public:
  // Listens immediately. Errors: see http::Server::Start().
  static Result<std::unique_ptr<StatusServer>> Start(const http::Address& address);
  ~StatusServer();
  StatusServer(const StatusServer&) = delete;
  StatusServer& operator=(const StatusServer&) = delete;

  // Call it from the loop's thread. After 5 s without a call, /healthz reports that the loop is
  // stuck.
  void Publish(std::shared_ptr<const WorkerStatus> status);
  const std::string& url() const;

 private:
  struct Impl;
  explicit StatusServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// Responds with "ok", or with one line for each problem: the loop has been stuck for `age`, or a
// disk does not answer.
http::Response Health(Duration age, const WorkerStatus& status);
http::Response Readiness(const WorkerStatus& status);

}  // namespace mr::worker
