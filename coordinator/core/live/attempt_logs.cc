#include "coordinator/core/live/attempt_logs.h"

#include <algorithm>

#include "common/base/logging.h"

namespace mr::coordinator {

void AttemptLogs::Append(const wire::LogPiece& piece, LogBounds bounds) {
  const JobId job = piece.attempt.task.job;
  Log& log = logs_.try_emplace(piece.attempt, bounds).first->second;
  by_age_.erase({job, log.touched});
  total_bytes_ -= log.text.size();
  log.text.Append({piece.offset, piece.line, piece.text});
  log.left = piece.left;
  log.touched = ++clock_;
  by_age_[{job, log.touched}] = piece.attempt;
  total_bytes_ += log.text.size();
  while (total_bytes_ > max_bytes_) DropOldest();
}

// Keeps the length of the log, so that readers see how much is missing.
void AttemptLogs::DropOldest() {
  CHECK(!by_age_.empty()) << total_bytes_ << " bytes are counted, but there is no log";
  Log& oldest = logs_.at(by_age_.begin()->second);
  total_bytes_ -= oldest.text.size();
  oldest.text.KeepEnd(0);
  by_age_.erase(by_age_.begin());
}

LogText::Piece AttemptLogs::Read(const AttemptId& attempt, uint64_t offset, size_t max) const {
  const auto found = logs_.find(attempt);
  return found == logs_.end() ? LogText::Piece{offset, 0, {}}
                              : found->second.text.Read(offset, max);
}

uint64_t AttemptLogs::BytesOf(const AttemptId& attempt) const {
  const auto found = logs_.find(attempt);
  return found == logs_.end() ? 0 : found->second.text.end() + found->second.left;
}

bool AttemptLogs::AwaitsMore(const AttemptId& attempt) const {
  const auto found = logs_.find(attempt);
  return found != logs_.end() && found->second.left > 0;
}

void AttemptLogs::Forget(JobId job) {
  for (auto each = logs_.lower_bound({{job, Phase::kMap, 0}, 0, 0});
       each != logs_.end() && each->first.task.job == job;) {
    total_bytes_ -= each->second.text.size();
    by_age_.erase({job, each->second.touched});
    each = logs_.erase(each);
  }
  DCHECK(!logs_.empty() || total_bytes_ == 0) << total_bytes_ << " bytes of forgotten logs";
}

uint64_t AttemptLogs::Grant(uint64_t waiting, Time now) {
  if (now >= allowance_until_) {
    allowance_ = kAllowance;
    allowance_until_ = now + kAllowanceTime;
  }
  const uint64_t granted = std::min({waiting, kMaxGrant, allowance_});
  allowance_ -= granted;
  return granted;
}

}  // namespace mr::coordinator
