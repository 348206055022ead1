// Tests the overview, the lists of jobs and workers, and the config page.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "common/net/client.h"
#include "test/bench/page_requests.h"
#include "test/browser/cluster_fixture.h"
#include "test/support/paths.h"

namespace mr::test {
namespace {

using testing::HasSubstr;

constexpr const char* kOverviewMarkup = "<img src=x onerror=alert(1)>";

class OverviewTest : public ClusterTest {
 protected:
  // Fake workers neither encrypt nor send heartbeats.
  std::vector<std::string> CoordinatorOptions() const override {
    return {"--auth", "none",           "--insecure",     "--worker-timeout",
            "10m",    "--user-weights", UserName() + "=3"};
  }

  template <class Response>
  Response Send(wire::RequestBody request) {
    if (client_ == nullptr) client_ = net::Client::Connect(context_, cluster_->control()).value();
    const auto response = client_->Ask<Response>(std::move(request), std::chrono::seconds(20));
    EXPECT_OK(response);
    return response.value_or(Response());
  }
  // Registers a worker that never asks for work. Returns a report for it to send.
  wire::ReportRequest AddFakeWorker(const std::string& name, const std::string& rack) {
    wire::RegisterRequest request;
    request.name = name;
    request.host = "host-" + name;
    request.slots = 8;
    request.labels = {{"rack", rack}};
    request.data_endpoint = "tcp://127.0.0.1:1";
    wire::ReportRequest report;
    report.worker = Send<wire::RegisterResponse>(std::move(request)).worker;
    report.scratch_free_bytes = uint64_t{500} << 30;
    return report;
  }
  void Report(const wire::ReportRequest& report) { Send<wire::ReportResponse>(report); }
  // Submits the newest job again. mrsubmit would always name the user who runs it.
  void SubmitCopyAs(const std::string& user) {
    const JobId newest = Send<wire::ListJobsResponse>(wire::ListJobsRequest()).jobs.at(0).id;
    wire::SubmitJobRequest copy;
    copy.spec = Send<wire::GetSpecResponse>(wire::GetSpecRequest{newest, 0, 100}).spec;
    copy.spec.config.user = user;
    copy.spec.config.writing.output_dir = copy.spec.config.plan.output_real_dir =
        cluster_->Path("copy");
    copy.nonce = 1;
    Send<wire::SubmitJobResponse>(std::move(copy));
  }

  // Waits until the element contains the text.
  void ExpectText(const std::string& testid, const std::string& text) {
    const Status shown =
        browser_->WaitFor(testid, StrCat("e.textContent.includes(", DumpJson(text), ")"));
    EXPECT_TRUE(shown.has_value())
        << testid << " lacks '" << text << "': " << Eval("main.innerText");
  }
  // The cells of a table's rows, as "a|b|c".
  static std::string RowsOf(const std::string& testid) {
    return StrCat("[...document.querySelectorAll('[data-testid=", testid,
                  "] tbody tr')].map(r => [...r.cells].map(c => c.textContent.trim()).join('|'))");
  }
  void Follow(const std::string& selector) {
    Eval(StrCat("document.querySelector('", selector, "').click() ?? true"));
  }
  void Choose(const std::string& field, const std::string& value) {
    Eval(StrCat("(e => (e.value = ", DumpJson(value), ", e.dispatchEvent(new Event('change'))))",
                "(document.querySelector('.filter [name=", field, "]'))"));
  }

 private:
  net::NetContext context_;
  std::unique_ptr<net::Client> client_;
};

TEST_F(OverviewTest, Load_GoesFromIdleToSaturatedAndBack) {
  EXPECT_OK(cluster_->AddWorker("w2", 2));
  OpenPage("/");
  ExpectText("verdict", "idle");
  ExpectText("tile-slots", "0 of 4");

  RunGated(5, {"--task-per-split", "--backup", "off"});
  ExpectText("tile-slots", "4 of 4");
  SubmitCopyAs(kOverviewMarkup);
  ExpectText("verdict", "saturated");
  ExpectText("tile-waiting", "61 job running, 1 queued");
  // user, meter, slots, fair share, waiting tasks, jobs
  EXPECT_EQ(Eval(RowsOf("users")),
            Json::array({UserName() + "||4|3|1|1", StrCat(kOverviewMarkup, "||0|1|5|1")}));
  ExpectShownAsText(kOverviewMarkup);
  ExpectText("active-jobs", "waiting for a free slot");
  EXPECT_OK(browser_->WaitFor("tile-cpu", "/\\d %.* of [\\d.]+ cores/.test(e.textContent)"));
  EXPECT_OK(browser_->WaitFor("tile-memory", "/\\d %.*iB of .*iB/.test(e.textContent)"));

  const auto charts = [this](const std::string& chart, int series, const std::string& test) {
    return Becomes(StrCat("document.querySelector('[data-testid=chart-", chart,
                          "] canvas')?.plot.spec.series[", series, "].points.some(([, y]) => ",
                          test, ")"));
  };
  EXPECT_TRUE(charts("slots", 0, "y > 0 && y <= 4"));
  EXPECT_TRUE(charts("waiting", 0, "y > 0 && y <= 8"));
  EXPECT_TRUE(charts("hosts", 1, "y > 0 && y <= 1"));
  EXPECT_OK(cluster_->Submit({"kill", "j2"}));
  OpenGate("map");
  OpenGate("reduce");
  ExpectText("verdict", "idle");
  ExpectText("ended-jobs", "j1 Gated");
  EXPECT_TRUE(charts("throughput", 0, "y > 0 && y < 100"));
  ExpectFitsAndIsAccessible();
}

TEST_F(OverviewTest, Problems_AreNamedAndLinkedAndTheirTextsStayText) {
  const std::string markup = kOverviewMarkup;
  Run("wordcount", {Input()});
  Run("echoing", {Input(), "-P", "fail=true", "--max-attempts", "1", "-n", markup}, 1);
  Run("echoing",
      {Input(), "-P", "fail=true", "--max-attempts", "1", "--on-failure", "pause", "--detach"});
  wire::ReportRequest impaired = AddFakeWorker("ill", markup), lost = AddFakeWorker("gone", "a");
  impaired.trouble = markup;
  Report(impaired);
  lost.leaving = true;
  Report(lost);

  OpenPage("/");
  ExpectText("verdict", "needs attention");
  ExpectText("problem-job_failed", "1 job failed in the last hour j2 " + markup);
  ExpectText("problem-job_paused", "1 job paused j3");
  ExpectText("problem-worker_impaired", "ill: " + markup);
  ExpectText("problem-worker_lost", "1 worker lost gone");
  ExpectShownAsText(markup);
  ExpectFitsAndIsAccessible();
  ExpectKeyboardReachesAll();

  Follow("[data-testid=problem-worker_lost] strong a");
  ExpectText("workers", "1 worker (3 in all)");
  Choose("state", "");
  ExpectText("workers", "rack=" + markup);
  ExpectShownAsText(markup);
  ExpectFitsAndIsAccessible();
  ExpectKeyboardReachesAll();

  OpenPage("/jobs");
  ExpectShownAsText(markup);
  const Json rows = Eval(RowsOf("jobs"));
  ASSERT_EQ(rows.size(), 3u);
  EXPECT_THAT(rows[1].get<std::string>(), HasSubstr("|✗ failed|"));
  EXPECT_THAT(rows[2].get<std::string>(), HasSubstr("|✓ succeeded|"));
  // Without colour, the bars still differ.
  EXPECT_EQ(Eval("[...main.querySelectorAll('.bar')].slice(1)"
                 ".map(e => getComputedStyle(e).backgroundImage !== 'none')"),
            Json({true, false}));
  ExpectFitsAndIsAccessible();

  OpenPage("/config");
  ExpectText("coordinator", "this is the only coordinator");
  ExpectText("version", Answer("/version")["version"].get<std::string>());
  // A real member cannot have markup for an address.
  Eval(StrCat("Patch(main, [MembersPanel({commit_index: 9, members: [{node: 2, answers: false, ",
              "match_index: 4, http: '', protocol: '1.0', endpoint: ", DumpJson(markup), "}]})]),",
              "window.members = ", RowsOf("members")));
  EXPECT_EQ(Eval("members"), Json::array({"member 2|✗ silent|" + markup + "||1.0|5"}));
}

class GroupOverviewTest : public OverviewTest {
 protected:
  std::vector<std::string> CoordinatorOptions() const override { return {}; }
  int Members() const override { return 3; }

  // Returns the number of the member whose page the browser ends up on.
  int OpenOverviewOf(int node) {
    const std::string& url = cluster_->MemberUrl(node);
    // A member's page learns of a new leader a moment after the election.
    const auto led =
        submit::RunCaptured({"/usr/bin/env", "curl", "-qfsL", "--noproxy", "*", "--retry", "20",
                             "--retry-delay", "1", "--retry-all-errors", url + "/api/v1/cluster"},
                            std::chrono::seconds(30));
    EXPECT_TRUE(led.has_value() && led->exit_code == 0) << "member " << node << " knows no leader";
    Open(url + "/");
    return Answer("/cluster").value("node", 0);
  }
};

TEST_F(GroupOverviewTest, NewLeader_ShowsTheWorkAndTheSilentMember) {
  RunGated(1);
  const int first = OpenOverviewOf(1), survivor = first % 3 + 1;
  EXPECT_EQ(OpenOverviewOf(survivor), first);
  ExpectText("tile-slots", "1 of 2");
  EXPECT_TRUE(Becomes("main.innerText.includes('3 coordinator replicas')"));

  EXPECT_OK(browser_->Open("about:blank"));  // or the page might poll the dead member
  cluster_->CrashMember(first);
  const int second = OpenOverviewOf(survivor);
  EXPECT_NE(second, first);
  ExpectText("verdict", "unhealthy");
  ExpectText("problem-member_silent", "1 coordinator replica silent");
  ExpectText("active-jobs", "j1 Gated");
  ExpectText("tile-slots", "1 of 2");
  EXPECT_OK(browser_->WaitFor("tile-cpu", "/\\d %.* of [\\d.]+ cores/.test(e.textContent)"));
  ExpectFitsAndIsAccessible();

  Follow("[data-testid=problem-member_silent] strong a");
  ExpectText("coordinator", StrCat("3 members; member ", second, " leads"));
  std::vector<std::string> roles(3, "● follower");
  roles.at(static_cast<size_t>(first - 1)) = "✗ silent";
  roles.at(static_cast<size_t>(second - 1)) = "★ leader";
  EXPECT_EQ(Eval(RowsOf("members") + ".map(row => row.split('|')[1])"), Json(roles));
}

class LargeOverviewTest : public OverviewTest {
 protected:
  // A resource sample expires after three heartbeats.
  std::vector<std::string> CoordinatorOptions() const override {
    std::vector<std::string> options = OverviewTest::CoordinatorOptions();
    options.insert(options.end(), {"--heartbeat", "1m"});
    return options;
  }
};

TEST_F(LargeOverviewTest, ThousandWorkers_StayUsable) {
  std::vector<wire::ReportRequest> reports;
  reports.reserve(1000);
  for (int i = 0; i < 1000; ++i)
    reports.push_back(AddFakeWorker(StrCat("n", i), StrCat("r", i / 40, "x")));
  for (uint64_t i = 0; i < reports.size(); ++i) {
    constexpr uint64_t kDisk = uint64_t{1000} << 30;
    wire::ReportRequest& report = reports[i];
    report.leaving = i % 10 == 9;
    if (i == 500) report.scratch_free_bytes = uint64_t{1} << 30;
    report.resources = wire::ResourceSample{.cpu_millicores = i == 777 ? 7500 : i,
                                            .cpu_limit_millicores = 8000,
                                            .memory_bytes = uint64_t{3} << 30,
                                            .scratch_used_bytes = kDisk - report.scratch_free_bytes,
                                            .scratch_total_bytes = kDisk,
                                            .host_cpu_millicores = 4000,
                                            .host_cpu_total_millicores = 8000};
    Report(report);
  }
  OpenPage("/");
  ExpectText("tile-workers", "901100 lost");
  ExpectText("tile-slots", "0 of 7,202");
  ExpectText("problem-worker_lost", "n9, n19, n29, and 97 more");
  ExpectText("problem-scratch_low", "n500: 1.0 GiB of");
  EXPECT_OK(browser_->WaitFor("tile-cpu", "/(49|50) %3,\\d{3} of 7,/.test(e.textContent)"));
  EXPECT_LT(DumpJson(Answer("/overview")).size(), 5000u);

  Follow("[data-testid=tile-cpu] a");
  ExpectText("workers", "1–50 of 1,001 workers");
  EXPECT_EQ(Eval(RowsOf("workers") + "[0]"),
            "n777 host-n777 · rack=r19x|● alive|0 / 8|7.5 / 8|3.0 GiB|500 GiB|0|0");
  EXPECT_LT(Eval("document.querySelectorAll('*').length"), 2000);
  Choose("sort", "name");
  EXPECT_TRUE(Becomes(RowsOf("workers") + "[10].startsWith('n10 ')"));
  Follow("[data-testid=workers-next]");
  ExpectText("workers", "51–100 of 1,001 workers");
  Choose("text", "rack=r3x");
  ExpectText("workers", "40 workers (1,001 in all)");
  EXPECT_EQ(Answer("/workers")["workers"].size(), 1001u) << "scripts get all, as before";
  EXPECT_THAT(browser_->Console(), testing::IsEmpty());
}

// Otherwise the benchmark would measure pages that do not exist.
TEST_F(OverviewTest, Pages_MakeTheRequestsOfTheBenchmark) {
  const std::string plugin = MR_PLUGIN_DIR "/wordcount.so";
  EXPECT_OK(
      cluster_->Submit({"run", plugin, Input(), "-o", cluster_->Path("a"), "--then", plugin}));
  Run("wordcount", {Input()});
  const auto path_of = [](const std::string& target) { return target.substr(0, target.find('?')); };
  const std::string api = cluster_->url() + "/api/v1";
  for (const char* page : {"/", "/jobs", "/jobs/j3", "/workers", "/workers/w1", "/pipelines/j1"}) {
    Open("about:blank");  // or a refresh of the last page might be counted
    OpenPage(page);
    EXPECT_TRUE(Becomes("document.getElementById('cluster').textContent.includes('slots')"));
    std::set<std::string> made, simulated;
    for (const std::string& url : browser_->Requests()) {
      if (url.starts_with(api)) made.insert(path_of(url.substr(api.size())));
    }
    for (const bench::PageRequest& request : bench::RequestsOfPage(page))
      simulated.insert(path_of(request.target));
    EXPECT_EQ(made, simulated) << page << ": update test/bench/page_requests.h";
  }
}

}  // namespace
}  // namespace mr::test
