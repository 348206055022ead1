// Checks everything that is built from the table of job options: fails if an option is missing
// somewhere, or has different bounds there.
#include "common/options/job_options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "common/base/strings.h"
#include "common/json/spec.h"
#include "common/options/job_command.h"
#include "common/options/toml_text.h"
#include "common/wire/protocol.h"
#include "coordinator/core/state/split_planner.h"
#include "submit/commands/commands.h"
#include "submit/pipeline/pipeline_file.h"
#include "submit/request/job_request.h"
#include "submit/request/shell_text.h"
#include "submit/request/table_tool.h"
#include "submit/views/job_toml.h"
#include "submit/views/json_views.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

using json = nlohmann::json;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;

class TheTable : public testing::Test {
 protected:
  // The specification that a job is submitted with. The plugin accepts every option.
  wire::JobSpec SpecOf(Settings settings) const {
    settings.AddWeaker("output", Setting{{"/else"}, ""});
    PluginJob job;
    job.name = "job";
    job.has_reduce = job.has_combine = job.splits_files = true;
    job.input_format = reads_rows_ ? "rows" : "lines";
    job.output_format = writes_rows_ ? "rows" : "tsv";
    job.params = {{"n", "int", "3", ""}};
    const auto options = ReadRunOptions(PosixEnv(), settings, {"p.so", file_});
    EXPECT_TRUE(options.has_value()) << options.error().text;
    const auto spec = BuildSpec(options.value_or(RunOptions()), job, "p.so", std::string(64, 'a'),
                                {{file_, "", 1, 1, wire::Compression::kNone}}, {4, false});
    EXPECT_TRUE(spec.has_value()) << spec.error().text;
    return spec.value_or(wire::JobSpec());
  }

  // A value that makes a difference; empty if the option does not affect the job itself.
  std::string OtherValue(const JobOption& row) const {
    const std::map<std::string_view, std::string> texts = {
        {"output", "/out"},         {"param", "n=7"},          {"file", "f=" + file_},
        {"name", "mine"},           {"labels", "team=red"},    {"env", "A=blue"},
        {"secret", "PATH"},         {"job-dir", tree_.root()}, {"input-format", "fixed:12"},
        {"columns", "text"},        {"csv-null", "NA"},        {"date-format", "%d.%m.%Y"},
        {"copy-dir", tree_.root()}, {"partition-by", "lang"},  {"where", "n=5"},
        {"csv-separator", ":"},     {"csv-escape", "\\"},      {"members", "a.csv"},
        {"allow", "MR3001"},        {"deny", "MR3002"}};
    if (const auto text = texts.find(row.option.name); text != texts.end()) return text->second;
    if (row.job.field == nullptr) return "";
    if (!NumberOf(row, {})) {
      ADD_FAILURE() << "add a value for --" << row.option.name << " to `texts`";
      return "";
    }
    if (row.option.kind == OptionKind::kFlag) return "true";
    const Range& range = row.option.range;
    if (range.unit != Unit::kNone) return FormatNumber(range.unit, range.min + 7);
    for (const std::string_view choice : Split(row.option.choices, '|')) {
      wire::JobConfig config;
      EXPECT_TRUE(SetNumber(row, choice, config).has_value());
      if (config != wire::JobConfig()) return std::string(choice);
    }
    ADD_FAILURE() << "every choice of --" << row.option.name << " means the same";
    return "";
  }

  // The specification that differs from that of Typed() only by the option. From here on, the job
  // is one that the option applies to.
  wire::JobSpec SpecWithout(const Option& option) {
    Settings settings;
    if (option.name == "per-file") settings.AddWeaker("reducers", Setting{{"0"}, ""});
    reads_rows_ = JobOptionNamed(option.name).IsTakenBy("cat");
    writes_rows_ = option.name == "partition-by";
    return SpecOf(settings);
  }

  // Parses a command line with this option and value, and with what the option requires.
  static Settings Typed(const Option& option, const std::string& value) {
    std::vector<std::string> words = {"run", StrCat("--", option.name)};
    if (option.kind == OptionKind::kOptionalValue)
      words.back() += "=" + value;
    else if (option.kind != OptionKind::kFlag)
      words.push_back(value);
    if (option.name == "per-file") words.emplace_back("--reducers=0");
    const auto parsed = ParseCommandLine(Commands(), words);
    EXPECT_TRUE(parsed.has_value()) << parsed.error().text;
    return parsed ? parsed->settings : Settings();
  }

  // A pipeline whose stage a reads the command's input. `rest` continues the table of that stage.
  Result<Pipeline> PipelineOf(Settings settings, const std::string& rest) const {
    settings.AddWeaker("output", Setting{{"/else"}, ""});
    tree_.Write("p.so", "x");
    const std::string path =
        tree_.Write("p.toml", "[stage.a]\nplugin = 'p.so'\ninput = ['@input']\n" + rest);
    return ReadPipeline(PosixEnv(), settings, {path, file_}, tree_.root());
  }

  const TemporaryTree tree_;
  const std::string file_ = tree_.Write("f.csv", "x");
  bool reads_rows_ = false;
  bool writes_rows_ = false;
};

std::string CompletionScript(const std::string& shell) {
  Console console{Settings()};
  Invocation invocation{Commands(), *FindCommand(Commands(), "completion"),
                        {shell},    Settings(),
                        console,    PosixEnv(),
                        {},         {}};
  testing::internal::CaptureStdout();
  EXPECT_EQ(CompletionCommand(invocation), kExitDone);
  return testing::internal::GetCapturedStdout();
}

TEST_F(TheTable, EveryOption_IsInHelpCompletionAndFiles) {
  const std::string help = CommandHelp(*FindCommand(Commands(), "run"));
  const std::string bash = CompletionScript("bash"), zsh = CompletionScript("zsh"),
                    fish = CompletionScript("fish");
  for (const JobOption& row : JobOptions()) {
    const std::string name(row.option.name);
    SCOPED_TRACE(name);
    EXPECT_FALSE(row.option.help.empty() || row.option.since.empty());
    EXPECT_THAT(help, HasSubstr(HelpLine(row.option)));
    EXPECT_THAT(bash, HasSubstr(StrCat("--", name)));
    EXPECT_THAT(zsh, HasSubstr(StrCat("--", name, "[")));
    EXPECT_THAT(fish, HasSubstr(StrCat(" -l ", name, " ")));
    if (row.option.needs_value() && !row.option.choices.empty()) {
      std::string words(row.option.choices);
      std::replace(words.begin(), words.end(), '|', ' ');
      EXPECT_THAT(bash,
                  ContainsRegex(StrCat("run:--", name, "[^)]*\\) value=1 words=\"", words, "\"")));
      EXPECT_THAT(zsh, HasSubstr(StrCat(":value:(", words, ")")));
      EXPECT_THAT(fish, HasSubstr(StrCat(" -a '", words, "'")));
    }
    const auto config = ParseConfig(StrCat("[defaults]\n", name, " = \"x\"\n"), "mr.toml");
    EXPECT_TRUE(config && config->defaults.contains(name));
    const auto job = ParseJobFile(StrCat(name, " = \"x\"\n"), "job.toml");
    EXPECT_TRUE(job && job->contains(name));
  }
}

TEST_F(TheTable, EveryOptionOfTheJob_IsShownAndTakenOver) {
  for (const JobOption& row : JobOptions()) {
    const wire::JobSpec plain = SpecWithout(row.option);
    const json plain_json = json::parse(SpecJson(plain));
    const std::string name(row.option.name), value = OtherValue(row);
    if (value.empty()) continue;
    SCOPED_TRACE(StrCat("--", name, " ", value));
    const wire::JobSpec spec = SpecOf(Typed(row.option, value));
    EXPECT_NE(spec, plain) << "the option does nothing";

    const json shown = json::parse(SpecJson(spec));
    if (!row.job.json.empty()) {
      const std::string key(row.job.json);
      ASSERT_TRUE(shown.contains(key));
      EXPECT_NE(shown[key], plain_json[key]);
    }
    if (row.option.kind != OptionKind::kPairs && row.option.kind != OptionKind::kList) {
      EXPECT_EQ(shown["options"].value(name, ""), value);
    }

    // The command that submits the job again. It has no values of environment variables.
    if (name != "env") {
      const std::string command = SubmitCommand(JobId{1}, spec);
      std::vector<std::string> words;
      for (const std::string_view word : Split(std::string_view(command), ' '))
        words.push_back(ReplaceAll(std::string(word), "'", ""));
      words.erase(words.begin());  // mrsubmit
      const auto parsed = ParseCommandLine(Commands(), words);
      ASSERT_TRUE(parsed.has_value()) << parsed.error().text;
      EXPECT_EQ(SpecOf(parsed->settings), spec);
    }

    // `run` accepts the values again, through --like, and through --spec with the output of
    // `describe --spec`.
    if (!row.traits.like) continue;
    Settings like, file;
    like.AddLayer(SettingsOf(spec, "j1"));
    EXPECT_EQ(SpecOf(like), spec);
    const auto read = ParseJobFile(SpecToml(PosixEnv(), spec), "job.toml");
    ASSERT_TRUE(read.has_value()) << read.error().text;
    file.AddLayer(*read);
    EXPECT_EQ(SpecOf(file), spec);
  }
}

TEST_F(TheTable, Defaults_AreThoseOfTheConfiguration) {
  for (const JobOption& row : JobOptions()) {
    const Option& option = row.option;
    if (option.default_value.empty() || !NumberOf(row, {})) continue;
    SCOPED_TRACE(option.name);
    wire::JobConfig config;
    ASSERT_TRUE(SetNumber(row, option.default_value, config).has_value());
    if (option.kind != OptionKind::kOptionalValue) {
      EXPECT_EQ(config, wire::JobConfig());
    }
  }
}

// False: the field's type cannot hold the number.
bool SetRaw(const JobOption& row, uint64_t number, wire::JobConfig& config) {
  std::visit(
      [&](auto field) {
        if constexpr (!std::is_same_v<decltype(field), std::monostate>) {
          using Value = std::remove_cvref_t<decltype(*field)>;
          if constexpr (std::is_integral_v<Value>) *field = static_cast<Value>(number);
        }
      },
      row.FieldIn(config));
  return NumberOf(row, config) == number;
}

TEST_F(TheTable, Bounds_AreTheSameForClientAndCoordinator) {
  const wire::JobSpec plain = SpecOf({});
  ASSERT_TRUE(coordinator::CheckSpec(plain).has_value());
  for (const JobOption& row : JobOptions()) {
    const Range& range = row.option.range;
    if (range.unit == Unit::kNone || !NumberOf(row, {})) continue;
    for (const uint64_t number : {range.min - 1, range.min, range.max, range.max + 1}) {
      const std::string text = FormatNumber(range.unit, number);
      wire::JobSpec spec = plain;
      // A default may lie outside the range: users cannot give it, and it means that the option is
      // absent.
      if (number == NumberOf(row, {}) || !SetRaw(row, number, spec.config)) continue;
      // Sizes are parsed as floating-point numbers, which are not exact above 2^53.
      if (range.unit == Unit::kBytes && number > uint64_t{1} << 53) continue;
      Settings settings;
      settings.AddWeaker("output", Setting{{"/out"}, ""});
      settings.AddWeaker(row.option.name, Setting{{text}, ""});
      const auto options = ReadRunOptions(PosixEnv(), settings, {"p.so", file_});
      EXPECT_EQ(options.has_value(), range.Contains(number)) << row.option.name << " " << text;
      EXPECT_EQ(coordinator::CheckSpec(spec).has_value(), range.Contains(number))
          << row.option.name << " " << text;
    }
  }
}

TEST_F(TheTable, FirstStageOnly_DecidesWhatLaterStagesInherit) {
  for (const JobOption& row : JobOptions()) {
    const wire::JobConfig plain = WithoutFirstStageOptions(SpecWithout(row.option).config);
    const std::string value = OtherValue(row);
    if (value.empty()) continue;
    const wire::JobConfig other = SpecOf(Typed(row.option, value)).config;
    EXPECT_EQ(WithoutFirstStageOptions(other) == plain, row.first_stage_only())
        << "--" << row.option.name;
  }
  for (const char* name :
       {"input-format", "skip-header", "csv-separator", "growing-inputs", "splits-per-file"})
    EXPECT_TRUE(JobOptionNamed(name).first_stage_only()) << name;
}

TEST_F(TheTable, OnlyWhatMapsSee_DecidesWhatResumeReuses) {
  for (const JobOption& row : JobOptions()) {
    const wire::JobConfig plain = SpecWithout(row.option).config;
    const std::string value = OtherValue(row);
    if (value.empty()) continue;
    const wire::JobConfig other = SpecOf(Typed(row.option, value)).config;
    EXPECT_EQ(OnlyWhatMapsSee(other) == OnlyWhatMapsSee(plain), !row.job.maps)
        << "--" << row.option.name;
  }
}

TEST_F(TheTable, Commands_AcceptTheOption_AndTableCommandsReadIt) {
  for (const JobOption& row : JobOptions()) {
    const std::string flag = StrCat("--", row.option.name), value = OtherValue(row);
    SCOPED_TRACE(flag);
    const auto accepts = [&](std::string_view command) {
      const std::string word = row.option.needs_value() ? flag + "=1" : flag;
      return ParseCommandLine(Commands(), {std::string(command), "x", word}).has_value();
    };
    for (const std::string_view command : Split(row.traits.commands, '|'))
      EXPECT_TRUE(accepts(command)) << command;
    for (const char* command : {"make", "attach"})
      EXPECT_EQ(accepts(command), row.IsTakenBy(command)) << command;
    if (value.empty() || row.job.field == nullptr) continue;
    const wire::JobConfig read = TableSettings(Typed(row.option, value)).value();
    for (const char* command : {"cat", "describe"})
      EXPECT_EQ(read != TableSettings({}).value(), row.IsTakenBy(command)) << command;
  }
}

TEST_F(TheTable, Scope_DecidesWhichStagesGetTheOption) {
  using enum StageScope;
  const std::string second = "[stage.b]\nplugin = 'p.so'\ninput = ";
  for (const JobOption& row : JobOptions()) {
    const std::string name(row.option.name), value = OtherValue(row);
    SCOPED_TRACE(name);
    const StageScope scope = row.job.scope;
    const auto own = PipelineOf(
        {}, StrCat(name, " = '", value, "'\nrepeat = { replaces = 'input', at-most = 2 }"));
    const bool is_refused = !own && own.error().text.find("cannot have") != std::string::npos;
    EXPECT_EQ(is_refused, scope == kPipeline || scope == kChainOnly || scope == kJobOnly);
    // Parameters reach the configuration only with the plugin's description.
    if (is_refused || value.empty() || name == "param") continue;
    const auto has_it = [&](const StageJob& job) {
      return TextsOf(row, job.options.config) == std::vector{value};
    };
    ASSERT_TRUE(own.has_value()) << own.error().text;
    EXPECT_TRUE(has_it(own->stages[0].job));
    EXPECT_EQ(has_it(own->stages[0].repeat->later), scope != kCsvStages && scope != kFormatStages);

    const Settings given = Typed(row.option, value);
    const Pipeline two = PipelineOf(given, second + "['@a']").value();
    EXPECT_EQ(has_it(two.stages[0].job), scope != kLastStage && scope != kNotInherited);
    EXPECT_EQ(has_it(two.stages[1].job), scope == kLastStage || scope == kAllStages);
    EXPECT_EQ(PipelineOf(given, second + "['@a', '@input']").has_value(), scope != kFormatStages);
  }
}

TEST_F(TheTable, Paths_AreRelativeToThePipelineFile) {
  for (const JobOption& row : JobOptions()) {
    if (row.job.scope >= StageScope::kPipeline || row.option.name == "input") continue;
    const char* const value = row.option.kind == OptionKind::kPairs ? "a=absent" : "absent";
    const auto read = PipelineOf({}, StrCat(row.option.name, " = '", value, "'"));
    std::string seen = read ? "" : read.error().text;
    if (read) {
      const RunOptions& options = read->stages[0].job.options;
      seen = Join(TextsOf(row, options.config), " ");
      for (const auto& shipped : options.files) seen += shipped.path;
    }
    EXPECT_EQ(seen.find(tree_.Path("absent")) != std::string::npos, row.traits.is_path)
        << row.option.name << ": " << seen;
  }
}

TEST_F(TheTable, Chain_DecidesWhatTheRestOfAChainRepeats) {
  RunOptions chain;
  chain.then.push_back({"next.so", {}, {}});
  const std::string plain = RestOfChain({}, chain, 2, "in", "out");
  for (const JobOption& row : JobOptions()) {
    EXPECT_EQ(RestOfChain(Typed(row.option, "1"), chain, 2, "in", "out") != plain,
              row.traits.chain == InChain::kByScope && !DescribesFiles(row.job.scope))
        << row.option.name;
  }
}

TEST_F(TheTable, CsvOptions_SurviveInAReceipt) {
  EXPECT_EQ(CsvOptionsJson({}).dump(),
            R"({"separator":"","null":"","decimal_comma":false,"date_format":""})");
  for (const JobOption& row : JobOptions()) {
    if (row.job.scope != StageScope::kCsvStages) continue;
    const wire::JobConfig written = TableSettings(Typed(row.option, OtherValue(row))).value();
    wire::JobConfig read;
    ApplyCsvOptions(CsvOptionsJson(written), read);
    ApplyCsvOptions(CsvOptionsJson({}), read);  // must not override
    EXPECT_EQ(TextsOf(row, read), std::vector{OtherValue(row)}) << row.option.name;
  }
}

// The position on the wire of the field that the option sets.
size_t WireIndexOf(const JobOption& row) {
  wire::JobConfig config;
  const void* const field = std::visit(
      [](auto each) -> const void* {
        if constexpr (std::is_pointer_v<decltype(each)>) return each;
        return nullptr;
      },
      row.FieldIn(config));
  const std::vector<const void*> fields =
      MrVisit(config, [](const auto&... each) { return std::vector<const void*>{&each...}; });
  return static_cast<size_t>(std::ranges::find(fields, field) - fields.begin());
}

TEST_F(TheTable, Protocol_IsTheVersionThatAddedTheField) {
  const std::string_view names = MrFieldNames(wire::JobConfig());
  const size_t count = Split(names, ',').size();
  EXPECT_EQ(ProtocolOfOptions({}).minor, 0u);
  for (const JobOption& row : JobOptions()) {
    // --row-group-size matters only for output in Parquet, which needs the same version.
    if (row.job.field == nullptr || row.option.name == "row-group-size") continue;
    SpecWithout(row.option);
    const ProtocolNeed need = ProtocolOfOptions(SpecOf(Typed(row.option, OtherValue(row))).config);
    ASSERT_LT(WireIndexOf(row), count);
    uint32_t minor = 0;
    while (wire::FieldsAt(minor, "JobConfig", names, count) <= WireIndexOf(row)) ++minor;
    EXPECT_EQ(need.minor, minor) << row.option.name;
    EXPECT_EQ(need.feature.empty(), need.minor == 0) << row.option.name;
  }
}

}  // namespace
}  // namespace mr::submit
