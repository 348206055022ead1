#include "common/web/api/answers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "test/unit/common/web/api/api_examples.h"

namespace mr::api {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

// ---- the list of jobs ---------------------------------------------------------------------------

// j1 … j5, one minute apart. j2 has failed, the others run.
std::vector<wire::JobView> FiveJobs() {
  std::vector<wire::JobView> jobs(5);
  for (uint64_t i = 0; i < jobs.size(); ++i) {
    wire::JobView& job = jobs[i];
    job.id = {i + 1, 7 * i % 5};
    job.name = StrCat(i % 2 == 0 ? "words-" : "sort-", i + 1);
    job.user = i < 3 ? "ada" : "bob";
    job.state = wire::JobState::kRunning;
    job.submitted_unix_ms = kBegin + 60'000 * static_cast<int64_t>(i);
    job.counters = {{"words", 1}};
  }
  jobs[1].state = wire::JobState::kFailed;
  jobs[1].failure.emplace().failure.stack = {"f()"};
  jobs[4].labels = {{"team", "red"}};
  return jobs;
}

std::vector<std::string> JobIds(const Query& query) {
  const Json page = JobsPage(FiveJobs(), query, kBegin).value();
  std::vector<std::string> ids;
  for (const Json& job : page["jobs"]) ids.push_back(job["id"]);
  return ids;
}

TEST(JobsPage, NewestFirstAndFiltered) {
  EXPECT_THAT(JobIds({}), ElementsAre("j5", "j4", "j3", "j2", "j1"));
  EXPECT_THAT(JobIds({{"state", "running"}, {"limit", "1"}}), ElementsAre("j5"));
  EXPECT_THAT(JobIds({{"state", "failed"}}), ElementsAre("j2"));
  EXPECT_THAT(JobIds({{"user", "bob"}}), ElementsAre("j5", "j4"));
  EXPECT_THAT(JobIds({{"name", "sort"}}), ElementsAre("j4", "j2"));
  EXPECT_THAT(JobIds({{"label", "team"}}), ElementsAre("j5"));
  EXPECT_THAT(JobIds({{"label", "team=red"}}), ElementsAre("j5"));
  EXPECT_THAT(JobIds({{"label", "team=blue"}}), IsEmpty());
  EXPECT_THAT(JobIds({{"since", "2023-11-14T22:16:20Z"}}), ElementsAre("j5", "j4"));
  EXPECT_THAT(ErrorOf(JobsPage({}, {{"foo", "1"}}, 0)), HasSubstr("state, user, name, label"));
  EXPECT_THAT(ErrorOf(JobsPage({}, {{"state", "done"}}, 0)), HasSubstr("queued, running"));
}

TEST(JobsPage, Items_HaveCountersAndStacksUntilThePageIsLong) {
  std::vector<wire::JobView> jobs = FiveJobs();
  EXPECT_TRUE(JobsPage(jobs, {}, kBegin).value()["jobs"][3]["failure"].contains("stack"));
  jobs[3].warnings = {std::string(kDetailedPageBytes, 'w')};
  const Json page = JobsPage(jobs, {}, kBegin).value();
  EXPECT_EQ(page["jobs"][0].at("counters").at("words"), 1);
  EXPECT_LT(DumpJson(page).size(), kDetailedPageBytes);
  EXPECT_FALSE(page["jobs"][2].contains("counters"));
  EXPECT_FALSE(page["jobs"][3]["failure"].contains("stack"));
  EXPECT_TRUE(page["jobs"][3]["failure"].contains("message"));
}

TEST(AddTaskCounters, FillsInCountersUntilThePageIsLong) {
  std::vector<wire::TaskView> tasks(2);
  tasks[0].id = {JobId{1}, Phase::kMap, 0};
  tasks[0].counters = {{"words", 3}};
  tasks[1].id = {JobId{1}, Phase::kMap, 1};
  tasks[1].counters = {{std::string(kDetailedPageBytes, 'c'), 1}};
  Json page = Json::parse(R"({"tasks":[{"id":"j1-m0"},{"id":"j1-m1"}]})");
  AddTaskCounters(tasks, page);
  EXPECT_EQ(
      DumpJson(page["tasks"]),
      R"([{"id":"j1-m0","counters":{"user":{"words":3},"engine":{},"words":3}},{"id":"j1-m1"}])");
}

TEST(JobsPage, Cursor_GoesOnWhileJobsArrive) {
  std::vector<wire::JobView> jobs = FiveJobs();
  const Json first = JobsPage(jobs, {{"limit", "2"}, {"name", "o"}}, kBegin).value();
  EXPECT_EQ(first["total"], 5);
  jobs.emplace_back().id = {6, 1};
  const std::string cursor = first["next_cursor"];
  const Json second =
      JobsPage(jobs, {{"limit", "3"}, {"name", "o"}, {"cursor", cursor}}, kBegin).value();
  EXPECT_EQ(second["jobs"][0]["id"], "j3");
  EXPECT_EQ(second["jobs"].size(), 3u);
  EXPECT_TRUE(second["next_cursor"].is_null());
  EXPECT_FALSE(JobsPage(jobs, {{"name", "x"}, {"cursor", cursor}}, kBegin));
}

// ---- one job ------------------------------------------------------------------------------------

wire::JobView Running() {
  wire::JobView job;
  job.id = kJob;
  job.state = wire::JobState::kRunning;
  job.map.total = 4;
  job.map.durations_ms = {500, 1500, 1000};
  job.reduce.total = 2;
  job.counters = {{"mr.map_input_bytes", 1000},
                  {"mr.map_output_bytes", 1400},
                  {"mr.combine_input_records", 9},
                  {"mr.map_materialized_bytes", 70}};
  job.partitions = {{1, 60, 8, {{"the", 610, 5}}}};
  job.findings.emplace_back().code = "MR2001";
  return job;
}

TEST(JobAnswer, HasWhatThePageShows) {
  const Json job = JobAnswer(Running(), {2e6, 0, 0, 6.12, false}, kBegin);
  EXPECT_EQ(job["phases"]["map"]["rate_bps"], 2'000'000);
  EXPECT_EQ(DumpJson(job["phases"]["map"]["seconds"]), R"({"p50":1.0,"p95":1.5,"max":1.5})");
  EXPECT_TRUE(job["phases"]["reduce"]["seconds"].is_null());
  EXPECT_TRUE(job["phases"]["shuffle"]["rate_bps"].is_null());
  EXPECT_EQ(job["eta_s"], 6.1);
  EXPECT_EQ(DumpJson(job["flow"]),
            R"({"input_bytes":1000,"map_output_bytes":1400,"combined_bytes":70,)"
            R"("shuffle_bytes":null,"output_bytes":null})");
  EXPECT_EQ(DumpJson(job["partitions"]), R"([{"partition":1,"bytes":60,"records":8,)"
                                         R"("keys":[{"key":"the","share":0.61,"records":5}]}])");
  EXPECT_EQ(job["findings"][0]["code"], "MR2001");
  EXPECT_EQ(job["links"]["page"], "/jobs/j42");
  EXPECT_EQ(job["links"]["tasks"], "/api/v1/jobs/j42/tasks");
}

TEST(JobAnswer, EndedJob_HasNoPace) {
  wire::JobView job = Running();
  job.state = wire::JobState::kSucceeded;
  const Json answer = JobAnswer(job, {2e6, 1, 1, 6.1, false}, kBegin);
  EXPECT_TRUE(answer["eta_s"].is_null());
  EXPECT_TRUE(answer["phases"]["map"]["rate_bps"].is_null());
  EXPECT_EQ(answer, JobAnswer(job, {}, kBegin + 1'000'000)) << "it never changes again";
}

TEST(FindingsAndCounters, NameTheJob) {
  EXPECT_EQ(FindingsAnswer(Running())["findings"].size(), 1u);
  const Json counters = CountersAnswer(Running());
  EXPECT_EQ(counters["job"], "j42");
  EXPECT_EQ(counters["engine"]["map_input_bytes"], 1000);
}

TEST(FailuresAnswer, CountsGroupsAndKeepsBytes) {
  wire::FailureReport first;
  first.attempt = {{kJob, Phase::kMap, 3}, 1, 1};
  first.attempts_failed = 12;
  first.failure.cause = wire::FailureCause::kException;
  first.failure.excerpt = "\xff<b>";
  first.failure.record_bytes = 4;
  const Json answer = FailuresAnswer(kJob, {{first}});
  const Json& group = answer["failures"][0];
  EXPECT_EQ(group["count"], 12);
  EXPECT_EQ(group["code"], "MR1001");
  EXPECT_EQ(group["replay"], "mrsubmit replay j42-m3");
  EXPECT_EQ(DumpJson(group["excerpt"]), R"({"b64":"/zxiPg==","text":"\\xff<b>"})");
}

TEST(SpecAnswer, HidesWhatIsSecret) {
  wire::JobSpec spec;
  spec.config.code.plugin_name = "words.so";
  spec.config.name = spec.config.code.job_name = "Count";
  spec.config.writing.output_dir = "/out";
  spec.config.code.environment = {{"TOKEN", "hunter2"}};
  spec.inputs.resize(1);
  spec.inputs[0].path = "/in";
  const Json answer = SpecAnswer(kJob, spec);
  EXPECT_THAT(DumpJson(answer), Not(HasSubstr("hunter2")));
  EXPECT_EQ(DumpJson(answer["environment"]), R"({"TOKEN":null})");
  EXPECT_EQ(
      answer["command"],
      "mrsubmit run words.so:Count /in -o /out --reducers 1 --input-format lines --env TOKEN");
  EXPECT_EQ(answer["inputs"][0]["path"], "/in");
}

TEST(SpecAnswer, ManyInputs_AreCounted) {
  wire::JobSpec spec;
  spec.inputs.resize(100'000);
  const Json answer = SpecAnswer(kJob, spec);
  EXPECT_EQ(answer["inputs"].size(), 1000u);
  EXPECT_EQ(answer["input_files"], 100'000);
}

TEST(EventsPage, GoesOnAfterTheLastOne) {
  std::vector<wire::JobEvent> events(5);
  for (uint64_t i = 0; i < events.size(); ++i) events[i].seq = {i < 3 ? 1u : 2u, 10 + i};
  const auto seqs = [&](const Query& query) {
    const Json page = EventsPage(kJob, events, query).value();
    std::vector<std::string> found;
    for (const Json& event : page["events"]) found.push_back(event["seq"]);
    return found;
  };
  EXPECT_THAT(seqs({{"limit", "2"}}), ElementsAre("1-10", "1-11"));
  EXPECT_THAT(seqs({{"after", "1-11"}}), ElementsAre("1-12", "2-13", "2-14"));
  EXPECT_THAT(seqs({{"after", "2-14"}}), IsEmpty());
  for (const char* wrong : {"x", "1", "1-", "-1", "1-2-3", "1-99999999999999999999"})
    EXPECT_FALSE(EventsPage(kJob, events, {{"after", wrong}})) << wrong;
}

// ---- workers and errors -------------------------------------------------------------------------

TEST(WorkersAnswer, SaysForHowLongEachWasSilent) {
  wire::ClusterResponse cluster;
  cluster.now_unix_ms = kBegin + 2500;
  cluster.workers.resize(2);
  cluster.workers[0].name = "w1";
  cluster.workers[1].name = "w 2";
  cluster.workers[1].last_seen_unix_ms = kBegin;
  EXPECT_EQ(WorkersAnswer(cluster)["workers"].size(), 2u);
  EXPECT_EQ(WorkersAnswer(cluster)["workers"][1]["seen_s"], 2.5);
}

TEST(ErrorAnswer, CodeAndMessage) {
  EXPECT_EQ(DumpJson(ErrorAnswer({ErrorCode::kNotFound, "there is no job j99"})),
            R"({"error":{"code":"not_found","message":"there is no job j99"}})");
}

TEST(JobsPage, Group_FoldsTheRoundsOfAStageButNoFailure) {
  std::vector<wire::JobView> jobs(102);
  for (uint64_t i = 0; i < jobs.size(); ++i) {
    jobs[i].id = {i + 1, 1};
    jobs[i].state = i == 50 ? wire::JobState::kFailed : wire::JobState::kSucceeded;
    jobs[i].labels = {{"mr.pipeline", i == 7 ? "/b" : "/a"}, {"mr.stage", i == 0 ? "in" : "loop"}};
  }
  const Json first = JobsPage(jobs, {{"group", "pipeline"}, {"limit", "2"}}, kBegin).value();
  EXPECT_EQ(first["matching"], 4);
  EXPECT_EQ(first["jobs"][0]["id"], "j102");
  EXPECT_EQ(first["jobs"][0]["earlier_jobs"], 98);
  EXPECT_EQ(first["jobs"][1]["id"], "j51");
  const Query next{{"group", "pipeline"}, {"cursor", first["next_cursor"].get<std::string>()}};
  const Json second = JobsPage(jobs, next, kBegin).value();
  ASSERT_EQ(second["jobs"].size(), 2u);
  EXPECT_EQ(second["jobs"][0]["id"], "j8");
  EXPECT_EQ(second["jobs"][1]["id"], "j1");
  const Json plain = JobsPage(jobs, {}, kBegin).value();
  EXPECT_EQ(plain["matching"], 102);
  EXPECT_FALSE(plain["jobs"][0].contains("earlier_jobs"));
}

}  // namespace
}  // namespace mr::api
