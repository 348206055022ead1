#include "test/browser/cluster_fixture.h"

#include <utility>

#include "common/base/strings.h"
#include "test/support/paths.h"

namespace mr::test {

void ClusterTest::SetUp() {
  BrowserTest::SetUp();
  if (IsSkipped() || HasFatalFailure()) return;
  auto started = LiveCluster::Start(CoordinatorOptions(), Members());
  ASSERT_TRUE(started.has_value()) << started.error().text;
  cluster_ = std::move(*started);
  EXPECT_OK(cluster_->Write("in.txt", "to be or not to be\n"));
}

Json ClusterTest::Run(const std::string& plugin, const std::vector<std::string>& arguments,
                      int exit_code) {
  std::vector<std::string> command = {"run", StrCat(MR_PLUGIN_DIR "/", plugin, ".so"),
                                      "-o",  cluster_->Path(StrCat("out-", ++runs_)),
                                      "-r",  "2"};
  command.insert(command.end(), arguments.begin(), arguments.end());
  const Result<Json> line = cluster_->Submit(command, exit_code);
  EXPECT_OK(line);
  return line.value_or(Json::object());
}

Json ClusterTest::RunGated(int maps, std::vector<std::string> arguments) {
  arguments.insert(arguments.end(), {"--detach", "--job-dir", cluster_->directory()});
  for (int i = 0; i < maps; ++i) {
    // Writing a file again would change the input of an earlier job.
    const std::string name = StrCat("part-", runs_, "-", i, ".txt");
    EXPECT_OK(cluster_->Write(name, "to be or not to be\n"));
    arguments.push_back(cluster_->Path(name));
  }
  return Run("gated", arguments);
}

void ClusterTest::OpenGate(const std::string& name) {
  EXPECT_OK(cluster_->Write("open-" + name, ""));
}

Json ClusterTest::Eval(const std::string& expression) {
  const Result<Json> value = browser_->Eval(expression);
  EXPECT_OK(value);
  return value.value_or(Json());
}

bool ClusterTest::Becomes(const std::string& expression) {
  return Eval(StrCat("new Promise(done => { const end = Date.now() + 10000; const look = () => ",
                     "!document.querySelector('[aria-busy=true]') && (", expression,
                     ") ? done(true) : Date.now() > end ? done(false) : "
                     "setTimeout(look, 20); look(); })")) == true;
}

Json ClusterTest::Answer(const std::string& path) {
  return Eval(StrCat("fetch('/api/v1", path, "', {cache: 'no-store'}).then(a => a.json())"));
}

void ClusterTest::ExpectShownAsText(const std::string& markup) {
  EXPECT_TRUE(Becomes(
      StrCat("document.querySelector('main').textContent.includes(", DumpJson(markup), ")")))
      << markup;
  EXPECT_EQ(Eval("document.querySelectorAll('img, main script, [onerror]').length"), 0);
  EXPECT_EQ(browser_->Console(), std::vector<std::string>());
}

void ClusterTest::ExpectFitsAndIsAccessible() {
  for (const bool dark : {true, false}) {
    EXPECT_OK(browser_->Emulate({.dark = dark}));
    for (const int width : {390, 1280}) {
      SCOPED_TRACE(StrCat(width, " pixels", dark ? ", dark" : ""));
      EXPECT_OK(browser_->Resize(width, 844));
      // Charts adapt to the width a moment later.
      EXPECT_TRUE(Becomes(StrCat("document.documentElement.scrollWidth <= ", width)));
      const auto problems = browser_->AccessibilityProblems();
      EXPECT_OK(problems);
      EXPECT_EQ(problems.value_or(std::vector<std::string>()), std::vector<std::string>());
    }
  }
  EXPECT_EQ(browser_->Console(), std::vector<std::string>());
}

void ClusterTest::ExpectKeyboardReachesAll() {
  const std::string controls =
      "[...document.querySelectorAll('a[href], button, input, select, summary, [tabindex=\"0\"]')]"
      ".filter(e => e.checkVisibility() && !e.disabled && !reached.has(e))";
  const int count = Eval("window.reached = new Set(), " + controls + ".length").get<int>();
  EXPECT_GT(count, 5);
  for (int i = 0; i < count + 2; ++i) {
    EXPECT_OK(browser_->Key("Tab"));
    Eval("reached.add(document.activeElement).size");
  }
  EXPECT_EQ(Eval(controls + ".map(e => e.outerHTML.slice(0, 200))"), Json::array());
}

}  // namespace mr::test
