#include "coordinator/web/overview.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/base/strings.h"
#include "coordinator/web/worker_list.h"

namespace mr::coordinator {
namespace {

constexpr uint64_t kGigabyte = 1'000'000'000;

wire::WorkerView LiveWorkerOn(const std::string& name, const std::string& host = "host") {
  wire::WorkerView worker;
  worker.name = name;
  worker.host = host;
  worker.alive = true;
  worker.slots = 4;
  return worker;
}

wire::JobView JobInState(uint64_t number, wire::JobState state) {
  wire::JobView job;
  job.id = {number, 1};
  job.state = state;
  return job;
}

// ---- the history

class LoadHistoryTest : public testing::Test {
 protected:
  void Pass(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      now_.mono += std::chrono::seconds(1);
      now_.unix_ms += 1000;
      history_.Add(now_, levels_, jobs_);
    }
  }

  Now now_;
  LoadLevels levels_{.slots_total = 8};
  std::vector<wire::JobView> jobs_{JobInState(1, wire::JobState::kRunning)};
  LoadHistory history_;
};

TEST_F(LoadHistoryTest, Samples_AreMeansAndBounded) {
  Pass(4);
  levels_.slots_busy = 5;
  Pass(2);
  ASSERT_EQ(history_.samples().size(), 1u);
  EXPECT_EQ(history_.samples()[0].slots_busy, 2);
  EXPECT_EQ(history_.samples()[0].slots_total, 8);
  EXPECT_EQ(history_.samples()[0].unix_ms, 6000);
  Pass(1000);
  EXPECT_EQ(history_.samples().size(), LoadHistory::kSamples);
  EXPECT_EQ(history_.samples().back().unix_ms, now_.unix_ms);
}

TEST_F(LoadHistoryTest, Throughput_IgnoresThePastAndForgottenJobs) {
  jobs_[0].map.bytes_done = 1'000'000;
  Pass(1);
  jobs_[0] = JobInState(2, wire::JobState::kSucceeded);  // began and ended between two polls
  jobs_[0].map = {.done = 10, .bytes_done = 500, .durations_ms = {}};
  jobs_[0].shuffle.bytes_done = 50;
  Pass(5);
  EXPECT_EQ(history_.samples().at(0).input_bps, 100);
  EXPECT_EQ(history_.samples().at(0).shuffle_bps, 10);
  EXPECT_EQ(history_.samples().at(0).tasks_per_s, 2);
  jobs_[0].map.bytes_done = 100;  // a worker was lost
  Pass(5);
  EXPECT_EQ(history_.samples().at(1).input_bps, 0);
}

TEST_F(LoadHistoryTest, Stalled_AreJobsWithoutProgressThatDoNotWaitTheirTurn) {
  jobs_[0].map.running = 8;
  jobs_.push_back(JobInState(2, wire::JobState::kQueued));
  jobs_.push_back(JobInState(3, wire::JobState::kSucceeded));
  levels_.slots_busy = 8;
  Pass(120);
  EXPECT_TRUE(history_.Stalled().empty());
  Pass(1);
  EXPECT_EQ(history_.Stalled().size(), 1u);
  EXPECT_TRUE(history_.Stalled().contains(jobs_[0].id));
  ++jobs_[0].map.bytes_done;
  Pass(1);
  EXPECT_TRUE(history_.Stalled().empty());
  levels_.slots_busy = 7;
  Pass(120);
  EXPECT_TRUE(history_.Stalled().contains(jobs_[1].id)) << "a slot is free, and it does not start";
}

TEST(LoadLevels, Hosts_CountOnce) {
  std::vector workers{LiveWorkerOn("a1", "a"), LiveWorkerOn("a2", "a"), LiveWorkerOn("b1", "b"),
                      LiveWorkerOn("old", "c")};
  for (size_t i = 0; i < 3; ++i) {
    workers[i].resources =
        wire::ResourceSample{.host_cpu_millicores = 500, .host_cpu_total_millicores = 4000};
  }
  const LoadLevels levels = LevelsOf(workers, {});
  EXPECT_EQ(levels.cpu_millicores, 1000u);
  EXPECT_EQ(levels.cpu_total_millicores, 8000u);
  EXPECT_EQ(levels.slots_total, 16u);
}

// ---- the overview

class OverviewTest : public testing::Test {
 protected:
  OverviewTest() {
    snapshot_.unix_ms = 1'700'000'000'000;
    snapshot_.cluster.workers = {LiveWorkerOn("w1")};
  }
  wire::WorkerView& AddWorker() {
    return snapshot_.cluster.workers.emplace_back(
        LiveWorkerOn(StrCat("w", snapshot_.cluster.workers.size() + 1)));
  }
  void AddWorkerWithScratch(uint64_t free_bytes, uint64_t total_bytes) {
    wire::WorkerView& worker = AddWorker();
    worker.scratch_free_bytes = free_bytes;
    worker.resources = wire::ResourceSample{.scratch_total_bytes = total_bytes};
  }
  wire::JobView& AddJob(wire::JobState state) {
    auto& jobs = snapshot_.jobs;
    return *jobs.insert(jobs.begin(), JobInState(jobs.size() + 1, state));
  }
  // "KIND COUNT" for each problem.
  std::string Problems() const {
    const Json answer = OverviewAnswer(snapshot_);
    std::vector<std::string> problems;
    for (const Json& each : answer["attention"])
      problems.push_back(StrCat(each["kind"].get<std::string>(), " ", each["count"].get<int>()));
    return Join(problems, ", ");
  }

  WebSnapshot snapshot_;
};

TEST_F(OverviewTest, WhatIsIntendedOrOver_NeedsNoAttention) {
  AddWorker().taken_out = true;
  wire::WorkerView& stopped = AddWorker();
  stopped.alive = false;
  stopped.draining = true;
  AddWorkerWithScratch(2 * kGigabyte, 4 * kGigabyte);
  AddWorkerWithScratch(500 * kGigabyte, 10'000 * kGigabyte);
  AddJob(wire::JobState::kKilled).ended_unix_ms = snapshot_.unix_ms;
  AddJob(wire::JobState::kFailed).ended_unix_ms = snapshot_.unix_ms - 3'600'000;
  wire::JobView& limited = AddJob(wire::JobState::kQueued);
  limited.user = "ada";
  snapshot_.users = {{.name = "ada", .slots = 2, .max_slots = 2}};
  snapshot_.stalled_jobs[limited.id] = std::chrono::minutes(3);
  EXPECT_EQ(Problems(), "");
}

TEST_F(OverviewTest, EveryKindOfProblem_IsFoundWorstFirst) {
  AddJob(wire::JobState::kFailed).ended_unix_ms = snapshot_.unix_ms - 1000;
  AddJob(wire::JobState::kPaused);
  snapshot_.stalled_jobs[AddJob(wire::JobState::kRunning).id] = std::chrono::minutes(3);
  AddWorker().alive = false;
  AddWorker().alive = false;
  AddWorker().quarantined = true;
  AddWorker().note = "cannot write";
  AddWorkerWithScratch(9 * kGigabyte, 100 * kGigabyte);
  snapshot_.cluster.alarms = {"the disk hangs"};
  snapshot_.cluster.members.resize(3);
  snapshot_.cluster.members[0].answers = snapshot_.cluster.members[1].answers = true;
  EXPECT_EQ(Problems(),
            "alarm 1, member_silent 1, worker_lost 2, worker_quarantined 1, worker_impaired 1, "
            "scratch_low 1, job_paused 1, job_stuck 1, job_failed 1");
  EXPECT_EQ(DumpJson(OverviewAnswer(snapshot_)["attention"][7]["examples"]),
            R"([{"job":"j3","name":"","text":"no progress for 3 minutes"}])");
}

TEST_F(OverviewTest, OnlyDrainedWorkers_IsCritical) {
  snapshot_.cluster.workers[0].taken_out = true;
  EXPECT_EQ(Problems(), "no_workers 1");
  EXPECT_EQ(OverviewAnswer(snapshot_)["attention"][0]["severity"], "critical");
}

TEST_F(OverviewTest, Size_DoesNotGrowWithTheCluster) {
  for (int i = 0; i < 1000; ++i) {
    AddWorker().note = std::string(4000, 'n');
    AddJob(i % 2 == 0 ? wire::JobState::kPaused : wire::JobState::kKilled).reason.assign(4000, 'r');
    snapshot_.jobs.front().labels = {{"note", std::string(4000, 'l')}};
    snapshot_.users.push_back({.name = StrCat("user-", i)});
  }
  snapshot_.history.assign(LoadHistory::kSamples,
                           {snapshot_.unix_ms, 7777.7, 8000, 99999.9, 1, 3, 1, 7, 1e10, 1e9, 1e4});
  EXPECT_LT(DumpJson(OverviewAnswer(snapshot_)).size(), 25'000u);
}

TEST_F(OverviewTest, LongQueue_DoesNotHideTheRunningJob) {
  AddJob(wire::JobState::kQueued);
  AddJob(wire::JobState::kRunning);
  for (int i = 0; i < 20; ++i) AddJob(wire::JobState::kQueued);
  EXPECT_EQ(OverviewAnswer(snapshot_)["active_jobs"][0]["id"], "j2");
}

// ---- the list of workers

std::string ListedWorkers(const wire::ClusterResponse& cluster, const api::Query& query) {
  const Result<Json> page = WorkersPage(cluster, query);
  if (!page) return page.error().text;
  std::vector<std::string> names;
  for (const Json& worker : (*page)["workers"]) names.push_back(worker["name"].get<std::string>());
  return StrCat(Join(names, " "), " of ", (*page)["matching"].get<int>());
}

TEST(WorkersPage, FiltersSortsAndPages) {
  wire::ClusterResponse cluster;
  cluster.workers = {LiveWorkerOn("w10"), LiveWorkerOn("w2", "big"), LiveWorkerOn("w1")};
  cluster.workers[0].resources = wire::ResourceSample{.cpu_millicores = 900};
  cluster.workers[0].labels = {{"rack", "b2"}};
  cluster.workers[1].alive = false;
  cluster.workers[2].resources = wire::ResourceSample{.cpu_millicores = 100};
  EXPECT_EQ(ListedWorkers(cluster, {}), "w10 w2 w1 of 3");
  EXPECT_EQ(ListedWorkers(cluster, {{"sort", "name"}}), "w1 w2 w10 of 3");
  EXPECT_EQ(ListedWorkers(cluster, {{"sort", "-name"}}), "w10 w2 w1 of 3");
  EXPECT_EQ(ListedWorkers(cluster, {{"sort", "state"}}), "w2 w1 w10 of 3");
  EXPECT_EQ(ListedWorkers(cluster, {{"sort", "cpu"}}), "w1 w10 w2 of 3");
  EXPECT_EQ(ListedWorkers(cluster, {{"sort", "-cpu"}}), "w10 w1 w2 of 3");
  EXPECT_EQ(ListedWorkers(cluster, {{"sort", "name"}, {"offset", "1"}, {"limit", "1"}}), "w2 of 3");
  EXPECT_EQ(ListedWorkers(cluster, {{"offset", "7"}}), " of 3");
  EXPECT_EQ(ListedWorkers(cluster, {{"state", "lost"}}), "w2 of 1");
  EXPECT_EQ(ListedWorkers(cluster, {{"text", "big"}}), "w2 of 1");
  EXPECT_EQ(ListedWorkers(cluster, {{"text", "rack=b"}}), "w10 of 1");
  cluster.workers[0].note = "cannot write";
  EXPECT_EQ(ListedWorkers(cluster, {{"sort", "state"}}), "w2 w10 w1 of 3");
  EXPECT_TRUE(ListedWorkers(cluster, {{"sort", "colour"}}).starts_with("sort: "));
}

}  // namespace
}  // namespace mr::coordinator
