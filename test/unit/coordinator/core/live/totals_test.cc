#include "coordinator/core/live/totals.h"

#include <gtest/gtest.h>

namespace mr::coordinator {
namespace {

constexpr Time kTotalsStart = Time(std::chrono::hours(1));

Attempt EndedAttempt(wire::AttemptState how, bool backup = false) {
  Attempt attempt;
  attempt.id.task.phase = Phase::kReduce;
  attempt.state = how;
  attempt.backup = backup;
  attempt.assigned_at = kTotalsStart;
  return attempt;
}

TEST(Totals, AttemptEnded_OnlyCompletedOnesHaveADuration) {
  Totals totals;
  const Time now = kTotalsStart + std::chrono::seconds(3);
  totals.AttemptEnded(EndedAttempt(wire::AttemptState::kCompleted), now);
  totals.AttemptEnded(EndedAttempt(wire::AttemptState::kFailed), now);
  totals.AttemptEnded(EndedAttempt(wire::AttemptState::kAborted), now);

  const Totals::OfPhase& reduces = totals.phases[static_cast<size_t>(Phase::kReduce)];
  EXPECT_EQ(reduces.completed, 1u);
  EXPECT_EQ(reduces.failed, 1u);
  EXPECT_EQ(reduces.aborted, 1u);
  EXPECT_EQ(reduces.took.sum(), std::chrono::seconds(3));
  EXPECT_EQ(totals.phases[static_cast<size_t>(Phase::kMap)].completed, 0u);
}

TEST(Totals, AttemptEnded_BackupsWinOrLose) {
  Totals totals;
  totals.AttemptEnded(EndedAttempt(wire::AttemptState::kCompleted, true), kTotalsStart);
  totals.AttemptEnded(EndedAttempt(wire::AttemptState::kAborted, true), kTotalsStart);
  totals.AttemptEnded(EndedAttempt(wire::AttemptState::kFailed, true), kTotalsStart);
  totals.AttemptEnded(EndedAttempt(wire::AttemptState::kCompleted), kTotalsStart);

  const Totals::OfPhase& reduces = totals.phases[static_cast<size_t>(Phase::kReduce)];
  EXPECT_EQ(reduces.backups_won, 1u);
  EXPECT_EQ(reduces.backups_lost, 2u);
}

TEST(Totals, Jobs) {
  Totals totals;
  JobEntry job;
  job.submitted_unix_ms = 1'000;
  job.summary.findings.emplace_back().code = "MR2009";
  totals.JobStarted(job, 3'500);
  EXPECT_EQ(totals.waited.sum(), std::chrono::milliseconds(2'500));

  totals.JobEnded(job);
  job.killed = true;
  totals.JobEnded(job);
  job.killed = false;
  job.success = true;
  totals.JobEnded(job);
  EXPECT_EQ(totals.jobs_failed, 1u);
  EXPECT_EQ(totals.jobs_killed, 1u);
  EXPECT_EQ(totals.findings.at("MR2009"), 3u);
  EXPECT_EQ(totals.jobs_succeeded, 1u);
}

}  // namespace
}  // namespace mr::coordinator
