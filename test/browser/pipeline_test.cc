// Tests the pages of pipelines and chains, with real commands on a real cluster.
#include <gtest/gtest.h>
#include <signal.h>

#include "common/base/strings.h"
#include "common/io/env.h"
#include "common/net/client.h"
#include "common/web/api/pipeline_report.h"
#include "test/browser/cluster_fixture.h"
#include "test/support/paths.h"

namespace mr::test {
namespace {

constexpr const char* kPipelineMarkup = "<img src=x onerror=alert(1)>";

class PipelinePageTest : public ClusterTest {
 protected:
  void SetUp() override {
    ClusterTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    EXPECT_OK(cluster_->Write("numbers", "20\n"));
  }

  // `job`: of make_stages.so. The stage passes the gate with its own name.
  void AddStage(const std::string& name, const std::string& job, const std::string& inputs,
                const std::string& more = "") {
    file_ += StrCat("[stage.", name, "]\nplugin = \"" MR_PLUGIN_DIR "/make_stages.so:", job,
                    "\"\ninput = [", inputs, "]\nparams = { gate = \"", cluster_->Path(name),
                    "\" }\n", more, "\n");
    EXPECT_OK(cluster_->Write("p.toml", file_));
  }
  // 20 needs five rounds.
  void AddLoop(const std::string& input, int at_most = 9) {
    AddStage("halve", "Halve", StrCat("'@", input, "'"),
             StrCat("repeat = { replaces = '", input, "', until-zero = 'left', at-most = ", at_most,
                    " }"));
  }
  std::vector<std::string> Make(std::vector<std::string> more = {}) const {
    more.insert(more.begin(), {"make", cluster_->Path("p.toml"), cluster_->Path("numbers"), "-o",
                               cluster_->Path(kPipelineMarkup), "--name", kPipelineMarkup,
                               "--max-attempts", "1"});
    return more;
  }
  // Returns the address of the run's page.
  std::string RunMake(std::vector<std::string> more = {}, int exit_code = 0) {
    const Result<Json> line = cluster_->Submit(Make(std::move(more)), exit_code);
    EXPECT_OK(line);
    return line.value_or(Json::object()).value("page", "");
  }
  void CloseGate(const std::string& name) { EXPECT_OK(cluster_->Write(name + ".closed", "")); }
  void ReopenGate(const std::string& name) {
    EXPECT_OK(PosixEnv().RemoveFile(cluster_->Path(name + ".closed")));
  }

  // Waits until the element contains all of `texts`.
  void ExpectText(const std::string& testid, const std::vector<std::string>& texts) {
    const Status shown = browser_->WaitFor(
        testid, StrCat(DumpJson(texts), ".every(text => e.textContent.includes(text))"));
    EXPECT_TRUE(shown) << testid << " lacks " << DumpJson(texts) << " in "
                       << Eval("document.querySelector('main').innerText");
  }
  // Opens the newest run as a user does, once there are `runs` of them.
  void OpenNewestRun(int runs) {
    OpenPage("/pipelines");
    EXPECT_OK(
        browser_->WaitFor("pipelines", StrCat("e.querySelectorAll('tbody tr').length === ", runs)));
    Eval("document.querySelector('tbody a').click() ?? true");
  }
  Result<wire::ResponseBody> SendReport(uint64_t job, Labels labels) {
    net::NetContext context;
    MR_ASSIGN_OR_RETURN(const auto client,
                        net::Client::Connect(context, "file:" + cluster_->Path("state-1.json")));
    const Duration limit = std::chrono::seconds(10);
    wire::WatchJobRequest watch;
    watch.job.value = job;
    MR_ASSIGN_OR_RETURN(const auto found, client->Ask<wire::JobResponse>(watch, limit));
    wire::SetJobRequest request;
    request.job = found.job.id;
    request.pipeline_report = std::move(labels);
    return client->Call(request, limit);
  }

  std::string file_;
};

TEST_F(PipelinePageTest, FollowsARunWithALoopAReusedAndAFailedStage) {
  AddStage("seed", "Mark", "'@input'");
  AddLoop("seed");
  AddStage("side", "Mark", "'@input'");  // the command looks at it after the loop has begun
  AddStage("join", "Tally", "'@halve', '@side'");
  AddStage("last", "Mark", "'@join'");
  RunMake({"--until", "seed"});
  Open(RunMake({"--until", "side"}));
  ExpectText("pipeline-state", {"succeeded"});
  ExpectText("stage-side", {"succeeded", "3 B → 3 B"});
  ExpectText("stages", {"--until leaves it out"});

  CloseGate("halve-20");
  CloseGate("halve-5");
  EXPECT_OK(cluster_->Write("join.fail", ""));
  const auto command = cluster_->SubmitInBackground(Make());
  OpenNewestRun(3);
  ExpectText("stage-seed", {"reused", "3 B kept"});
  ExpectText("stage-side", {"reused"});
  ExpectText("stage-halve", {"running", "round 1 of ≤ 9"});
  ExpectText("stage-join", {"waiting", "after halve, side"});
  ReopenGate("halve-20");
  ExpectText("stage-halve", {"running", "round 3 of ≤ 9"});
  ExpectText("tile-stages", {"2 of 5"});
  ReopenGate("halve-5");
  ExpectText("pipeline-state", {"failed"});
  ExpectText("stage-halve", {"succeeded", "5 rounds"});
  ExpectText("stage-join", {"failed"});
  ExpectText("stage-last", {"skipped"});
  ExpectText("units-1", {"Repeats until left is zero", "round 5"});
  EXPECT_EQ(Eval("document.querySelector('[data-testid=chart-counter-1] canvas')"
                 ".plot.spec.series[0].points.join(' ')"),
            "1,1 2,1 3,1 4,1 5,0");
  ExpectShownAsText(kPipelineMarkup);
  ExpectFitsAndIsAccessible();
  ExpectKeyboardReachesAll();

  // To the failed job, and back.
  const Json path = Eval("location.pathname");
  EXPECT_OK(browser_->Click("stage-join"));
  ExpectText("job-title", {"j8"});
  EXPECT_OK(browser_->Click("pipeline-link"));
  ExpectText("stage-last", {"skipped"});
  EXPECT_EQ(Eval("location.pathname"), path);

  OpenPage("/pipelines?state=succeeded");
  EXPECT_OK(browser_->WaitFor("pipelines", "e.querySelectorAll('tbody tr').length === 2"));
  ExpectShownAsText(cluster_->Path(kPipelineMarkup));
  ExpectFitsAndIsAccessible();
  ExpectKeyboardReachesAll();
}

TEST_F(PipelinePageTest, ShowsBatchesAndTheStagesThatAreReusedAfterTheLastJob) {
  AddStage("clean", "Mark", "'@input'", "incremental = true");
  AddStage("count", "Tally", "'@clean'");
  AddStage("last", "Mark", "'@count'");
  RunMake();
  EXPECT_OK(cluster_->Write("more", "7\n"));
  Open(RunMake({cluster_->Path("more")}));
  ExpectText("stage-clean", {"succeeded", "2 batches, 1 reused", "2 B → 2 B"});
  ExpectText("units-0", {"Batches of clean", "Reused from earlier runs: 1.", "j4"});
  // The forced stage writes the same bytes again.
  Open(RunMake({cluster_->Path("more"), "--force", "count"}));
  ExpectText("pipeline-state", {"succeeded"});
  ExpectText("stage-clean", {"reused", "5 B kept", "2 batches"});
  ExpectText("stage-last", {"reused"});
  // With nothing to do, there is no run.
  EXPECT_EQ(RunMake({cluster_->Path("more")}), "");
}

TEST_F(PipelinePageTest, ShowsAChain) {
  Run("wordcount", {Input(), "--then", MR_PLUGIN_DIR "/topk.so"});
  Run("wordcount", {Input()});
  const char* const second = MR_PLUGIN_DIR "/wordcount.so";
  Run("echoing",
      {Input(), "-P", "fail=true", "--max-attempts", "1", "--name", kPipelineMarkup, "--then",
       second},
      1);
  OpenNewestRun(2);
  ExpectText("stage-1 Echoing", {"failed"});
  ExpectText("stage-2 WordCount", {"skipped"});
  ExpectShownAsText(kPipelineMarkup);
  OpenPage("/jobs/j2");
  EXPECT_OK(browser_->Click("pipeline-link"));
  ExpectText("pipeline-title", {"WordCount → TopK"});
  ExpectText("pipeline-state", {"succeeded"});
  ExpectText("stage-2 TopK", {"succeeded", "after 1 WordCount"});
  OpenPage("/pipelines/j3");
  ExpectText("pipeline-title", {"There is no run j3"});
}

TEST_F(PipelinePageTest, ShowsAnyReportAsText) {
  AddLoop("input");
  const std::string page = RunMake();
  api::PipelineReport report{.sequence = 1000};
  report.stages.push_back({.name = StrCat(kPipelineMarkup, std::string(200, 'w'))});
  report.stages.push_back({.name = "halve",
                           .after = {0},
                           .kind = api::StageReport::Kind::kCopiedLoop,
                           .units_max = 9,
                           .counter = StrCat(kPipelineMarkup, std::string(200, 'c'))});
  for (uint64_t i = 2; i < 100; ++i) report.stages.push_back({StrCat("s", i), {i / 3, i - 1}});
  EXPECT_OK(SendReport(1, api::EncodeReport(report)));
  Open(page);
  ExpectText("graph", {kPipelineMarkup, "s99"});
  ExpectText("chart-counter-1", {kPipelineMarkup});
  ExpectShownAsText(kPipelineMarkup);
  ExpectFitsAndIsAccessible();

  // A report cannot change the labels that commands rely on.
  for (const Labels& labels : {Labels{{kRecipeLabel, "0"}}, Labels{{api::kReportLabel, "\n"}}}) {
    const auto sent = SendReport(1, labels);
    EXPECT_TRUE(!sent && sent.error().code == ErrorCode::kInvalidArgument) << DumpJson(labels);
  }
  EXPECT_OK(SendReport(1, {{api::kReportLabel, "1 1001 1"}, {"mr.pipeline-report-0", ";%"}}));
  Open(page);
  ExpectText("stage-halve", {"succeeded"});
  ExpectShownAsText("Stages may be missing");

  // In random graphs, boxes stay inside, do not overlap, and follow the boxes that they read.
  EXPECT_EQ(Eval(R"js((() => {
    let seed = 1;
    const random = below => (seed = seed * 16807 % 2147483647) % below;
    for (let round = 0; round < 60; ++round) {
      const after = Array.from({length: 1 + random(round < 50 ? 12 : 100)}, (_, i) =>
          [...new Set(Array.from({length: i && random(3)}, () => random(i)))]);
      const {width, height, boxWidth: w, boxes} = LayOutGraph(after, round % 2 ? 338 : 1200);
      const h = kStageBoxHeight;
      const isRight = ([x, y], i) => x >= 0 && y >= 0 && x + w <= width && y + h <= height &&
          boxes.slice(0, i).every(([u, v]) => Math.abs(x - u) >= w || Math.abs(y - v) >= h);
      const follow = (axis, size) => after.every((sources, i) =>
          sources.every(source => boxes[source][axis] + size < boxes[i][axis]));
      if (!boxes.every(isRight) || !(follow(0, w) || follow(1, h))) return JSON.stringify(after);
    }
    const dense = Array.from({length: 1000}, (_, i) => [...Array(i).keys()]);
    return LayOutGraph(dense, 1200) === null ? 'right' : 'too large';
  })())js"),
            "right");
}

class ForgetfulPipelinePageTest : public PipelinePageTest {
 protected:
  std::vector<std::string> CoordinatorOptions() const override { return {"--history", "2"}; }
};

TEST_F(ForgetfulPipelinePageTest, SurvivesForgottenJobsAKilledCommandAndARestart) {
  AddStage("seed", "Mark", "'@input'");
  AddLoop("seed");
  AddStage("last", "Mark", "'@halve'");
  CloseGate("halve-1");
  auto command = cluster_->SubmitInBackground(Make());
  ASSERT_TRUE(command);
  OpenNewestRun(1);
  ExpectText("stage-halve", {"running", "round 5"});
  const std::string killed = Eval("location.href");
  command->Signal(SIGKILL);
  cluster_->CrashCoordinator();
  EXPECT_OK(cluster_->ReviveCoordinator());
  Open(killed);
  ExpectText("stage-seed", {"succeeded", "3 B → 3 B"});
  ExpectText("units-1", {"has forgotten 2 jobs"});
  ExpectText("tile-time", {"6 jobs"});

  // The next command attaches to the round that runs, or finds its output.
  ReopenGate("halve-1");
  Open(RunMake());
  ExpectText("pipeline-state", {"succeeded"});
  ExpectText("stage-seed", {"reused"});
  ExpectText("stage-halve", {"5 rounds"});
  EXPECT_NE(Eval("location.href"), killed);
  Open(killed);
  ExpectText("stage-halve", {"succeeded"});
  ExpectText("stage-last", {"waiting"});
}

}  // namespace
}  // namespace mr::test
