// What open pages share, so that the coordinator's work does not grow with their number. A client
// takes part by sending `Cache-Control: max-stale`; all others always get the present state. One
// thread: the HTTP server's.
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
  static constexpr size_t kBytesPerQuestion = 2000;

  PageCache(const Clock& clock, PagePace& pace) : clock_(clock), pace_(pace) {}

  // The response to an equal request, if that is recent.
  std::optional<http::Response> Find(const http::Request& request);
  // Keeps a new response, and returns it as it is to be sent. Errors, logs and responses with their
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

// The core's lists of all workers and of all jobs, from which pages with different addresses are
// made. A list is kept in proportion to its length, so short ones are never noticeably old.
class ListCache {
 public:
  static constexpr Duration kPerWorker = std::chrono::milliseconds(2);
  static constexpr Duration kPerJob = std::chrono::milliseconds(10);
  static constexpr Duration kLongest = std::chrono::seconds(3);

  ListCache(CoreClient& core, const Clock& clock) : core_(core), clock_(clock) {}

  // As CoreClient::Ask. Other requests than those for the two lists go straight to the core.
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
