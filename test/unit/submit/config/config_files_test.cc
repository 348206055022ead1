#include "submit/config/config_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "submit/errors/exit_codes.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

Variables NoVariables() {
  return [](const std::string&) { return std::nullopt; };
}

struct Home {
  TemporaryTree tree;
  ConfigPlaces places{tree.Path("work/deep"), tree.Path("home"), tree.Path("etc/mr.toml")};
  Home() { tree.Write("work/deep/file", ""); }
};

TEST(AddWeakerLayers, Precedence_FlagVariableProjectUserSystem) {
  Home home;
  home.tree.Write("etc/mr.toml",
                  "coordinator = \"system\"\nprogress = \"system\"\ncolor = "
                  "\"system\"\nconnect-timeout = \"1s\"\nprogress-interval = \"system\"\n");
  home.tree.Write(
      "home/.config/mr/config.toml",
      "coordinator = \"user\"\nprogress = \"user\"\ncolor = \"user\"\nconnect-timeout = \"2s\"\n");
  const std::string project = home.tree.Write(
      "work/mr.toml", "coordinator = \"project\"\nprogress = \"project\"\ncolor = \"project\"\n");
  Settings settings;
  settings.AddWeaker("coordinator", Setting{{"flag"}, "--coordinator"});
  const Variables variables = [](const std::string& name) {
    return name == "MR_PROGRESS" || name == "MR_COORDINATOR"
               ? std::optional<std::string>("variable")
               : std::nullopt;
  };

  const Status added = AddWeakerLayers(PosixEnv(), home.places, variables, true, settings);

  ASSERT_TRUE(added.has_value()) << added.error().text;
  EXPECT_EQ(settings.Get("coordinator"), "flag");
  EXPECT_EQ(settings.Get("progress"), "variable");
  EXPECT_EQ(settings.Get("color"), "project");
  EXPECT_EQ(settings.Get("connect-timeout"), "2s");
  EXPECT_EQ(settings.Get("progress-interval"), "system");
  EXPECT_EQ(settings.values().at("progress").origin, "MR_PROGRESS");
  EXPECT_EQ(settings.values().at("color").origin, project + ":3");
}

TEST(AddWeakerLayers, KeysOfTables_HaveVariables) {
  Home home;
  home.tree.Write("work/mr.toml",
                  "[s3]\nregion = \"file\"\nprofile = \"file\"\n[s3.logs]\nregion = \"logs\"\n");
  Settings settings;
  const Variables variables = [](const std::string& name) {
    return name == "MR_S3_REGION" || name == "AWS_REGION" || name == "AWS_ENDPOINT_URL"
               ? std::optional(name)
               : std::nullopt;
  };
  ASSERT_TRUE(AddWeakerLayers(PosixEnv(), home.places, variables, false, settings).has_value());
  EXPECT_EQ(settings.Get("s3.region"), "MR_S3_REGION");
  EXPECT_EQ(settings.Get("s3.profile"), "file");
  EXPECT_EQ(settings.Get("s3.logs.region"), "logs");
  EXPECT_EQ(settings.Get("s3.endpoint"), "AWS_ENDPOINT_URL");
}

TEST(AddWeakerLayers, Defaults_OnlyForRun) {
  Home home;
  home.tree.Write("work/mr.toml", "[defaults]\nreducers = 7\nparam = [\"a=1\", \"b=2\"]\n");
  Settings run, other;

  ASSERT_TRUE(AddWeakerLayers(PosixEnv(), home.places, NoVariables(), true, run).has_value());
  ASSERT_TRUE(AddWeakerLayers(PosixEnv(), home.places, NoVariables(), false, other).has_value());

  EXPECT_EQ(run.Get("reducers"), "7");
  EXPECT_THAT(run.All("param"), ElementsAre("a=1", "b=2"));
  EXPECT_FALSE(other.Has("reducers"));
}

TEST(AddWeakerLayers, Cluster_TableIsStrongerThanTopLevel) {
  Home home;
  home.tree.Write("work/mr.toml",
                  "coordinator = \"tcp://a:1\"\n[cluster.prod]\ncoordinator = "
                  "\"tcp://prod:1\"\nkey-file = \"~/k\"\n");
  Settings settings, wrong;
  settings.AddWeaker("cluster", Setting{{"prod"}, "--cluster"});
  wrong.AddWeaker("cluster", Setting{{"prot"}, "--cluster"});

  ASSERT_TRUE(AddWeakerLayers(PosixEnv(), home.places, NoVariables(), true, settings).has_value());
  const Status refused = AddWeakerLayers(PosixEnv(), home.places, NoVariables(), true, wrong);

  EXPECT_EQ(settings.Get("coordinator"), "tcp://prod:1");
  EXPECT_EQ(settings.Get("key-file"), home.tree.Path("home/k"));
  ASSERT_FALSE(refused.has_value());
  EXPECT_THAT(refused.error().text, HasSubstr("Did you mean prod?"));
}

TEST(AddWeakerLayers, ClusterOnTheCommandLine_IsStrongerThanAVariable) {
  Home home;
  home.tree.Write("work/mr.toml", "[cluster.lab]\ncoordinator = \"tcp://lab:1\"\n");
  const Variables variables = [](const std::string& name) -> std::optional<std::string> {
    if (name == "MR_COORDINATOR") return "tcp://other:1";
    return std::nullopt;
  };
  Settings named, other;
  named.AddWeaker("cluster", Setting{{"lab"}, "--cluster"});
  ASSERT_TRUE(AddWeakerLayers(PosixEnv(), home.places, variables, true, named).has_value());
  ASSERT_TRUE(AddWeakerLayers(PosixEnv(), home.places, variables, true, other).has_value());
  EXPECT_EQ(named.Get("coordinator"), "tcp://lab:1");
  EXPECT_EQ(other.Get("coordinator"), "tcp://other:1");
}

// `mrsubmit config unset cluster.lab.coordinator` leaves such a table.
TEST(AddWeakerLayers, ClusterWithoutCoordinator_IsNotTheDefaultCluster) {
  Home home;
  home.tree.Write("work/mr.toml", "coordinator = \"tcp://a:1\"\n[cluster.lab]\n");
  Settings settings;
  settings.AddWeaker("cluster", Setting{{"lab"}, "--cluster"});
  const Status refused = AddWeakerLayers(PosixEnv(), home.places, NoVariables(), true, settings);
  ASSERT_FALSE(refused.has_value());
  EXPECT_THAT(refused.error().text, HasSubstr("config set cluster.lab.coordinator"));
}

TEST(ParseConfig, UnknownKey_SaysWhereAndTheNearest) {
  const auto wrong = ParseConfig("[defaults]\nreducer = 3\n", "mr.toml");
  const auto table = ParseConfig("[default]\nreducers = 3\n", "mr.toml");
  const auto broken = ParseConfig("a = \n", "mr.toml");

  ASSERT_FALSE(wrong.has_value());
  EXPECT_EQ(wrong.error().text,
            "mr.toml:2: unknown key 'reducer' in [defaults]. Did you mean reducers?");
  ASSERT_FALSE(table.has_value());
  EXPECT_THAT(table.error().text, HasSubstr("Did you mean defaults?"));
  ASSERT_FALSE(broken.has_value());
  EXPECT_THAT(broken.error().text, HasSubstr("mr.toml:1"));
}

TEST(ParseConfig, Local_KeepsItsTablesNameInFrontOfItsKeys) {
  const Result<ConfigLayer> layer = ParseConfig("[local]\nhistory = 5\n", "mr.toml");
  ASSERT_TRUE(layer.has_value()) << layer.error().text;
  EXPECT_EQ(layer->top.at("local.history").values.front(), "5");
  EXPECT_FALSE(ParseConfig("[local]\nhistry = 5\n", "mr.toml").has_value());
}

TEST(ParseConfig, DaemonTables_AreLeftAlone) {
  EXPECT_TRUE(
      ParseConfig("[coordinator]\nstate-dir = \"/x\"\n[log]\nlevel = \"info\"\n", "f").has_value());
}

TEST(ConfigFiles, Chosen_ReplacesAllAndMustExist) {
  Home home;
  const std::string mine = home.tree.Write("mine.toml", "");
  home.tree.Write("work/mr.toml", "");
  Settings chosen, missing, none;
  chosen.AddWeaker("config", Setting{{mine}, ""});
  missing.AddWeaker("config", Setting{{home.tree.Path("no.toml")}, ""});
  none.AddWeaker("no-config", Setting{{"true"}, ""});

  EXPECT_THAT(*ConfigFiles(PosixEnv(), home.places, chosen, NoVariables()), ElementsAre(mine));
  EXPECT_FALSE(ConfigFiles(PosixEnv(), home.places, missing, NoVariables()).has_value());
  EXPECT_TRUE(ConfigFiles(PosixEnv(), home.places, none, NoVariables())->empty());
  EXPECT_THAT(*ConfigFiles(PosixEnv(), home.places, {}, NoVariables()),
              ElementsAre(home.tree.Path("work/mr.toml")));
}

TEST(ParseJobFile, Params_TableBecomesOptions) {
  const auto job = ParseJobFile(
      "plugin = \"a.so\"\ninputs = [\"x\", \"y\"]\nreducers = 2\n[params]\nn = 3\nname = \"q\"\n",
      "job.toml");
  ASSERT_TRUE(job.has_value()) << job.error().text;
  EXPECT_THAT(job->at("param").values, ElementsAre("n=3", "name=q"));
  EXPECT_THAT(job->at("inputs").values, ElementsAre("x", "y"));
  EXPECT_THAT(*ParseParamFile("a = 1.5\nb = true\n", "p.toml"), ElementsAre("a=1.5", "b=true"));
}

Setting ParamSetting(std::vector<std::string> values, std::string origin = "file") {
  return {std::move(values), std::move(origin)};
}

TEST(ReadParamFiles, AFileIsAsStrongAsTheLayerThatNamesIt) {
  const TemporaryTree tree;
  const std::string path = tree.Write("p.toml", "u = 6\ns = 7\n");
  Settings settings;
  settings.AddWeaker("param-file", ParamSetting({path}, "--param-file"));
  settings.AddWeaker("param", ParamSetting({"s=8"}, "--param"));
  ASSERT_TRUE(ReadParamFiles(PosixEnv(), settings.layer()).has_value());
  settings.AddLayer({{"param", ParamSetting({"u=1", "s=1", "d=1"})}});

  EXPECT_THAT(settings.All("param"), ElementsAre("d=1", "s=7", "u=6", "s=8"))
      << "the last one counts";
  settings.Replace("param-file", ParamSetting({tree.Path("missing")}));
  const Status missing = ReadParamFiles(PosixEnv(), settings.layer());
  EXPECT_EQ(missing.error().code, kUsage);
  EXPECT_THAT(missing.error().text, HasSubstr("--param-file: "));
}

}  // namespace
}  // namespace mr::submit
