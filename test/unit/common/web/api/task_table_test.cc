#include "common/web/api/task_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "common/base/strings.h"
#include "test/unit/common/web/api/api_examples.h"

namespace mr::api {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr int64_t kNow = kBegin + 60'000;

wire::AttemptView Attempt(const TaskId& task, uint32_t number, int64_t seconds,
                          wire::AttemptState state = wire::AttemptState::kCompleted) {
  wire::AttemptView attempt;
  attempt.id = {task, number, 1};
  attempt.state = state;
  attempt.worker_name = StrCat("w", task.index % 3);
  attempt.started_unix_ms = kBegin + 1000 * number;
  if (state != wire::AttemptState::kRunning)
    attempt.ended_unix_ms = attempt.started_unix_ms + 1000 * seconds;
  attempt.bytes_done = 100 - task.index;
  attempt.records_done = task.index / 2;
  return attempt;
}

// A completed task that took `seconds`.
wire::TaskView Task(Phase phase, uint32_t index, int64_t seconds) {
  wire::TaskView task;
  task.id = {kJob, phase, index};
  task.state = wire::TaskState::kCompleted;
  task.attempts = {Attempt(task.id, 0, seconds)};
  task.counters = {{"words", 1}};
  return task;
}

wire::TaskView Pending(Phase phase, uint32_t index) {
  wire::TaskView task;
  task.id = {kJob, phase, index};
  return task;
}

// m0 … m4 took 3, 1, 4, 1 and 5 s; m1 had failed before; r0 waits.
TaskTable SmallTable() {
  TaskTable table(kJob);
  std::vector<wire::TaskView> tasks = {Pending(Phase::kReduce, 0)};
  const int64_t seconds[] = {3, 1, 4, 1, 5};
  for (uint32_t i = 0; i < 5; ++i) tasks.push_back(Task(Phase::kMap, i, seconds[i]));
  tasks[2].attempts = {Attempt(tasks[2].id, 0, 2, wire::AttemptState::kFailed),
                       Attempt(tasks[2].id, 1, 1)};
  table.Update(tasks);
  return table;
}

std::vector<std::string> IdsOf(const Json& list) {
  std::vector<std::string> ids;
  for (const Json& item : list) ids.push_back(item["id"].get<std::string>().substr(4));
  return ids;
}

std::vector<std::string> TaskIds(const TaskTable& table, const Query& query) {
  const Result<Json> page = table.TasksPage(query, kNow);
  EXPECT_TRUE(page.has_value()) << page.error().text;
  return page ? IdsOf((*page)["tasks"]) : std::vector<std::string>();
}

// ---- pages --------------------------------------------------------------------------------------

TEST(TasksPage, Item_IsTheTaskWithoutCounters) {
  const Json page = SmallTable().TasksPage({{"limit", "1"}}, kNow).value();
  EXPECT_EQ(page["total"], 6);
  EXPECT_EQ(page["matching"], 6);
  const Json& task = page["tasks"][0];
  EXPECT_EQ(task["id"], "j42-m0");
  EXPECT_EQ(task["attempts"][0]["worker"], "w0");
  EXPECT_FALSE(task.contains("counters"));
}

TEST(TasksPage, Sorts) {
  const TaskTable table = SmallTable();
  EXPECT_THAT(TaskIds(table, {}), ElementsAre("m0", "m1", "m2", "m3", "m4", "r0"));
  EXPECT_THAT(TaskIds(table, {{"sort", "-id"}}), ElementsAre("r0", "m4", "m3", "m2", "m1", "m0"));
  EXPECT_THAT(TaskIds(table, {{"sort", "seconds"}}),
              ElementsAre("r0", "m1", "m3", "m0", "m2", "m4"));
  EXPECT_THAT(TaskIds(table, {{"sort", "-seconds"}}),
              ElementsAre("m4", "m2", "m0", "m1", "m3", "r0"));
  EXPECT_THAT(TaskIds(table, {{"sort", "bytes"}}), ElementsAre("r0", "m4", "m3", "m2", "m1", "m0"));
  EXPECT_THAT(TaskIds(table, {{"sort", "-records"}}),
              ElementsAre("m4", "m2", "m3", "m0", "m1", "r0"));
  EXPECT_THAT(TaskIds(table, {{"sort", "-attempts"}, {"limit", "2"}}), ElementsAre("m1", "m0"));
}

TEST(TasksPage, RunningTask_HasTakenTheTimeUntilNow) {
  TaskTable table = SmallTable();
  wire::TaskView straggler = Pending(Phase::kMap, 3);
  straggler.attempts = {Attempt(straggler.id, 0, 0, wire::AttemptState::kRunning)};
  table.Update({straggler});
  EXPECT_EQ(table.size(), 6u);
  EXPECT_THAT(TaskIds(table, {{"sort", "-seconds"}, {"limit", "1"}}), ElementsAre("m3"));
}

TEST(TasksPage, Filters) {
  const TaskTable table = SmallTable();
  EXPECT_THAT(TaskIds(table, {{"phase", "reduce"}}), ElementsAre("r0"));
  EXPECT_THAT(TaskIds(table, {{"state", "completed"}, {"limit", "2"}}), ElementsAre("m0", "m1"));
  EXPECT_THAT(TaskIds(table, {{"worker", "w1"}}), ElementsAre("m1", "m4"));
  EXPECT_THAT(TaskIds(table, {{"failed", "1"}}), ElementsAre("m1"));
  EXPECT_THAT(TaskIds(table, {{"failed", "0"}, {"state", "failed"}}), IsEmpty());
  EXPECT_EQ(table.TasksPage({{"worker", "w1"}}, kNow).value()["matching"], 2);
}

TEST(TasksPage, WrongParameters_AreRefused) {
  const TaskTable table = SmallTable();
  EXPECT_THAT(ErrorOf(table.TasksPage({{"offset", "2"}}, kNow)), HasSubstr("phase, state, worker"));
  EXPECT_THAT(ErrorOf(table.TasksPage({{"limit", "1001"}}, kNow)), HasSubstr("from 1 to 1000"));
  EXPECT_THAT(ErrorOf(table.TasksPage({{"sort", "size"}}, kNow)), HasSubstr("sort: 'size' is not"));
  EXPECT_THAT(ErrorOf(table.TasksPage({{"state", "lost"}}, kNow)), HasSubstr("blocked, pending"));
  EXPECT_THAT(ErrorOf(table.TasksPage({{"cursor", "x"}}, kNow)), HasSubstr("leave it out"));
}

// All tasks of all pages, in their order. `between` changes the table after each page.
std::vector<std::string> Follow(
    TaskTable& table, Query query, const std::function<void()>& between = [] {}) {
  std::vector<std::string> ids;
  for (;;) {
    const Result<Json> page = table.TasksPage(query, kNow);
    if (!page) {
      ADD_FAILURE() << page.error().text;
      return ids;
    }
    for (const std::string& id : IdsOf((*page)["tasks"])) ids.push_back(id);
    if ((*page)["next_cursor"].is_null()) return ids;
    query["cursor"] = (*page)["next_cursor"].get<std::string>();
    between();
  }
}

TEST(TasksPage, Cursors_ReachEveryTaskOnce) {
  for (const std::string sort : {"id", "-id", "seconds", "-seconds", "bytes", "-attempts"}) {
    for (const std::string limit : {"1", "2", "3", "6", "7"}) {
      TaskTable table = SmallTable();
      const std::vector<std::string> all = TaskIds(table, {{"sort", sort}});
      EXPECT_EQ(Follow(table, {{"sort", sort}, {"limit", limit}}), all) << sort << " " << limit;
    }
  }
}

TEST(TasksPage, Cursors_StayRightWhileTasksChange) {
  TaskTable table = SmallTable();
  uint32_t step = 0;
  const std::vector<std::string> ids = Follow(table, {{"limit", "2"}}, [&] {
    // Tasks before and after the cursor change, and new ones arrive.
    for (uint32_t i = 0; i < 5; ++i) table.Update({Pending(Phase::kMap, i)});
    table.Update({Task(Phase::kReduce, ++step, 1)});
  });
  EXPECT_THAT(ids, ElementsAre("m0", "m1", "m2", "m3", "m4", "r0", "r1", "r2", "r3", "r4"));
}

TEST(TasksPage, Cursor_IsForItsParametersOnly) {
  const TaskTable table = SmallTable();
  const Json page = table.TasksPage({{"limit", "2"}, {"sort", "id"}}, kNow).value();
  const std::string cursor = page["next_cursor"];
  EXPECT_TRUE(table.TasksPage({{"limit", "3"}, {"sort", "id"}, {"cursor", cursor}}, kNow));
  EXPECT_FALSE(table.TasksPage({{"sort", "-id"}, {"cursor", cursor}}, kNow));
  EXPECT_FALSE(table.AttemptsPage({{"sort", "id"}, {"cursor", cursor}}, kNow));
  EXPECT_FALSE(TaskTable(JobId{43}).TasksPage({{"sort", "id"}, {"cursor", cursor}}, kNow));
}

TEST(TasksPage, FinishTask_IsThereOnlyForItsPhase) {
  TaskTable table = SmallTable();
  table.Update({Task(Phase::kFinish, 0, 1)});
  EXPECT_EQ(table.TasksPage({}, kBegin)->at("matching"), 6);
  EXPECT_EQ(table.TasksPage({}, kBegin)->at("total"), 6);
  const Result<Json> page = table.TasksPage({{"phase", "finish"}}, kBegin);
  EXPECT_EQ(page->at("tasks").size(), 1u);
  EXPECT_EQ(page->at("tasks")[0]["phase"], "finish");
}

TEST(AttemptsPage, ListsEachAttempt) {
  const TaskTable table = SmallTable();
  const Json first = table.AttemptsPage({{"limit", "3"}}, kNow).value();
  EXPECT_EQ(first["total"], 6);
  EXPECT_THAT(IdsOf(first["attempts"]), ElementsAre("m0.0", "m1.0", "m1.1"));
  const Json second =
      table.AttemptsPage({{"limit", "3"}, {"cursor", first["next_cursor"]}}, kNow).value();
  EXPECT_THAT(IdsOf(second["attempts"]), ElementsAre("m2.0", "m3.0", "m4.0"));
  EXPECT_TRUE(second["next_cursor"].is_null());
  const Json failed = table.AttemptsPage({{"failed", "1"}}, kNow).value();
  EXPECT_THAT(IdsOf(failed["attempts"]), ElementsAre("m1.0"));
  EXPECT_THAT(
      IdsOf(
          table.AttemptsPage({{"state", "completed"}, {"worker", "w1"}}, kNow).value()["attempts"]),
      ElementsAre("m1.1", "m4.0"));
}

// ---- charts -------------------------------------------------------------------------------------

TEST(Timeline, LanesByWorkerInTheJobsTime) {
  const TaskTable table = SmallTable();
  wire::JobView job;
  job.submitted_unix_ms = kBegin - 3'600'000;  // it waited for an hour
  job.started_unix_ms = kBegin;
  job.ended_unix_ms = kBegin + 10'000;
  const Json timeline = table.Timeline(job, {{"width", "10"}}, kNow).value();
  EXPECT_EQ(timeline["from"], "2023-11-14T22:13:20.000Z");
  EXPECT_EQ(timeline["to"], "2023-11-14T22:13:30.000Z");
  EXPECT_EQ(DumpJson(timeline["lanes"]),
            R"([{"worker":"w0","lane":1,"rects":[[0,3,"map","j42-m0.0"]]},)"
            R"({"worker":"w0","lane":2,"rects":[[0,1,"map","j42-m3.0"]]},)"
            R"({"worker":"w1","lane":1,"rects":[[0,2,"failed","j42-m1.0"]]},)"
            R"({"worker":"w1","lane":2,"rects":[[0,5,"map","j42-m4.0"]]},)"
            R"({"worker":"w1","lane":3,"rects":[[1,2,"map","j42-m1.1"]]},)"
            R"({"worker":"w2","lane":1,"rects":[[0,4,"map","j42-m2.0"]]}])");
}

TEST(Timeline, PartOfTheTime) {
  const TaskTable table = SmallTable();
  const Json timeline =
      table
          .Timeline(
              {},
              {{"from", "2023-11-14T22:13:24Z"}, {"to", "2023-11-14T22:13:26Z"}, {"width", "2"}},
              kNow)
          .value();
  ASSERT_EQ(timeline["lanes"].size(), 6u);
  EXPECT_EQ(DumpJson(timeline["lanes"][3]["rects"]), R"([[0,1,"map","j42-m4.0"]])");
  EXPECT_THAT(ErrorOf(table.Timeline({}, {{"from", "now"}}, kNow)), HasSubstr("from: 'now'"));
  EXPECT_THAT(ErrorOf(table.Timeline({}, {{"width", "4001"}}, kNow)), HasSubstr("4000"));
}

TEST(Timeline, OfManySlots_IsCoarser) {
  TaskTable table(kJob);
  std::vector<wire::TaskView> tasks;
  for (uint32_t i = 0; i < 100'000; ++i) {  // 1,000 slots with 100 tasks each
    tasks.push_back(Task(Phase::kMap, i, 1));
    wire::AttemptView& attempt = tasks.back().attempts[0];
    attempt.worker_name = StrCat("w", i % 1000);
    attempt.started_unix_ms = kBegin + i / 1000 * 1000;
    attempt.ended_unix_ms = attempt.started_unix_ms + 1000;
  }
  table.Update(std::move(tasks));
  wire::JobView job;
  job.started_unix_ms = kBegin;
  job.ended_unix_ms = kBegin + 100'000;
  const Json timeline = table.Timeline(job, {}, kNow).value();
  ASSERT_EQ(timeline["lanes"].size(), 1000u);
  const Json& rects = timeline["lanes"][7]["rects"];
  EXPECT_EQ(rects.front()[0], 0);
  EXPECT_EQ(rects.back()[1], 1200);
  EXPECT_LT(DumpJson(timeline).size(), 4u << 20);
}

TEST(Histogram, NamesTheSlowestTasks) {
  wire::JobView job;
  job.partition_bytes = {5, 9};
  const TaskTable table = SmallTable();
  const Json seconds = table.Histogram(job, {{"buckets", "5"}}).value();
  EXPECT_EQ(DumpJson(seconds["counts"]), "[0,2,0,1,2]");
  EXPECT_EQ(seconds["max"], 5.0);
  EXPECT_EQ(seconds["slowest"][0], "j42-m4");
  EXPECT_EQ(table.Histogram(job, {{"what", "reduce_seconds"}}).value()["slowest"], Json::array());
  const Json bytes = table.Histogram(job, {{"what", "partition_bytes"}}).value();
  EXPECT_EQ(DumpJson(bytes["slowest"]), R"(["j42-r1","j42-r0"])");
  EXPECT_THAT(ErrorOf(table.Histogram(job, {{"what", "cpu"}})), HasSubstr("map_seconds"));
}

TEST(TaskAnswer, HasLogsAndReplays) {
  wire::TaskView task = Task(Phase::kMap, 7, 1);
  task.attempts.push_back(Attempt(task.id, 2, 1));
  const Json answer = TaskAnswer(task);
  EXPECT_EQ(answer["counters"]["user"]["words"], 1);
  EXPECT_EQ(answer["attempts"][1]["log"], "/api/v1/jobs/j42/tasks/m7/attempts/2/log");
  EXPECT_EQ(answer["attempts"][1]["replay"], "mrsubmit replay j42-m7.2");
  EXPECT_FALSE(TaskAnswer(Task(Phase::kFinish, 0, 1))["attempts"][0].contains("replay"));
}

}  // namespace
}  // namespace mr::api
