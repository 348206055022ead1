#include "submit/request/streaming/stream_request.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "common/base/strings.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

Settings With(const std::vector<std::pair<std::string, std::string>>& options) {
  Settings settings;
  for (const auto& [name, value] : options) {
    std::vector<std::string> values = settings.All(name);
    values.push_back(value);
    settings.Replace(name, Setting{std::move(values), "--" + name});
  }
  return settings;
}
std::string ErrorOf(Settings settings) {
  const Result<StreamPlan> plan = ToRunSettings(settings);
  return plan ? "" : plan.error().text;
}
bool HasParam(const Settings& settings, const std::string& param) {
  return std::ranges::count(settings.All("param"), param) == 1;
}

TEST(ToRunSettings, CommandsAreParameters) {
  Settings settings = With({{"map", "cut -f1"}, {"reduce", "uniq -c"}, {"key-fields", "2"}});
  const Result<StreamPlan> plan = ToRunSettings(settings);
  ASSERT_TRUE(plan) << plan.error().text;
  EXPECT_EQ(plan->plugin, "stream:stream");
  EXPECT_EQ(plan->programs, (std::vector<std::string>{"cut", "uniq"}));
  EXPECT_EQ(settings.All("param"),
            (std::vector<std::string>{"map=cut -f1", "reduce=uniq -c", "key_fields=2"}));
  EXPECT_EQ(settings.Get("workdir"), "private");
  EXPECT_FALSE(settings.Has("map"));
}

TEST(ToRunSettings, ReduceNoneMeansNoReduceTasks) {
  Settings settings = With({{"map", "cat"}, {"reduce", "none"}});
  ASSERT_TRUE(ToRunSettings(settings));
  EXPECT_EQ(settings.Get("reducers"), "0");
  EXPECT_EQ(settings.All("param"), std::vector<std::string>{"map=cat"});
}

TEST(ToRunSettings, CombinersGetLessWithLittleMemory) {
  Settings settings =
      With({{"map", "cat"}, {"combine", "cat"}, {"reduce", "cat"}, {"task-memory", "16Mi"}});
  ASSERT_TRUE(ToRunSettings(settings));
  EXPECT_TRUE(HasParam(settings, "gather=4194304"));
}

TEST(ToRunSettings, OrderNeedsTheOtherJob) {
  Settings settings = With({{"map", "cat"}, {"reduce", "cat"}, {"sort-fields", "-k2nr"}});
  EXPECT_EQ(ToRunSettings(settings)->plugin, "stream:stream_by_fields");
  EXPECT_TRUE(HasParam(settings, "sort_fields=2,0nr"));
}

TEST(ToRunSettings, DefinitionsActAndAreVariables) {
  Settings settings = With({{"map", "cat"},
                            {"reduce", "cat"},
                            {"reducers", "5"},
                            {"define", "mapreduce.job.reduces=3"},
                            {"define", "my.own-key=a=b"},
                            {"define", "mapreduce.job.name=n"}});
  const Result<StreamPlan> plan = ToRunSettings(settings);
  ASSERT_TRUE(plan) << plan.error().text;
  EXPECT_EQ(settings.Get("reducers"), "5") << "our own option is stronger";
  EXPECT_EQ(settings.Get("name"), "n");
  EXPECT_EQ(std::ranges::count(settings.All("env"), "my_own_key=a=b"), 1);
  ASSERT_EQ(plan->notes.size(), 1u);
  EXPECT_TRUE(plan->notes[0].starts_with("-D my.own-key: only a variable"));
}

TEST(ToRunSettings, HadoopsOutput) {
  Settings settings = With({{"map", "cat"}, {"reduce", "cat"}, {"trailing-tab", "true"}});
  ASSERT_TRUE(ToRunSettings(settings));
  EXPECT_TRUE(HasParam(settings, "hadoop_output=true"));
  settings = With(
      {{"map", "cat"}, {"reduce", "cat"}, {"trailing-tab", "true"}, {"no-trailing-tab", "true"}});
  ASSERT_TRUE(ToRunSettings(settings));
  EXPECT_FALSE(HasParam(settings, "hadoop_output=true"));
}

TEST(ToRunSettings, ShippedProgramsAreFoundByNameAndPath) {
  TemporaryTree tree;
  const std::string path = tree.Write("tool.py", "");
  const auto map_of = [&](const std::string& command, const std::string& ship) {
    Settings settings = With({{"map", command}, {"reduce", "none"}, {"ship", ship}});
    EXPECT_TRUE(ToRunSettings(settings));
    return settings.All("param").at(0);
  };
  EXPECT_EQ(map_of("tool.py -x", path), "map=./tool.py -x");
  EXPECT_EQ(map_of(path + " -x", path), "map=./tool.py -x");
  EXPECT_EQ(map_of("other", path + "#other"), "map=./other");
  EXPECT_EQ(map_of("python3 tool.py", path), "map=python3 tool.py");
}

TEST(ToRunSettings, Errors) {
  EXPECT_TRUE(ErrorOf(With({{"reduce", "cat"}})).starts_with("--map COMMAND is missing"));
  EXPECT_TRUE(ErrorOf(With({{"map", "cat"}})).starts_with("--reduce COMMAND is missing"));
  EXPECT_TRUE(ErrorOf(With({{"map", "cat"}, {"reducers", "0"}, {"combine", "cat"}}))
                  .starts_with("--combine needs reduce tasks"));
  EXPECT_TRUE(ErrorOf(With({{"map", "cat"}, {"reduce", "cat"}, {"separator", "::"}}))
                  .starts_with("--separator: '::' is no separator"));
  EXPECT_TRUE(ErrorOf(With({{"map", "cat"}, {"reduce", "cat"}, {"param", "a=b"}}))
                  .starts_with("-P has no meaning here"));
  EXPECT_TRUE(ErrorOf(With({{"map", "cat"}, {"reduce", "cat"}, {"skip-bad-records", "1"}}))
                  .starts_with("--skip-bad-records"));
}

}  // namespace
}  // namespace mr::submit
