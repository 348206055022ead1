// Tests what `mrsubmit report` writes, in a real browser and without any server.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "common/io/env.h"
#include "submit/local/child_process.h"
#include "test/browser/browser_fixture.h"
#include "test/support/paths.h"

namespace mr::test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ReportTest : public BrowserTest {
 protected:
  void SetUp() override {
    BrowserTest::SetUp();
    directory_ = CreateTemporaryDirectory("/tmp/mr-report-test-").value();
  }
  void TearDown() override { EXPECT_OK(PosixEnv().RemoveTree(directory_)); }

  std::string Path(const std::string& name) const { return directory_ + "/" + name; }

  // Runs mrsubmit without the user's own settings and history.
  void Submit(std::vector<std::string> arguments, int exit_code = 0) {
    const std::vector<std::string> begin = {"/usr/bin/env",       "-i",
                                            "PATH=/usr/bin:/bin", "LC_ALL=C.UTF-8",
                                            "HOME=" + directory_, MR_BIN_DIR "/mrsubmit"};
    arguments.insert(arguments.begin(), begin.begin(), begin.end());
    const auto run = submit::RunCaptured(arguments, std::chrono::seconds(30));
    ASSERT_TRUE(run.has_value()) << run.error().text;
    EXPECT_EQ(run->exit_code, exit_code) << run->err;
  }

  // Runs a job here, and opens the report of it. Its 20,000 lines are three times out of four the
  // same, so it has a hot key.
  void OpenReport(const std::vector<std::string>& options, int exit_code) {
    std::string lines;
    for (int i = 0; i < 20'000; ++i) lines += i % 4 == 3 ? StrCat(i % 200, "\n") : "</script>\n";
    EXPECT_OK(ReplaceFile(PosixEnv(), Path("in.txt"), lines));
    std::vector<std::string> run = {"run",          "--local=2", MR_PLUGIN_DIR "/echoing.so",
                                    Path("in.txt"), "-o",        Path("out"),
                                    "-r",           "2"};
    run.insert(run.end(), options.begin(), options.end());
    Submit(run, exit_code);
    Submit({"report", "last", "-o", Path("report.html")});
    Open("file://" + Path("report.html"));
  }

  void ExpectPanels(std::initializer_list<const char*> ids) {
    for (const char* id : ids) EXPECT_OK(browser_->WaitFor(id, "e.textContent.trim() !== ''"));
  }
  // Nothing has gone wrong, and nothing but the file was needed.
  void ExpectQuiet() {
    EXPECT_THAT(browser_->Console(), IsEmpty());
    EXPECT_THAT(browser_->Requests(), ElementsAre("file://" + Path("report.html")));
  }

  std::string directory_;
};

TEST_F(ReportTest, SuccessfulJob_HasAllPanelsAndItsTasks) {
  OpenReport({}, 0);
  ExpectPanels({"job-title", "job-state", "findings", "finding", "bar-map", "bar-shuffle",
                "bar-reduce", "flow", "timeline", "histogram-map", "histogram-reduce", "partitions",
                "counters"});
  EXPECT_OK(browser_->WaitFor("finding", "e.textContent.includes('</script>')"));
  const auto problems = browser_->AccessibilityProblems();
  EXPECT_THAT(problems.value_or(std::vector<std::string>{"not checked"}), IsEmpty());
  EXPECT_OK(browser_->Screenshot(MR_BIN_DIR "/../pictures/report.png"));

  // The file has the chart library and the meanings of the counters in it.
  EXPECT_OK(browser_->WaitFor("counters", "e.textContent.includes('Records passed to map().')"));
  EXPECT_OK(browser_->Eval("document.querySelector('[data-testid=timeline] button.in').click()"));
  EXPECT_OK(browser_->WaitFor("chart-timeline",
                              "Chart.getChart(e.querySelector('.plot canvas')).scales.x.min > 0"));

  EXPECT_OK(browser_->Eval("document.querySelector('nav.tabs a[href$=tasks]').click()"));
  EXPECT_OK(browser_->WaitFor("tasks-table", "e.querySelectorAll('tbody tr').length >= 3"));
  EXPECT_OK(browser_->Eval("document.querySelector('tbody a').click()"));
  EXPECT_OK(browser_->WaitFor("counters"));
  ExpectQuiet();
}

TEST_F(ReportTest, FailedJob_ShowsTheFailure) {
  OpenReport({"-P", "fail=true", "--max-attempts", "2"}, 1);
  ExpectPanels({"failure", "replay", "failures", "timeline"});
  EXPECT_OK(browser_->WaitFor("failure", "e.textContent.includes('</script>')"));
  EXPECT_OK(browser_->Screenshot(MR_BIN_DIR "/../pictures/report-failed.png"));
  ExpectQuiet();
}

}  // namespace
}  // namespace mr::test
