// The fixture for tests of pages: a real browser in front of a real cluster, and the checks that
// every page has to pass.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "test/browser/browser_fixture.h"
#include "test/browser/live_cluster.h"

namespace mr::test {

class ClusterTest : public BrowserTest {
 protected:
  void SetUp() override;
  // More options for mrcoordinator.
  virtual std::vector<std::string> CoordinatorOptions() const { return {}; }
  // See LiveCluster::Start().
  virtual int Members() const { return 0; }

  // Runs `mrsubmit run` with a plugin of this tree. Returns the last line of its output.
  Json Run(const std::string& plugin, const std::vector<std::string>& arguments, int exit_code = 0);
  // A file with one line of text.
  std::string Input() const { return cluster_->Path("in.txt"); }
  // Starts a job whose tasks wait for their gates. It has `maps` input files, which become as many
  // tasks with --task-per-split.
  Json RunGated(int maps, std::vector<std::string> arguments = {});
  void OpenGate(const std::string& name);

  void OpenPage(const std::string& path) { Open(cluster_->url() + path); }
  Json Eval(const std::string& expression);
  // Waits until the page has loaded and a JavaScript expression is true.
  bool Becomes(const std::string& expression);
  // The response of the API as the page gets it. `path` is relative to /api/v1.
  Json Answer(const std::string& path);

  // The open page shows `markup`, which begins with "<img", as text.
  void ExpectShownAsText(const std::string& markup);
  // The open page fits a phone and a desktop, and is accessible, both light and dark.
  void ExpectFitsAndIsAccessible();
  // The Tab key reaches every control of the open page.
  void ExpectKeyboardReachesAll();

  std::unique_ptr<LiveCluster> cluster_;

 private:
  int runs_ = 0;
};

}  // namespace mr::test
