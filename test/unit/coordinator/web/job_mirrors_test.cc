#include "coordinator/web/job_mirrors.h"

#include <gtest/gtest.h>

#include "common/wire/codec.h"
#include "test/support/manual_clock.h"

namespace mr::coordinator {
namespace {

using std::chrono::milliseconds;

const JobId kJob{7, 99};

// Plays the core, which has one running job.
class JobMirrorsTest : public testing::Test {
 protected:
  // The next request, which must be a T.
  template <class T>
  T Next() {
    std::optional<CoreClient::Queued> queued = core_.Take();
    EXPECT_TRUE(queued && std::holds_alternative<T>(queued->request.body));
    token_ = queued->token;
    return std::get<T>(queued->request.body);
  }
  bool IsIdle() { return !core_.Take().has_value(); }

  void Answer(wire::ResponseBody body) {
    wire::Response response;
    response.body = std::move(body);
    core_.OnAnswer(token_, wire::Encode(response));
  }
  void AnswerView(uint64_t version, wire::JobState state = wire::JobState::kRunning) {
    wire::JobView job;
    job.id = kJob;
    job.version = version;
    job.state = state;
    Answer(wire::JobResponse{job});
  }
  void AnswerTasks(uint32_t first, uint32_t count, uint32_t total, uint64_t version) {
    wire::ListTasksResponse page;
    page.total = total;
    page.version = version;
    page.tasks.resize(count);
    for (uint32_t i = 0; i < count; ++i) page.tasks[i].id = {kJob, Phase::kMap, first + i};
    Answer(page);
  }
  // Adds NAME to `events_` when the mirror answers.
  JobMirror::Then Note(const std::string& name) {
    return [this, name](const Status& status) { events_.push_back(status ? name : "error"); };
  }

  ManualClock clock_;
  CoreClient core_;
  JobMirrors mirrors_{core_, clock_};
  std::string token_;
  std::vector<std::string> events_;
};

using Events = std::vector<std::string>;

TEST_F(JobMirrorsTest, Viewers_ShareOneWaitingRequest) {
  JobMirror& job = mirrors_.Of(JobId{7});
  const Time later = clock_.Read().mono + milliseconds(1000);
  job.Watch(5, later, Note("first"));
  job.Watch(5, later, Note("second"));
  EXPECT_EQ(Next<wire::WatchJobRequest>().wait_ms, 0u) << "the copy may be old";
  AnswerView(5);
  EXPECT_EQ(events_, Events());

  const auto held = Next<wire::WatchJobRequest>();
  EXPECT_EQ(held.since_version, 5u);
  EXPECT_EQ(held.wait_ms, 1000u);
  job.Watch(0, Time(), Note("new"));  // needs no request: the core would have said that it changed
  EXPECT_EQ(events_, Events{"new"});
  EXPECT_TRUE(IsIdle());
  AnswerView(6);
  EXPECT_EQ(events_, (Events{"new", "first", "second"}));
  EXPECT_TRUE(IsIdle());
}

TEST_F(JobMirrorsTest, Watch_EndsWithoutAChange) {
  mirrors_.Of(JobId{7}).Watch(5, clock_.Read().mono + milliseconds(300), Note("unchanged"));
  Next<wire::WatchJobRequest>();
  AnswerView(5);
  Next<wire::WatchJobRequest>();
  clock_.Advance(milliseconds(300));
  AnswerView(5);
  EXPECT_EQ(events_, Events{"unchanged"});
}

TEST_F(JobMirrorsTest, Watch_LaterViewersDoNotProlongIt) {
  JobMirror& job = mirrors_.Of(JobId{7});
  const Time now = clock_.Read().mono;
  job.Watch(5, now + milliseconds(300), Note("first"));
  job.Watch(5, now + milliseconds(5000), Note("second"));
  Next<wire::WatchJobRequest>();
  AnswerView(5);
  EXPECT_EQ(Next<wire::WatchJobRequest>().wait_ms, 300u);
  clock_.Advance(milliseconds(300));
  AnswerView(5);
  EXPECT_EQ(events_, Events{"first"});
  EXPECT_EQ(Next<wire::WatchJobRequest>().wait_ms, 1000u) << "another may want to wait less";
}

TEST_F(JobMirrorsTest, PopularJob_IsAskedForOnlyOnce) {
  JobMirror& job = mirrors_.Of(JobId{7});
  const auto look = [&] {
    job.Watch(0, Time(), Note("view"));
    while (const std::optional<CoreClient::Queued> queued = core_.Take()) {
      token_ = queued->token;
      if (std::get<wire::WatchJobRequest>(queued->request.body).wait_ms > 0) return;  // held
      AnswerView(5);
    }
  };
  for (uint32_t i = 0; i <= JobMirror::kPopular; ++i) look();
  clock_.Advance(std::chrono::seconds(1));
  look();
  events_.clear();
  for (int i = 0; i < 100; ++i) job.Watch(0, Time(), Note("view"));
  EXPECT_EQ(events_.size(), 100u);
  EXPECT_TRUE(IsIdle());

  clock_.Advance(std::chrono::seconds(2));
  AnswerView(6);
  EXPECT_TRUE(IsIdle()) << "the viewers have left";
}

TEST_F(JobMirrorsTest, EndWithoutAnAnswer_ForgetsTheViewers) {
  const auto viewer = std::make_shared<int>();
  {
    CoreClient core;
    JobMirrors mirrors(core, clock_);
    mirrors.Of(JobId{7}).LoadTasks([viewer](const Status&) {});
    EXPECT_GT(viewer.use_count(), 1);
  }
  EXPECT_EQ(viewer.use_count(), 1);
}

TEST_F(JobMirrorsTest, Tasks_AreReadInPagesAndThenOnlyIfChanged) {
  JobMirror& job = mirrors_.Of(JobId{7});
  job.LoadTasks(Note("all"));
  Next<wire::WatchJobRequest>();
  AnswerView(5);
  EXPECT_EQ(Next<wire::ListTasksRequest>().since_version, 0u);
  AnswerTasks(0, 500, 600, 5);
  EXPECT_EQ(Next<wire::ListTasksRequest>().offset, 500u);
  AnswerTasks(500, 100, 600, 8);
  EXPECT_EQ(events_, Events{"all"});
  EXPECT_EQ(job.tasks().size(), 600u);

  job.LoadTasks(Note("recent"));
  Next<wire::WatchJobRequest>();
  AnswerView(9);
  EXPECT_EQ(events_.back(), "recent");
  EXPECT_TRUE(IsIdle()) << "at most four updates a second";

  clock_.Advance(milliseconds(250));
  job.LoadTasks(Note("changed"));
  Next<wire::WatchJobRequest>();
  AnswerView(9);
  EXPECT_EQ(Next<wire::ListTasksRequest>().since_version, 5u)
      << "what changed between two pages may be missing";
  AnswerTasks(3, 1, 1, 9);
  EXPECT_EQ(events_.back(), "changed");
  EXPECT_EQ(job.tasks().size(), 600u);
}

TEST_F(JobMirrorsTest, Tasks_OfAnEndedJobIncludeItsFinishTask) {
  JobMirror& job = mirrors_.Of(JobId{7});
  job.LoadTasks(Note("all"));
  Next<wire::WatchJobRequest>();
  AnswerView(5, wire::JobState::kSucceeded);
  Next<wire::ListTasksRequest>();
  AnswerTasks(0, 3, 3, 5);
  EXPECT_EQ(Next<wire::ListTasksRequest>().phase, Phase::kFinish);
  AnswerTasks(3, 1, 1, 5);
  EXPECT_EQ(events_, Events{"all"});
  EXPECT_EQ(job.tasks().size(), 4u);
}

TEST_F(JobMirrorsTest, Error_IsPassedOn) {
  mirrors_.Of(JobId{8}).LoadTasks(Note("tasks"));
  Next<wire::WatchJobRequest>();
  Answer(wire::ErrorResponse{ErrorCode::kNotFound, "there is no job j8"});
  EXPECT_EQ(events_, Events{"error"});
}

TEST_F(JobMirrorsTest, Of_DropsTheLeastRecentlyUsed) {
  for (uint64_t number = 1; number <= 2000; ++number) mirrors_.Of(JobId{number});
  EXPECT_LE(mirrors_.size(), 500u);
  EXPECT_GT(mirrors_.size(), 100u);
}

}  // namespace
}  // namespace mr::coordinator
