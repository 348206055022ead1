// Caches that all open web pages share, so that the coordinator's work does not grow with their
// number. A client opts in with `Cache-Control: max-stale`; other clients always get the current
// state. Only the HTTP server's thread may use them.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/clock.h"
#include "common/web/http/http_message.h"
#include "coordinator/web/core_client.h"
#include "coordinator/web/page_pace.h"

namespace mr::coordinator {

bool AcceptsStale(const http::Request& request);

// Responses of the API, compressed as they are sent. Each has an ETag, and tells the page how long
// to wait before it asks again.
class PageCache {
 public:
  static constexpr size_t kMaxBytes = 8u << 20;
  // Making this much JSON takes about as long as serving one request.
  static constexpr size_t kJsonBytesPerRequest = 2000;

  PageCache(const Clock& clock, PagePace& pace) : clock_(clock), pace_(pace) {}

  // The response to an equal request, if that is recent.
  std::optional<http::Response> Find(const http::Request& request);
  // Caches a new response, and returns the version to send. Errors, logs and responses with their
  // own ETag pass unchanged.
  http::Response Keep(const http::Request& request, http::Response response);

  size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    http::Response response;
    Time until;
  };
  void DropExpired(Time now);

  const Clock& clock_;
  PagePace& pace_;
  std::map<std::string, Entry> entries_;
  size_t bytes_ = 0;  // of all keys and bodies
  Time next_sweep_;
};

// Caches the core's lists of all workers and all jobs, from which many URLs are served. A list's
// lifetime is proportional to its length, so short lists are never noticeably stale.
class ListCache {
 public:
  static constexpr Duration kPerWorker = std::chrono::milliseconds(2);
  static constexpr Duration kPerJob = std::chrono::milliseconds(10);
  static constexpr Duration kLongest = std::chrono::seconds(3);

  ListCache(CoreClient& core, const Clock& clock) : core_(core), clock_(clock) {}

  // Like CoreClient::Ask. Requests for anything but the two lists bypass the cache.
  void Ask(wire::RequestBody body, CoreClient::Then then, wire::Principal who);

 private:
  struct Entry {
    Result<wire::ResponseBody> answer;
    Time until;
    std::vector<CoreClient::Then> waiting;  // for the core
  };
  void OnAnswer(Entry& entry, const Result<wire::ResponseBody>& answer) const;

  CoreClient& core_;
  const Clock& clock_;
  std::map<std::string, Entry> entries_;  // only a few, and never removed
};

}  // namespace mr::coordinator
