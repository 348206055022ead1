#include "common/daemon/daemon_options.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>

#include "common/daemon/config_table.h"
#include "test/support/log_lines.h"

namespace mr {
namespace {

const DaemonInfo kInfo{.name = "mrtest",
                       .table = "coordinator",
                       .summary = "a daemon",
                       .examples = {"mrtest --auth curve"},
                       .footer = "",
                       .libzmq = "4.3.4"};

struct Daemon {
  uint64_t memory = 0;
  int64_t lease_ms = 0;
  std::vector<std::string> listen;
  std::map<std::string, std::string> labels;
  LogOptions log;
  std::string auth;
  std::string key_file;
  bool insecure = false;
  DaemonCommandLine::Check check;

  std::vector<DaemonOption> Rows() {
    using enum OptionKind;
    std::vector<DaemonOption> rows = {
        {{"memory", 0, kValue, "SIZE", "memory", "512Mi", "", {Unit::kBytes}}, &memory},
        {{"worker-timeout", 0, kValue, "D", "lease", "10s", "", {Unit::kMilliseconds}},
         &lease_ms,
         "MR_TEST_WORKER_TIMEOUT",
         /*live=*/true},
        {{"listen", 0, kList, "ENDPOINT", "endpoints"}, &listen},
        {{"labels", 0, kPairs, "NAME=VALUE", "labels"}, &labels},
        {{"auth", 0, kValue, "HOW", "auth", "none"}, &auth},
        {{"key-file", 0, kValue, "FILE", "keys"}, &key_file},
        {{"insecure", 0, kFlag, "", "no checks"}, &insecure, "MR_TEST_INSECURE"},
    };
    for (const DaemonOption& row : LogOptionRows(log)) rows.push_back(row);
    return rows;
  }
  std::optional<int> Parse(std::vector<const char*> arguments) {
    arguments.insert(arguments.begin(), "mrtest");
    DaemonCommandLine line(kInfo, static_cast<int>(arguments.size()), arguments.data());
    return line.Parse(Rows(), check);
  }
  // The text on stderr when it refuses the arguments.
  std::string Refusal(std::vector<const char*> arguments) {
    testing::internal::CaptureStderr();
    EXPECT_EQ(Parse(std::move(arguments)), 2);
    return testing::internal::GetCapturedStderr();
  }
};

class Config : public testing::Test {
 protected:
  std::string Write(const std::string& content) {
    std::ofstream(path_) << content;
    return path_;
  }
  void TearDown() override { std::remove(path_.c_str()); }
  std::string path_ = testing::TempDir() + "/options_" + std::to_string(::getpid()) + ".toml";
};

TEST_F(Config, Precedence_FlagThenEnvironmentThenFileThenDefault) {
  const std::string path = Write(
      "[coordinator]\nmemory = \"1GiB\"\nworker-timeout = \"7s\"\nlisten = [\"a\", \"b\"]\n"
      "[log]\nlevel = \"warning\"\n");
  ::setenv("MR_TEST_WORKER_TIMEOUT", "3s", 1);
  Daemon daemon;
  ASSERT_EQ(daemon.Parse({"--memory", "2GiB", "--config", path.c_str()}), std::nullopt);
  ::unsetenv("MR_TEST_WORKER_TIMEOUT");
  EXPECT_EQ(daemon.memory, 2u << 30);
  EXPECT_EQ(daemon.lease_ms, 3000);
  EXPECT_EQ(daemon.listen, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(daemon.log.level, "warning");

  Daemon untouched;
  ASSERT_EQ(untouched.Parse({"--config", Write("").c_str()}), std::nullopt);
  EXPECT_EQ(untouched.memory, 512u << 20);
}

TEST_F(Config, UnknownKey_IsAnErrorWithLineAndNearestName) {
  const std::string path = Write("[coordinator]\nmemroy = \"1GiB\"\n");
  testing::internal::CaptureStderr();
  Daemon daemon;
  EXPECT_EQ(daemon.Parse({"--config", path.c_str()}), 2);
  const std::string text = testing::internal::GetCapturedStderr();
  EXPECT_NE(text.find(path + ":2: unknown key 'memroy'. Did you mean memory?"), std::string::npos)
      << text;
}

TEST_F(Config, UnknownTable_IsAnError) {
  testing::internal::CaptureStderr();
  Daemon daemon;
  EXPECT_EQ(daemon.Parse({"--config", Write("[cordinator]\n").c_str()}), 2);
  EXPECT_NE(testing::internal::GetCapturedStderr().find("Did you mean coordinator?"),
            std::string::npos);
}

TEST_F(Config, AuthTable_SetsTheOptionsOfItsName) {
  const std::string path = Write("[auth]\nauth = \"curve\"\nkey-file = \"/etc/mr/key\"\n");
  Daemon daemon;
  ASSERT_EQ(daemon.Parse({"--config", path.c_str()}), std::nullopt);
  EXPECT_EQ(daemon.auth, "curve");
  EXPECT_EQ(daemon.key_file, "/etc/mr/key");
  Daemon flag;
  ASSERT_EQ(flag.Parse({"--config", path.c_str(), "--auth", "none"}), std::nullopt);
  EXPECT_EQ(flag.auth, "none");
}

TEST_F(Config, UnknownKeyOfASharedTable_IsAnErrorToo) {
  const std::string auth = Write("[auth]\nkeyfile = \"x\"\n");
  EXPECT_EQ(Daemon()
                .Refusal({"--config", auth.c_str()})
                .find("mrtest: " + auth +
                      ":2: unknown key 'keyfile' in [auth]. Did you mean key-file?\n"),
            0u);
  const std::string log = Write("[log]\nlevle = \"info\"\n");
  EXPECT_NE(Daemon()
                .Refusal({"--config", log.c_str()})
                .find("unknown key 'levle' in [log]. Did you mean level?"),
            std::string::npos);
}

TEST_F(Config, SubtablesAndKeysThatAreNoSettings_AreErrors) {
  const std::string below = Write("[coordinator.memory]\nsize = \"1GiB\"\n");
  EXPECT_NE(Daemon()
                .Refusal({"--config", below.c_str()})
                .find(":1: 'memory' in [coordinator] must be text"),
            std::string::npos);
  const std::string nested = Write("[coordinator]\nlisten = [[\"a\"]]\n");
  EXPECT_NE(Daemon()
                .Refusal({"--config", nested.c_str()})
                .find(":2: 'listen' in [coordinator] must be text"),
            std::string::npos);
  const std::string action = Write("[coordinator]\nprint-config = true\n");
  EXPECT_NE(Daemon().Refusal({"--config", action.c_str()}).find("unknown key 'print-config'"),
            std::string::npos);
}

TEST_F(Config, CheckConfig_AlsoAsksWhetherTheOptionsFitTogether) {
  Daemon daemon;
  daemon.check = [&] {
    return daemon.auth == "curve" && daemon.key_file.empty()
               ? Status(Fail(ErrorCode::kInvalidArgument, "no key"))
               : Status();
  };
  const std::string path = Write("[auth]\nauth = \"curve\"\n");
  EXPECT_NE(daemon.Refusal({"--config", path.c_str(), "--check-config"}).find("mrtest: no key"),
            std::string::npos);
  Daemon good;
  EXPECT_EQ(good.Parse({"--config", path.c_str(), "--check-config"}), 0);
}

TEST(Options, WrongPath_NamesTheOption) {
  const Error error{ErrorCode::kIo, "cannot create /data/tmp"};
  EXPECT_EQ(OfOption("--scratch", Status(Fail(error))).error().text,
            "--scratch: cannot create /data/tmp");
  EXPECT_NE(Daemon().Refusal({"--config", "/missing"}).find("mrtest: --config: "),
            std::string::npos);
}

TEST(Options, UnknownFlag_NamesTheNearest) {
  testing::internal::CaptureStderr();
  Daemon daemon;
  EXPECT_EQ(daemon.Parse({"--worker-timout", "3s"}), 2);
  const std::string text = testing::internal::GetCapturedStderr();
  EXPECT_NE(text.find("Did you mean --worker-timeout?"), std::string::npos) << text;
  EXPECT_NE(text.find("try 'mrtest --help'"), std::string::npos) << text;
}

TEST(Options, BadValue_ShowsTheRightForm) {
  testing::internal::CaptureStderr();
  Daemon daemon;
  EXPECT_EQ(daemon.Parse({"--memory", "lots"}), 2);
  EXPECT_NE(testing::internal::GetCapturedStderr().find("64MiB"), std::string::npos);
}

TEST(Options, Pairs_NeedNameAndValue) {
  Daemon daemon;
  ASSERT_EQ(daemon.Parse({"--labels", "disk=ssd", "--labels", "zone=a=b,rack=7"}), std::nullopt);
  EXPECT_EQ(daemon.labels,
            (std::map<std::string, std::string>{{"disk", "ssd"}, {"zone", "a=b"}, {"rack", "7"}}));
  testing::internal::CaptureStderr();
  Daemon bad;
  EXPECT_EQ(bad.Parse({"--labels", "nothing"}), 2);
  EXPECT_NE(testing::internal::GetCapturedStderr().find("NAME=VALUE"), std::string::npos);
}

TEST_F(Config, Pairs_AreOverriddenNameByName) {
  const std::string path = Write("[coordinator]\nlabels = \"a=1,b=2\"\n");
  Daemon daemon;
  ASSERT_EQ(daemon.Parse({"--labels", "b=3,c=4", "--config", path.c_str()}), std::nullopt);
  EXPECT_EQ(daemon.labels,
            (std::map<std::string, std::string>{{"a", "1"}, {"b", "3"}, {"c", "4"}}));
}

TEST_F(Config, Flags_TakeOnlyBooleans) {
  const std::string path = Write("[coordinator]\ninsecure = true\n");
  for (const auto& [text, expected] :
       {std::pair("False", false), {"0", false}, {"on", true}, {"", true}}) {
    ::setenv("MR_TEST_INSECURE", text, 1);  // an empty variable counts as not set
    Daemon daemon;
    EXPECT_EQ(daemon.Parse({"--config", path.c_str()}), std::nullopt);
    EXPECT_EQ(daemon.insecure, expected) << text;
  }
  ::unsetenv("MR_TEST_INSECURE");
  EXPECT_NE(Daemon().Refusal({"--insecure=maybe"}).find("--insecure: 'maybe'"), std::string::npos);
}

TEST_F(Config, SingleValue_IsGivenExactlyOnce) {
  EXPECT_NE(Daemon().Refusal({"--auth", "a", "--auth", "b"}).find("one value"), std::string::npos);
  EXPECT_NE(Daemon().Refusal({"--auth"}).find("needs a value"), std::string::npos);
  EXPECT_NE(Daemon().Refusal({"extra"}).find("unexpected argument 'extra'"), std::string::npos);
  for (const char* wrong : {"[coordinator]\nauth = [\"a\", \"b\"]\n", "[coordinator]\nauth = []\n"})
    EXPECT_NE(Daemon().Refusal({"--config", Write(wrong).c_str()}).find(":2: --auth: "),
              std::string::npos);
}

TEST(ParseTool, SetsTheTargetsOrNamesTheMistake) {
  std::string command, from, peers, node, plugin;
  const auto row = [](std::string_view name, std::string& target) {
    return DaemonOption{{name, 0, OptionKind::kValue, "X", "help"}, &target};
  };
  const Tool restore{
      "restore", "restores",        {row("from", from), row("peers", peers), row("node", node)},
      {"from"},  {"peers", "node"}, &plugin,
      "PLUGIN"};
  // The first line on stderr.
  const auto run = [&](std::vector<const char*> words) {
    words.insert(words.begin(), "tool");
    testing::internal::CaptureStderr();
    const auto code = ParseTool({"tool", "a tool", {}}, {restore}, static_cast<int>(words.size()),
                                words.data(), command);
    const std::string text = testing::internal::GetCapturedStderr();
    EXPECT_EQ(code, text.empty() ? std::nullopt : std::optional(2));
    return text.substr(0, text.find('\n'));
  };
  EXPECT_EQ(run({"restore", "a.so", "--from", "f"}), "");
  EXPECT_EQ(command + " " + plugin + " " + from, "restore a.so f");
  EXPECT_EQ(run({"restor"}), "tool: unknown command 'restor'. Did you mean restore?");
  EXPECT_EQ(run({"restore", "a.so"}), "tool: --from is required");
  EXPECT_EQ(run({"restore", "--from", "f"}), "tool: PLUGIN is required");
  EXPECT_EQ(run({"restore", "a.so", "b.so", "--from", "f"}), "tool: unexpected argument 'b.so'");
  EXPECT_EQ(run({"restore", "a.so", "--from", "f", "--peers", "p"}),
            "tool: --peers requires --node");
}

TEST_F(Config, PrintConfig_SaysWhereEachValueComesFrom) {
  const std::string path = Write("[coordinator]\nmemory = \"1GiB\"\n");
  testing::internal::CaptureStdout();
  Daemon daemon;
  EXPECT_EQ(daemon.Parse({"--worker-timeout", "5s", "--config", path.c_str(), "--print-config"}),
            0);
  const std::string text = testing::internal::GetCapturedStdout();
  EXPECT_NE(text.find("memory = \"1GiB\"  # " + path + ":2"), std::string::npos) << text;
  EXPECT_NE(text.find("worker-timeout = \"5s\"  # flag"), std::string::npos) << text;
  EXPECT_NE(text.find("log-level = \"info\"  # default"), std::string::npos) << text;
}

// Returns the log lines of ReadAgain.
std::string ReadAgain(DaemonCommandLine& running, Daemon& daemon, bool expected) {
  const test::LogLines lines;
  EXPECT_EQ(running.ReadAgain(daemon.Rows(), daemon.check), expected);
  return lines.text();
}

TEST_F(Config, ReadAgain_LogsWhatDiffersAndWhenItHolds) {
  const std::string path = Write("[coordinator]\nmemory = \"1GiB\"\n");
  const char* const argv[] = {"mrtest", "--auth", "none", "--config", path.c_str()};
  Daemon started;
  DaemonCommandLine running(kInfo, 5, argv);
  ASSERT_EQ(running.Parse(started.Rows(), {}), std::nullopt);
  Daemon same;
  EXPECT_EQ(ReadAgain(running, same, true), "configuration: reloaded, no changes\n");

  // A flag still overrides the file.
  Write(
      "[coordinator]\nmemory = \"2GiB\"\nworker-timeout = \"7s\"\n[log]\nlevel = "
      "\"error\"\n[auth]\nauth = \"curve\"\n");
  Daemon changed;
  EXPECT_EQ(ReadAgain(running, changed, true),
            "configuration: memory \"1GiB\" -> \"2GiB\", takes effect at the next start\n"
            "configuration: worker-timeout \"10s\" -> \"7s\"\n"
            "configuration: log-level \"info\" -> \"error\"\n");
  EXPECT_EQ(changed.lease_ms, 7000);
  EXPECT_EQ(FLAGS_minloglevel, google::GLOG_ERROR);

  // A setting that cannot change yet still differs from the one in force.
  Daemon again;
  EXPECT_EQ(ReadAgain(running, again, true),
            "configuration: memory \"1GiB\" -> \"2GiB\", takes effect at the next start\n");
  Write("");
  Daemon back;
  EXPECT_EQ(ReadAgain(running, back, true),
            "configuration: memory \"1GiB\" -> \"512Mi\", takes effect at the next start\n"
            "configuration: worker-timeout \"7s\" -> \"10s\"\n"
            "configuration: log-level \"error\" -> \"info\"\n");
}

TEST_F(Config, ReadAgain_OfSomethingWrongChangesNothing) {
  const std::string path = Write("");
  const char* const argv[] = {"mrtest", "--config", path.c_str()};
  Daemon started;
  DaemonCommandLine running(kInfo, 3, argv);
  ASSERT_EQ(running.Parse(started.Rows(), {}), std::nullopt);
  const std::string refused = "cannot reload the configuration, keeping the old one: ";
  for (const std::string wrong :
       {"[coordinator]\nworker-timeout = \"soon\"\n", "[log]\nlevel = \"loud\"\n",
        "[log]\nlevle = \"error\"\n", "[log\n"}) {
    Write(wrong);
    Daemon daemon;
    const std::string text = ReadAgain(running, daemon, false);
    EXPECT_EQ(text.find(refused + path + ":"), 0u) << text;
    EXPECT_EQ(FLAGS_minloglevel, google::GLOG_INFO);
  }
  Write("[log]\nlevel = \"error\"\n");
  Daemon unfit;
  unfit.check = [] { return Status(Fail(ErrorCode::kInvalidArgument, "no key")); };
  EXPECT_EQ(ReadAgain(running, unfit, false), refused + "no key\n");
  EXPECT_EQ(FLAGS_minloglevel, google::GLOG_INFO);
}

TEST(Options, Help_ShowsEveryRow) {
  testing::internal::CaptureStdout();
  Daemon daemon;
  EXPECT_EQ(daemon.Parse({"--help"}), 0);
  const std::string text = testing::internal::GetCapturedStdout();
  EXPECT_EQ(text.find("mrtest: a daemon\n\nexamples:\n  mrtest --auth curve\n\n"
                      "usage: mrtest [options]\n\noptions:\n"),
            0u)
      << text;
  EXPECT_NE(
      text.find("      --worker-timeout D        lease (default: 10s) [MR_TEST_WORKER_TIMEOUT]\n"),
      std::string::npos)
      << text;
  for (const DaemonOption& row : daemon.Rows())
    EXPECT_NE(text.find("--" + std::string(row.option.name)), std::string::npos) << text;
}

TEST(Options, Given_HoweverItWasSet) {
  const char* const argv[] = {"mrtest", "--memory", "512Mi"};
  ::setenv("MR_TEST_WORKER_TIMEOUT", "3s", 1);
  Daemon daemon;
  DaemonCommandLine line(kInfo, 3, argv);
  ASSERT_EQ(line.Parse(daemon.Rows(), {}), std::nullopt);
  ::unsetenv("MR_TEST_WORKER_TIMEOUT");
  EXPECT_TRUE(line.IsGiven("memory") && line.IsGiven("worker-timeout"));
  EXPECT_FALSE(line.IsGiven("auth"));
}

TEST_F(Config, SharesOfUsers_AreForTheCoordinator) {
  const std::string path = Write("[scheduling.users]\nalice = 3\nbob = 2\n");
  const Result<ConfigTable> config = ReadConfigTable(path, "coordinator");
  ASSERT_TRUE(config.has_value()) << config.error().text;
  EXPECT_EQ(config->at("user-weights").values, (std::vector<std::string>{"alice=3", "bob=2"}));
  EXPECT_TRUE(ReadConfigTable(path, "worker").value().empty());
  for (const char* wrong : {"scheduling = 1\n", "[scheduling]\nusers = 1\n"}) {
    EXPECT_NE(ReadConfigTable(Write(wrong), "coordinator").error().text.find("[scheduling.users]"),
              std::string::npos);
  }
}

}  // namespace
}  // namespace mr
