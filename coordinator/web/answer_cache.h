// Answers about jobs, compressed as they are sent. Hundreds of open pages of a job share them. One
// thread: the HTTP server's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "common/base/clock.h"
#include "common/web/http/http_message.h"

namespace mr::coordinator {

class AnswerCache {
 public:
  static constexpr size_t kMaxAnswers = 32;

  enum class Reuse : uint8_t {
    kSameVersion,  // for ever: nothing else changes it
    kBriefly,      // 250 ms, if the version is the same: it contains the present time
    kSparingly,    // until it can be made again without exceeding the limit below
  };

  explicit AnswerCache(const Clock& clock) : clock_(clock) {}

  // The answer for this key, if it can be used again; else null.
  const http::Response* Find(const std::string& key, uint64_t version, Reuse reuse);
  // Returns the answer that `make` returned for this key earlier, or else calls it. Making the
  // answers that are reused sparingly, which are charts of up to 100,000 tasks, takes at most 0.5 %
  // of the time for all of them together. Refusals are not kept.
  const http::Response& Get(const std::string& key, uint64_t version, Reuse reuse,
                            const std::function<http::Response()>& make);
  // How long the answer for this key will be reused sparingly.
  Duration ValidFor(const std::string& key) const;

 private:
  struct Entry {
    http::Response response;
    uint64_t version = 0;
    Time until;     // unless only its version counts
    Duration cost;  // of making it; 0 unless it is reused sparingly
    uint64_t used = 0;
  };
  // Of all answers that will have to be made again.
  Duration CostAt(Time now) const;
  void DropOldest();

  const Clock& clock_;
  std::map<std::string, Entry> entries_;
  uint64_t uses_ = 0;
};

}  // namespace mr::coordinator
