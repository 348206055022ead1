#include "submit/history/answers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "test/unit/submit/history/history_testing.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

using ::testing::HasSubstr;
using ::testing::SizeIs;
using wire::AttemptState;
using wire::TaskState;

wire::TaskView Task(TaskId id, TaskState state, std::vector<AttemptState> attempts) {
  wire::TaskView task;
  task.id = id;
  task.state = state;
  for (const AttemptState each : attempts) {
    wire::AttemptView& attempt = task.attempts.emplace_back();
    attempt.id = {id, static_cast<uint32_t>(task.attempts.size() - 1), 9};
    attempt.state = each;
    attempt.worker_name = "local";
  }
  return task;
}

TEST(ChooseTasks, Filters_AndPages) {
  const JobId job = LocalId(1);
  std::vector<wire::TaskView> all;
  for (uint32_t i = 0; i < 5; ++i)
    all.push_back(Task({job, Phase::kMap, i}, TaskState::kCompleted, {AttemptState::kCompleted}));
  all.push_back(Task({job, Phase::kReduce, 0}, TaskState::kFailed, {AttemptState::kFailed}));
  wire::ListTasksRequest request;
  EXPECT_EQ(ChooseTasks(all, request).total, 6u);
  request.phase = Phase::kMap;
  request.offset = 3;
  request.limit = 1;
  EXPECT_EQ(ChooseTasks(all, request).total, 5u);
  ASSERT_THAT(ChooseTasks(all, request).tasks, SizeIs(1));
  EXPECT_EQ(ChooseTasks(all, request).tasks[0].id.index, 3u);
  request = {};
  request.failed_only = true;
  EXPECT_EQ(ChooseTasks(all, request).total, 1u);
  request = {};
  request.state = TaskState::kCompleted;
  EXPECT_EQ(ChooseTasks(all, request).total, 5u);
}

class HistoryAnswersTest : public ::testing::Test {
 protected:
  template <class R>
  Result<R> Ask(const wire::RequestBody& request) {
    MR_ASSIGN_OR_RETURN(wire::ResponseBody answer, answers_.Answer(request));
    return std::get<R>(std::move(answer));
  }
  template <class Request>
  Error ErrorOf(const Request& request) {
    return answers_.Answer(request).error();
  }
  // A failed run of two maps, one of which had to run twice, and one reduce.
  JobId KeepFailedRun() {
    const JobId job = KeepRun(history_, "plugin", wire::JobState::kFailed);
    const TaskId maps[] = {{job, Phase::kMap, 0}, {job, Phase::kMap, 1}};
    const TaskId reduce{job, Phase::kReduce, 0};
    const KeptRun run = history_.Run(job);
    EXPECT_TRUE(
        run.WriteAnswer(wire::ListTasksResponse{
                            3,
                            {Task(maps[0], TaskState::kCompleted,
                                  {AttemptState::kFailed, AttemptState::kCompleted}),
                             Task(maps[1], TaskState::kCompleted, {AttemptState::kCompleted}),
                             Task(reduce, TaskState::kFailed, {AttemptState::kFailed})}})
            .has_value());
    wire::ListReplaysResponse replays;
    replays.config.code.seed = 77;
    const auto add = [&](const TaskId& task, uint32_t number, wire::Work work) {
      wire::GetTaskResponse& one = replays.attempts.emplace_back();
      one.assignment.attempt = {task, number, 9};
      one.assignment.work = std::move(work);
      wire::MapResult result;
      result.partition_bytes = {40};
      if (task.phase == Phase::kMap) one.result = result;
    };
    add(maps[0], 0, wire::MapWork{{{{}, 0, 100}}});
    add(maps[0], 1, wire::MapWork{{{{}, 0, 100}}});
    add(maps[1], 0, wire::MapWork{{{{}, 100, 250}}});
    add(reduce, 0, wire::ReduceWork{});
    EXPECT_TRUE(run.WriteAnswer(replays).has_value());
    return job;
  }

  const TemporaryTree tree_;
  const LocalHistory history_{PosixEnv(), tree_.Path("local")};
  HistoryAnswers answers_{history_};
};

TEST_F(HistoryAnswersTest, Watch_FindsTheRunByItsNumberOrTheNewest) {
  EXPECT_EQ(ErrorOf(wire::WatchJobRequest{}).text, "there are no local runs");
  const JobId first = KeepRun(history_), second = KeepRun(history_);
  ASSERT_TRUE(history_.SetLast(second).has_value());
  wire::WatchJobRequest request;
  EXPECT_EQ(Ask<wire::JobResponse>(request)->job.id, second);
  request.job = {first.value, 0};  // as a user types it
  EXPECT_EQ(Ask<wire::JobResponse>(request)->job.id, first);
  request.job = LocalId(9);
  EXPECT_EQ(ErrorOf(request),
            (Error{ErrorCode::kNotFound,
                   "there is no local run L9 (any more); see mrsubmit ls --local"}));
}

TEST_F(HistoryAnswersTest, List_ShowsDamagedRunsAmongTheOthers) {
  KeepRun(history_);
  KeepRun(history_);
  tree_.Write("local/L1/JobResponse.msgpack", "x");
  const auto jobs = Ask<wire::ListJobsResponse>(wire::ListJobsRequest{})->jobs;
  ASSERT_THAT(jobs, SizeIs(2));
  EXPECT_EQ(ToString(jobs[0].id), "L2");
  EXPECT_EQ(jobs[1].name, "damaged");
  wire::ListJobsRequest of_others;
  of_others.user = "bob";
  EXPECT_THAT(Ask<wire::ListJobsResponse>(of_others)->jobs, SizeIs(0));
}

TEST_F(HistoryAnswersTest, Watch_ShowsDetailsOnRequest) {
  const JobId job = KeepRun(history_);
  wire::JobResponse kept{JobOf(job, wire::JobState::kSucceeded)};
  kept.job.findings.emplace_back().code = "MR2001";
  kept.job.partition_bytes = {3, 4};
  ASSERT_TRUE(history_.Run(job).WriteAnswer(kept).has_value());
  wire::WatchJobRequest request;
  request.job = job;
  EXPECT_THAT(Ask<wire::JobResponse>(request)->job.findings, SizeIs(1));
  EXPECT_THAT(Ask<wire::JobResponse>(request)->job.partition_bytes, SizeIs(0));
  request.details = true;
  EXPECT_THAT(Ask<wire::JobResponse>(request)->job.partition_bytes, SizeIs(2));
  EXPECT_THAT(Ask<wire::ListJobsResponse>(wire::ListJobsRequest{})->jobs.at(0).findings, SizeIs(0));
}

TEST_F(HistoryAnswersTest, Tasks_OfAnEndedRun_ChangeNoMore) {
  const JobId job = KeepFailedRun();
  auto all = history_.Run(job).ReadAnswer<wire::ListTasksResponse>();
  all->version = 8;
  ASSERT_TRUE(history_.Run(job).WriteAnswer(*all).has_value());
  wire::ListTasksRequest request;
  request.job = job;
  request.since_version = 7;
  EXPECT_THAT(Ask<wire::ListTasksResponse>(request)->tasks, SizeIs(3));
  EXPECT_EQ(Ask<wire::ListTasksResponse>(request)->version, 8u);
  request.since_version = 8;
  EXPECT_THAT(Ask<wire::ListTasksResponse>(request)->tasks, SizeIs(0));
}

TEST_F(HistoryAnswersTest, Failures_AreThoseThatTheCoordinatorListed) {
  const JobId job = KeepFailedRun();
  ASSERT_TRUE(history_.Run(job)
                  .WriteAnswer(wire::ListFailuresResponse{{wire::FailureReport{}}})
                  .has_value());
  EXPECT_THAT(Ask<wire::ListFailuresResponse>(wire::ListFailuresRequest{job})->failures, SizeIs(1));
}

TEST_F(HistoryAnswersTest, Log_OfTheNewestOrTheNamedAttempt) {
  const TaskId map{KeepFailedRun(), Phase::kMap, 0};
  ASSERT_TRUE(history_.Run(map.job).WriteLog({map, 1, 9}, "second\n").has_value());
  const auto newest = Ask<wire::GetLogResponse>(wire::GetLogRequest{map, {}, 0});
  EXPECT_EQ(newest->text, "second\n");
  EXPECT_EQ(newest->state, AttemptState::kCompleted);
  EXPECT_EQ(Ask<wire::GetLogResponse>(wire::GetLogRequest{map, 1, 7})->text, "");
  EXPECT_EQ(Ask<wire::GetLogResponse>(wire::GetLogRequest{map, 0, 0})->text, "");
  EXPECT_EQ(ErrorOf(wire::GetLogRequest{map, 2, 0}).code, ErrorCode::kNotFound);
}

TEST_F(HistoryAnswersTest, GetTask_HasEverythingToRunItAgain) {
  const JobId job = KeepFailedRun();
  const TaskId map{job, Phase::kMap, 0}, reduce{job, Phase::kReduce, 0};
  EXPECT_EQ(Ask<wire::GetTaskResponse>(wire::GetTaskRequest{map, {}})->assignment.attempt.number,
            0u);
  const auto second = Ask<wire::GetTaskResponse>(wire::GetTaskRequest{map, 1});
  EXPECT_EQ(second->assignment.attempt.number, 1u);
  EXPECT_EQ(second->assignment.config.code.seed, 77u);
  EXPECT_EQ(ErrorOf(wire::GetTaskRequest{map, 5}).code, ErrorCode::kNotFound);

  auto sources = Ask<wire::GetTaskResponse>(wire::GetTaskRequest{reduce, {}})->sources;
  ASSERT_THAT(sources, SizeIs(2));
  EXPECT_EQ(sources[0].output.attempt, (AttemptId{map, 1, 9})) << "the one that completed";
  EXPECT_EQ(sources[1].input_bytes, 150u);
  EXPECT_EQ(sources[1].bytes, 40u);
  EXPECT_FALSE(sources[0].held) << "the map outputs were not kept";
  tree_.Write(StrCat("local/", ToString(job), "/maps/x.run"), "");
  sources = Ask<wire::GetTaskResponse>(wire::GetTaskRequest{reduce, {}})->sources;
  EXPECT_TRUE(sources[0].held);
  EXPECT_EQ(sources[0].output.endpoint, history_.Run(job).maps());
  // It stays while it is being replayed.
  EXPECT_THAT(*history_.Remove(LocalHistory::Clean::kAll), SizeIs(0));
}

TEST_F(HistoryAnswersTest, RunWithoutAnEnd_SaysWhyItsTasksAreUnknown) {
  const JobId job = KeepRun(history_, "plugin", wire::JobState::kRunning);
  wire::ListTasksRequest request;
  request.job = job;
  const Error error = ErrorOf(request);
  EXPECT_EQ(error.code, ErrorCode::kNotFound);
  EXPECT_THAT(error.text,
              HasSubstr("tasks of L1: it is controlled by the mrsubmit that started it"));
}

TEST_F(HistoryAnswersTest, SpecPluginAndExplanation) {
  const JobId job = KeepRun(history_);
  EXPECT_EQ(Ask<wire::GetSpecResponse>(wire::GetSpecRequest{job})->spec, SpecWith("plugin"));
  const std::string sha256 = Sha256Hex("plugin");
  EXPECT_EQ(Ask<wire::GetBlobResponse>(wire::GetBlobRequest{sha256, 2})->bytes, "ugin");
  EXPECT_EQ(Ask<wire::GetBlobResponse>(wire::GetBlobRequest{sha256, 99})->total_bytes, 6u);
  EXPECT_EQ(Ask<wire::ExplainResponse>(wire::ExplainRequest{job, {}})->summary,
            "L1 has ended (succeeded); none of its tasks is waiting");
  EXPECT_EQ(ErrorOf(wire::KillRequest{}).code, ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace mr::submit
