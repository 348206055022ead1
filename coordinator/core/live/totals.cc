#include "coordinator/core/live/totals.h"

#include "common/base/logging.h"

namespace mr::coordinator {

void Totals::AttemptEnded(const Attempt& attempt, Time now) {
  DCHECK(attempt.state != wire::AttemptState::kRunning) << ToString(attempt.id) << " still runs";
  OfPhase& phase = phases.at(static_cast<size_t>(attempt.id.task.phase));
  const bool won = attempt.state == wire::AttemptState::kCompleted;
  if (won) {
    ++phase.completed;
    phase.took.Add(now - attempt.assigned_at);
  } else {
    ++(attempt.state == wire::AttemptState::kFailed ? phase.failed : phase.aborted);
  }
  if (attempt.backup) ++(won ? phase.backups_won : phase.backups_lost);
}

void Totals::JobStarted(const JobEntry& job, int64_t now_unix_ms) {
  waited.Add(std::chrono::milliseconds(now_unix_ms - job.submitted_unix_ms));
}

void Totals::JobEnded(const JobEntry& job) {
  ++(job.success ? jobs_succeeded : job.killed ? jobs_killed : jobs_failed);
  for (const wire::Finding& finding : job.summary.findings) ++findings[finding.code];
}

}  // namespace mr::coordinator
