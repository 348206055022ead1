#include "coordinator/core/live/event_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using wire::EventKind;

const TaskId kTask{JobId{1}, Phase::kMap, 0};

wire::JobEvent EventOf(EventKind kind, uint64_t count) {
  return {.seq = {1, count}, .unix_ms = 100, .kind = kind};
}

std::vector<EventKind> KindsOf(const std::vector<wire::JobEvent>& events) {
  std::vector<EventKind> kinds;
  for (const wire::JobEvent& event : events) kinds.push_back(event.kind);
  return kinds;
}

std::vector<wire::JobEvent> Ask(test::CoreParts& parts, JobId job, wire::EventNumber after = {}) {
  return parts.Send<wire::ListEventsResponse>(wire::ListEventsRequest{job, after}).events;
}

TEST(EventLog, After_ReturnsTheRestInPages) {
  EventLog log;
  for (uint64_t i = 1; i <= 5; ++i) log.Add(EventOf(EventKind::kAttemptStarted, i));
  const std::vector<wire::JobEvent> first = log.After({}, 3);
  ASSERT_EQ(first.size(), 3u);
  EXPECT_EQ(log.After(first.back().seq, 3).size(), 2u);
  EXPECT_TRUE(log.After(log.After({}).back().seq).empty());
}

TEST(EventLog, Full_DropsRoutineFirstAndFailuresNever) {
  EventLog log(8);
  log.Add(EventOf(EventKind::kSubmitted, 1));
  log.Add(EventOf(EventKind::kAttemptStarted, 2));
  log.Add(EventOf(EventKind::kAttemptFailed, 3));
  for (int i = 0; i < 8; ++i) log.Add(EventOf(EventKind::kAttemptStarted, 4 + i));
  std::vector<wire::JobEvent> events = log.After({});
  ASSERT_EQ(events.size(), 8u);
  EXPECT_EQ(events[0].kind, EventKind::kSubmitted);
  EXPECT_EQ(events[1].kind, EventKind::kAttemptFailed);
  EXPECT_EQ(events[1].left_out, 1u);
  EXPECT_EQ(events[2].left_out, 2u);

  for (int i = 0; i < 100; ++i) log.Add(EventOf(EventKind::kAttemptFailed, 20 + i));
  events = log.After({});
  EXPECT_EQ(events.size(), 101u) << "only failures are left";
  EXPECT_EQ(events[0].left_out + events[1].left_out, 10u);
}

TEST(RecordedEvents, AreInOrderWhateverTheWorkersClocksSay) {
  JobEntry job;
  job.stage = JobStage::kEnded;
  job.success = true;
  job.submitted_event = {1, 1};
  job.ended_event = {2, 3};
  job.maps.resize(2);
  job.maps[0].failures.push_back({{kTask, 0, 1}, "w1", {}, 150, {}, {1, 7}});
  job.maps[0].completion =
      Completion{{kTask, 1, 1}, wire::MapResult{}, {}, {90, 120, 0, 0}, {2, 2}};
  job.maps[1].completion =
      Completion{{kTask, 0, 1}, wire::MapResult{}, {}, {90, 5000, 0, 0}, {1, 4}};
  const std::vector<wire::JobEvent> events = RecordedEvents(job);
  EXPECT_THAT(KindsOf(events),
              ElementsAre(EventKind::kSubmitted, EventKind::kAttemptEnded,
                          EventKind::kAttemptFailed, EventKind::kAttemptEnded, EventKind::kEnded));
  EXPECT_EQ(events[1].unix_ms, 5000);
  EXPECT_EQ(events[3].unix_ms, 120);
}

TEST(Events, TellTheStoryOfAJob) {
  test::CoreParts parts;
  const JobId job = parts.Submit(test::MakeSpec(1, 0));
  const WorkerId worker = parts.Register("w1", 1);
  parts.Fail(parts.Ask(worker).value(), wire::FailureCause::kException, "not a\nnumber");
  const AttemptId second = parts.Ask(worker).value();
  parts.lifecycle.Abort(second, "killed by a user");

  const std::vector<wire::JobEvent> events = Ask(parts, job);
  ASSERT_THAT(KindsOf(events), ElementsAre(EventKind::kSubmitted, EventKind::kStarted,
                                           EventKind::kAttemptStarted, EventKind::kAttemptFailed,
                                           EventKind::kAttemptStarted, EventKind::kAttemptEnded));
  EXPECT_THAT(events[3].text, HasSubstr("not a␊number"));
  EXPECT_EQ(events[5].text, "aborted: killed by a user");
  EXPECT_EQ(events[5].worker_name, "w1");
  EXPECT_EQ(events[5].attempt, second.number);
  for (const wire::JobEvent& event : events) EXPECT_EQ(event.job, job);
}

// A client that follows a job sees each event once, although the clocks of the worker and of the
// next coordinator are wrong.
TEST(Events, Restart_RepeatsAndHidesNothing) {
  test::CoreParts parts;
  const JobId job = parts.Submit(test::MakeSpec(2, 1));
  const WorkerId worker = parts.Register("w1", 2);
  const AttemptId first = parts.Ask(worker).value(), second = parts.Ask(worker).value();
  const auto complete = [&](const AttemptId& attempt, int64_t ended_unix_ms) {
    wire::AttemptOutcome outcome = test::MakeSuccess(attempt, 1);
    outcome.times.ended_unix_ms = ended_unix_ms;
    parts.lifecycle.OnOutcome(parts.worker(worker), outcome);
  };
  complete(first, INT64_MAX);
  const wire::EventNumber seen = Ask(parts, job).back().seq;
  complete(second, 1);  // the client does not know this one when the coordinator ends

  test::CoreParts next = test::CoreParts::AfterRestartOf(parts);
  next.core.now.unix_ms = 5;
  next.Register("w1", 2);
  next.core.Commit(wire::JobFinishing{job, false, true, "enough"});
  const std::vector<wire::JobEvent> news = Ask(next, job, seen);
  ASSERT_THAT(KindsOf(news), ElementsAre(EventKind::kAttemptEnded, EventKind::kLeaderChanged,
                                         EventKind::kFinishing));
  EXPECT_EQ(news[0].task, second.task);

  // The same after a snapshot.
  const Result<State> loaded = DecodeState(EncodeState(parts.core.state()));
  ASSERT_TRUE(loaded) << loaded.error().text;
  EXPECT_EQ(RecordedEvents(loaded->At(job)), RecordedEvents(parts.core.JobOf(job)));
}

TEST(Events, OfTheCluster) {
  test::CoreParts parts;
  const JobId job = parts.Submit(test::MakeSpec(1, 1));
  const WorkerId worker = parts.Register("w1", 1);
  const AttemptId map = parts.Ask(worker).value();
  parts.Send<wire::DrainResponse>(wire::DrainRequest{"w1", false, "new disk"});
  parts.Advance(parts.core.options.lease);
  parts.sessions.ExpireLeases();
  parts.Register("w1", 1);
  parts.lifecycle.BeginFinish(job, false, true, "enough");
  parts.lifecycle.EndUncleaned(job, "the cleanup failed");

  const std::vector<wire::JobEvent> events = Ask(parts, JobId{});
  ASSERT_THAT(KindsOf(events),
              ElementsAre(EventKind::kLeaderChanged, EventKind::kSubmitted, EventKind::kDrained,
                          EventKind::kWorkerLost, EventKind::kWorkerBack, EventKind::kEnded));
  EXPECT_EQ(events[1].job, job);
  EXPECT_EQ(events[2].job, JobId{});
  EXPECT_EQ(events[2].text, "new disk");
  EXPECT_EQ(events[3].text, "silent for 10 s");
  EXPECT_EQ(events[3].worker_name, "w1");
  EXPECT_THAT(KindsOf(Ask(parts, job)), Contains(EventKind::kWorkerLost))
      << "the job has lost " << ToString(map);

  test::CoreParts next = test::CoreParts::AfterRestartOf(parts);
  EXPECT_THAT(KindsOf(Ask(next, JobId{})),
              ElementsAre(EventKind::kSubmitted, EventKind::kEnded, EventKind::kLeaderChanged));
  EXPECT_EQ(Ask(next, JobId{}, events.back().seq).size(), 1u);
}

}  // namespace
}  // namespace mr::coordinator
