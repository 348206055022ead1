// What attempts have written to stdout and stderr: the start and the end of each log, and at most
// max_bytes for all jobs together. Volatile. Pure; one thread.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "common/base/log_text.h"
#include "common/wire/control.h"

namespace mr::coordinator {

class AttemptLogs {
 public:
  static constexpr uint64_t kMaxBytes = 256u << 20;
  // All workers together may send this much log text per kAllowanceTime, to keep scheduling fast.
  static constexpr uint64_t kAllowance = 16u << 20;
  static constexpr Duration kAllowanceTime = std::chrono::milliseconds(500);
  static constexpr uint64_t kMaxGrant = 256u << 10;  // a longer message would delay the next ones

  explicit AttemptLogs(uint64_t max_bytes = kMaxBytes) : max_bytes_(max_bytes) {}

  // If the total exceeds max_bytes, drops the oldest job's logs first. Within a job, drops the log
  // that was appended to least recently.
  void Append(const wire::LogPiece& piece, LogBounds bounds);
  LogText::Piece Read(const AttemptId& attempt, uint64_t offset, size_t max) const;
  // How much the attempt has written, including what its worker has not sent yet.
  uint64_t BytesOf(const AttemptId& attempt) const;
  // Whether the attempt's worker still has log text to send.
  bool AwaitsMore(const AttemptId& attempt) const;
  void Forget(JobId job);
  // How many bytes of logs a worker may send in its next report, if it has `waiting` bytes to send.
  uint64_t Grant(uint64_t waiting, Time now);
  uint64_t total_bytes() const { return total_bytes_; }

 private:
  struct Log {
    explicit Log(LogBounds bounds) : text(bounds) {}
    LogText text;
    uint64_t left = 0;     // bytes that the worker has not sent yet
    uint64_t touched = 0;  // counts appends
  };
  void DropOldest();

  uint64_t max_bytes_;
  std::map<AttemptId, Log> logs_;
  // Logs with text, by job and Log::touched.
  std::map<std::pair<JobId, uint64_t>, AttemptId> by_age_;
  uint64_t total_bytes_ = 0;
  uint64_t clock_ = 0;
  uint64_t allowance_ = 0;
  Time allowance_until_{};
};

}  // namespace mr::coordinator
