#include "coordinator/core/requests/worker_sessions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using std::chrono::milliseconds;
using test::CoreParts;
using testing::ElementsAre;
using testing::IsEmpty;

class WorkerSessionsTest : public testing::Test {
 protected:
  wire::ReportRequest ReportOf(WorkerId worker) {
    wire::ReportRequest report;
    report.worker = parts_.worker(worker).ref();
    report.scratch_free_bytes = 1;
    return report;
  }
  wire::ReportResponse Send(const wire::ReportRequest& report) {
    return parts_.Send<wire::ReportResponse>(report);
  }

  CoreParts parts_;
  const JobId job_ = parts_.Submit(test::MakeSpec(2, 1));
  const WorkerId a_ = parts_.Register("a"), b_ = parts_.Register("b");
};

TEST(WorkerSessions, Register_TellsTheLease) {
  CoreOptions options;
  options.lease = std::chrono::hours(24 * 365);
  CoreParts parts(options);
  wire::RegisterRequest request;
  request.name = "a";
  request.slots = 1;
  const auto session = parts.Send<wire::RegisterResponse>(request);
  EXPECT_EQ(session.lease_ms, UINT32_MAX) << "an endless lease is the longest that fits";
  EXPECT_EQ(session.heartbeat_ms, 500u);
}

// The first report may have been on its way when the task was assigned.
TEST_F(WorkerSessionsTest, Report_WithoutAnAttempt_TwiceAfterTwoHeartbeats_AbortsIt) {
  const AttemptId map = *parts_.Ask(a_);
  const Duration heartbeat = parts_.core.options.heartbeat;
  parts_.Advance(2 * heartbeat - milliseconds(1));
  for (int i = 0; i < 5; ++i) Send(ReportOf(a_));
  parts_.Advance(milliseconds(1));
  Send(ReportOf(a_));
  wire::ReportRequest with_it = ReportOf(a_);
  with_it.progress.push_back({map, 1, 2, 3, 0, ""});
  Send(with_it);
  Send(ReportOf(a_));
  EXPECT_THAT(parts_.worker(a_).running, ElementsAre(map));
  Send(ReportOf(a_));
  EXPECT_THAT(parts_.worker(a_).running, IsEmpty());
  EXPECT_EQ(parts_.core.AttemptOf(map).cause, "worker a is not running it");
}

TEST_F(WorkerSessionsTest, Report_CommitRequests_AreGrantedToOneAttempt) {
  wire::ReportRequest of_a = ReportOf(a_), of_b = ReportOf(b_);
  const AttemptId map = *parts_.Ask(a_);
  of_a.commit_requests = {map};
  EXPECT_THAT(Send(of_a).cancel, ElementsAre(map)) << "maps with reduces publish nothing";
  parts_.Succeed(map);
  parts_.Succeed(*parts_.Ask(a_));

  const AttemptId first = *parts_.Ask(a_), second = parts_.BackUp(first.task, b_);
  of_a.commit_requests = {first};
  of_b.commit_requests = {second};
  EXPECT_THAT(Send(of_b).commit_granted, ElementsAre(second));
  const wire::ReportResponse waits = Send(of_a);
  EXPECT_THAT(waits.commit_granted, IsEmpty());
  EXPECT_THAT(waits.cancel, IsEmpty()) << "the other one may still fail";
  parts_.lifecycle.Abort(second, "its worker was lost");
  EXPECT_THAT(Send(of_a).commit_granted, ElementsAre(first));
}

TEST_F(WorkerSessionsTest, Report_OfALeavingWorker_GetsNoGrant) {
  for (int map = 0; map < 2; ++map) parts_.Succeed(*parts_.Ask(a_));
  wire::ReportRequest last = ReportOf(b_);
  last.commit_requests = {*parts_.Ask(b_)};
  last.leaving = true;
  EXPECT_THAT(Send(last).commit_granted, IsEmpty());
}

TEST_F(WorkerSessionsTest, Report_StuckSlots_NeverLeaveLessThanNone) {
  wire::ReportRequest report = ReportOf(a_);
  for (const auto& [stuck, left] : std::map<uint32_t, uint32_t>{{1, 1}, {9, 0}}) {
    report.stuck_slots = stuck;
    Send(report);
    EXPECT_EQ(parts_.worker(a_).info.slots, left) << stuck;
  }
  report.stuck_slots = 0;
  Send(report);
  EXPECT_EQ(parts_.worker(a_).info.slots, 2u);
}

TEST_F(WorkerSessionsTest, Report_Logs_OnlyOfTheWorkersOwnAttempts) {
  const AttemptId map = *parts_.Ask(a_);
  for (const WorkerId worker : {a_, b_}) parts_.worker(worker).info.log_head_bytes = 100;
  wire::ReportRequest forged = ReportOf(b_), own = ReportOf(a_);
  forged.logs = {{map, 0, 0, "forged", 0}};
  own.logs = {{map, 0, 0, "own", 1000}};
  Send(forged);
  EXPECT_EQ(parts_.core.logs.total_bytes(), 0u);
  EXPECT_EQ(Send(own).log_bytes_granted, 1000u);
  EXPECT_EQ(parts_.core.logs.Read(map, 0, 100).text, "own");
}

TEST_F(WorkerSessionsTest, Work_IsHeldForASecondAtMost) {
  for (const WorkerId worker : {a_, b_}) parts_.worker(worker).taken_out = true;
  wire::WorkRequest request;
  request.worker = parts_.worker(a_).ref();
  request.free_slots = 1;
  request.hold_ms = 3'600'000;
  parts_.sessions.Handle(Asker{"a", 1, 1}, request);
  parts_.Advance(milliseconds(999));
  parts_.sessions.ReleaseHeld();
  EXPECT_TRUE(parts_.worker(a_).held.has_value());
  parts_.Advance(milliseconds(1));
  parts_.sessions.ReleaseHeld();
  EXPECT_FALSE(parts_.worker(a_).held.has_value());
  EXPECT_EQ(parts_.core.actions.replies.back().token, "a");
}

TEST_F(WorkerSessionsTest, ExpireLeases_LosesTheWorkerWithItsAttemptsAndOutputs) {
  const AttemptId done = *parts_.Ask(a_);
  parts_.Succeed(done);
  const AttemptId running = *parts_.Ask(a_);
  parts_.Advance(parts_.core.options.lease - milliseconds(1));
  Send(ReportOf(b_));
  parts_.sessions.ExpireLeases();
  EXPECT_TRUE(parts_.worker(a_).alive);
  parts_.Advance(milliseconds(1));
  parts_.sessions.ExpireLeases();
  EXPECT_FALSE(parts_.worker(a_).alive);
  EXPECT_TRUE(parts_.worker(b_).alive);
  EXPECT_EQ(parts_.core.RunOf(job_).warnings.back(),
            "worker a was lost (silent for 10 s); redoing 1 attempt, 1 map output");
  EXPECT_EQ(parts_.Ask(b_)->task, done.task);
  EXPECT_EQ(parts_.Ask(b_)->task, running.task);
}

}  // namespace
}  // namespace mr::coordinator
