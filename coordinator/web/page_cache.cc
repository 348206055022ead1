#include "coordinator/web/page_cache.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/web/http/gzip.h"
#include "coordinator/web/api_call.h"

namespace mr::coordinator {
namespace {

bool WantsGzip(const http::Request& request) {
  return http::AcceptsGzip(request.Header("accept-encoding"));
}

// The owner may see more than other visitors.
std::string PageKeyOf(const http::Request& request) {
  return StrCat(request.by_owner, " ", WantsGzip(request), " ", request.target);
}

// Returns "" unless the request lists all workers or all jobs.
std::string ListKeyOf(const wire::RequestBody& body) {
  if (std::holds_alternative<wire::GetClusterRequest>(body)) return "workers";
  const auto* jobs = std::get_if<wire::ListJobsRequest>(&body);
  if (jobs == nullptr || !jobs->user.empty() || jobs->state || jobs->mine) return "";
  return StrCat("jobs ", jobs->limit);
}

Duration LifetimeOfList(const wire::ResponseBody& list) {
  if (const auto* cluster = std::get_if<wire::ClusterResponse>(&list))
    return ListCache::kPerWorker * static_cast<int64_t>(cluster->workers.size());
  const auto* jobs = std::get_if<wire::ListJobsResponse>(&list);
  return ListCache::kPerJob * static_cast<int64_t>(jobs == nullptr ? 0 : jobs->jobs.size());
}

}  // namespace

bool AcceptsStale(const http::Request& request) {
  return request.Header("cache-control") == "max-stale";
}

std::optional<http::Response> PageCache::Find(const http::Request& request) {
  const Time now = clock_.Read().mono;
  const auto found = entries_.find(PageKeyOf(request));
  if (found == entries_.end() || now >= found->second.until) return std::nullopt;
  return SharedResponse(request, found->second.response, pace_.OnQuestion(now));
}

http::Response PageCache::Keep(const http::Request& request, http::Response response) {
  if (response.status != 200 || !response.fields.empty()) return response;
  const Time now = clock_.Read().mono;
  const Duration pause =
      pace_.OnQuestion(now, 1 + static_cast<int64_t>(response.body.size() / kJsonBytesPerRequest));
  response.fields.push_back({"ETag", TagOf(Hash64(response.body))});
  if (WantsGzip(request)) http::Compress(response);
  http::Response sent = SharedResponse(request, response, pause);

  DropExpired(now);
  std::string key = PageKeyOf(request);
  if (const auto old = entries_.extract(key); !old.empty())
    bytes_ -= key.size() + old.mapped().response.body.size();
  const size_t size = key.size() + response.body.size();
  if (bytes_ + size > kMaxBytes) return sent;
  bytes_ += size;
  // The entry expires within the polling interval, so a page's next poll gets fresh data.
  entries_[std::move(key)] = {std::move(response), now + pause / 2};
  return sent;
}

void PageCache::DropExpired(Time now) {
  if (now < next_sweep_) return;
  next_sweep_ = now + std::chrono::seconds(1);
  std::erase_if(entries_, [&](const auto& item) {
    if (now < item.second.until) return false;
    bytes_ -= item.first.size() + item.second.response.body.size();
    return true;
  });
}

void ListCache::Ask(wire::RequestBody body, CoreClient::Then then, wire::Principal who) {
  const std::string list = ListKeyOf(body);
  if (list.empty()) return core_.Ask(std::move(body), std::move(then), std::move(who));
  Entry& entry = entries_[StrCat(list, " for ", who.name)];
  if (clock_.Read().mono < entry.until) return then(entry.answer);
  entry.waiting.push_back(std::move(then));
  if (entry.waiting.size() > 1) return;
  core_.Ask(
      std::move(body),
      [this, &entry](const Result<wire::ResponseBody>& answer) { OnAnswer(entry, answer); },
      std::move(who));
}

void ListCache::OnAnswer(Entry& entry, const Result<wire::ResponseBody>& answer) const {
  if (answer) {
    entry.answer = answer;
    entry.until = clock_.Read().mono + std::min(LifetimeOfList(*answer), kLongest);
  }
  for (const CoreClient::Then& then : std::exchange(entry.waiting, {})) then(answer);
}

}  // namespace mr::coordinator
