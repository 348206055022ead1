#include "coordinator/web/http_server.h"

#include <atomic>
#include <utility>

#include "common/base/clock.h"
#include "common/base/mutex.h"
#include "common/io/process_use.h"
#include "coordinator/web/health.h"
#include "coordinator/web/job_mirrors.h"
#include "coordinator/web/metrics.h"
#include "coordinator/web/pages.h"
#include "coordinator/web/routes.h"

namespace mr::coordinator {

struct HttpServer::Impl {
  std::atomic<bool> asked{false};
  Mutex mutex;  // held for a pointer copy only
  std::shared_ptr<const WebSnapshot> snapshot MR_GUARDED_BY(mutex) =
      std::make_shared<const WebSnapshot>();
  Time published_at MR_GUARDED_BY(mutex) = SystemClock().Read().mono;

  const SystemClock clock{};
  CoreClient core;
  JobMirrors jobs{core, clock};
  AnswerCache shared{clock};
  PagePace pace;
  PageCache pages{clock, pace};
  ListCache lists{core, clock};
  ApiSources sources{core, jobs, shared, pace, pages, lists, clock, [this] { return Newest(); }};
  http::RequestCounts requests;
  std::unique_ptr<http::Server> server;  // the last member: its thread uses the others

  std::shared_ptr<const WebSnapshot> Newest() {
    asked.store(true, std::memory_order_relaxed);
    const MutexLock lock(mutex);
    return snapshot;
  }
  Duration Age() {
    const MutexLock lock(mutex);
    return clock.Read().mono - published_at;
  }
  http::Site MakeSite();
};

http::Site HttpServer::Impl::MakeSite() {
  http::Site site;
  site.routes = {
      {"/metrics",
       [this](const http::Request&) -> http::Response {
         return {200, http::kMetricsText,
                 MetricsText(*Newest(), requests.Totals(), OpenFileCount())};
       }},
      {"/healthz", [this](const http::Request&) { return Health(Age(), *Newest()); }},
      {"/readyz", [this](const http::Request&) { return Readiness(Age(), *Newest()); }},
  };
  for (http::Route& route : PageRoutes(sources.snapshot)) site.routes.push_back(std::move(route));
  for (const ApiRoute& route : ApiRoutes()) site.routes.push_back(ServeRoute(route, sources));
  site.refusal = RefusalPage;
  return site;
}

Result<std::unique_ptr<HttpServer>> HttpServer::Start(const http::Address& address) {
  auto impl = std::make_unique<Impl>();
  if (impl->core.descriptor() < 0)
    return Fail(ErrorCode::kIo, "cannot create the descriptors of the status page");
  http::Site site = impl->requests.Watch(impl->MakeSite());
  MR_ASSIGN_OR_RETURN(impl->server, http::Server::Start(address, std::move(site)));
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpServer::~HttpServer() = default;

void HttpServer::Publish(std::shared_ptr<const WebSnapshot> snapshot) {
  const MutexLock lock(impl_->mutex);
  impl_->snapshot = std::move(snapshot);
  impl_->published_at = impl_->clock.Read().mono;
}

bool HttpServer::TakeInterest() { return impl_->asked.exchange(false, std::memory_order_relaxed); }

const std::string& HttpServer::url() const { return impl_->server->url(); }

int HttpServer::descriptor() const { return impl_->core.descriptor(); }

std::optional<CoreClient::Queued> HttpServer::TakeRequest() { return impl_->core.Take(); }

void HttpServer::Deliver(const std::string& token, std::string_view response) {
  impl_->server->Post([core = &impl_->core, token, bytes = std::string(response)] {
    core->OnAnswer(token, bytes);
  });
}

}  // namespace mr::coordinator
