#include "coordinator/web/metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace mr::coordinator {
namespace {

using testing::HasSubstr;
using testing::Not;

// One running job and one live worker, as the leader sees them.
class MetricsTest : public testing::Test {
 protected:
  MetricsTest() {
    snapshot_.unix_ms = 1'700'000'000'000;
    snapshot_.replica.leads = true;
    wire::JobView job;
    job.state = wire::JobState::kRunning;
    snapshot_.jobs.push_back(job);
    wire::WorkerView worker;
    worker.name = "w\"1";
    worker.alive = true;
    worker.slots = 4;
    worker.busy = 1;
    worker.last_seen_unix_ms = snapshot_.unix_ms - 250;
    snapshot_.cluster.workers.push_back(worker);
  }

  WebSnapshot snapshot_;
};

TEST_F(MetricsTest, Tasks_AreThoseOfActiveJobs) {
  wire::PhaseProgress& map = snapshot_.jobs[0].map;
  map.total = 10;
  map.done = 4;
  map.running = 3;
  map.failed = 1;
  snapshot_.jobs.push_back(snapshot_.jobs[0]);
  snapshot_.jobs[1].state = wire::JobState::kFailed;
  const std::string text = MetricsText(snapshot_);
  EXPECT_THAT(text, HasSubstr("mr_tasks{phase=\"map\",state=\"completed\"} 4\n"));
  EXPECT_THAT(text, HasSubstr("mr_tasks{phase=\"map\",state=\"running\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("mr_tasks{phase=\"map\",state=\"waiting\"} 2\n"))
      << "a task that was given up does not wait";
  EXPECT_THAT(text, HasSubstr("mr_jobs{state=\"failed\"} 1\n"));
}

TEST_F(MetricsTest, Totals_AreByPhaseAndResult) {
  Totals::OfPhase& reduces = snapshot_.totals.phases[static_cast<size_t>(Phase::kReduce)];
  reduces.failed = 3;
  reduces.backups_won = 2;
  reduces.took.Add(std::chrono::seconds(2));
  snapshot_.totals.jobs_killed = 5;
  snapshot_.totals.copies_failed = 6;
  snapshot_.totals.findings["MR2002"] = 4;
  const std::string text = MetricsText(snapshot_);
  EXPECT_THAT(text, HasSubstr("mr_attempts_total{phase=\"reduce\",result=\"failed\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("mr_backup_attempts_total{phase=\"reduce\",outcome=\"won\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("mr_attempt_duration_seconds_sum{phase=\"reduce\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("mr_jobs_finished_total{result=\"killed\"} 5\n"));
  EXPECT_THAT(text, HasSubstr("mr_map_copies_total{result=\"failed\"} 6\n"));
  EXPECT_THAT(text, HasSubstr("mr_findings_total{code=\"MR2001\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("mr_findings_total{code=\"MR2002\"} 4\n"));
}

TEST_F(MetricsTest, Workers_OnlyLiveOnesHaveAHeartbeat) {
  snapshot_.cluster.workers.push_back(snapshot_.cluster.workers[0]);
  snapshot_.cluster.workers[1].name = "gone";
  snapshot_.cluster.workers[1].alive = false;
  const std::string text = MetricsText(snapshot_);
  EXPECT_THAT(text, HasSubstr("mr_slots{state=\"free\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("mr_worker_heartbeat_age_seconds{worker=\"w\\\"1\"} 0.250\n"));
  EXPECT_THAT(text, Not(HasSubstr("gone")));
}

TEST_F(MetricsTest, Log_IsInSeconds) {
  snapshot_.replica.sync_us = 12'034'999;
  snapshot_.replica.longest_sync_us = 999;
  const std::string text = MetricsText(snapshot_);
  EXPECT_THAT(text, HasSubstr("mr_log_sync_seconds_total 12.034\n"));
  EXPECT_THAT(text, HasSubstr("mr_log_longest_sync_seconds 0.000\n"));
}

TEST_F(MetricsTest, Refusals_AreByKind) {
  snapshot_.refused_connections = 4;
  snapshot_.malformed_requests = 3;
  snapshot_.refused_requests = {{"kill", 2}};
  const std::string text = MetricsText(snapshot_, {}, 17);
  EXPECT_THAT(text, HasSubstr("mr_refused_connections_total 4\n"));
  EXPECT_THAT(text, HasSubstr("mr_refused_requests_total{request=\"malformed\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("mr_refused_requests_total{request=\"kill\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("process_open_fds 17\n"));
}

TEST_F(MetricsTest, Member_ThatDoesNotLead_HasOnlyItsOwnFamilies) {
  snapshot_.replica.leads = false;
  const std::string text = MetricsText(snapshot_, {{{"/api/v1/jobs/ID", 404}, 2}});
  EXPECT_THAT(text, Not(HasSubstr("mr_workers")));
  EXPECT_THAT(text, Not(HasSubstr("mr_slots_wanted"))) << "a 0 would remove all workers";
  EXPECT_THAT(text, Not(HasSubstr("mr_jobs")));
  EXPECT_THAT(text, HasSubstr("mr_log_leads 0\n"));
  EXPECT_THAT(text, HasSubstr("process_start_time_seconds "));
  EXPECT_THAT(text,
              HasSubstr("mr_http_requests_total{route=\"/api/v1/jobs/ID\",code=\"404\"} 2\n"));
}

}  // namespace
}  // namespace mr::coordinator
