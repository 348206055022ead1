#include "submit/request/job_request.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "common/options/input_format.h"
#include "common/options/job_options.h"
#include "submit/errors/error_codes.h"
#include "submit/errors/exit_codes.h"
#include "submit/request/csv_splits.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

Settings Make(const std::map<std::string, std::string>& values) {
  Settings settings;
  for (const auto& [name, value] : values) settings.AddWeaker(name, Setting{{value}, "--" + name});
  return settings;
}

std::string ErrorOf(const std::map<std::string, std::string>& values,
                    const std::vector<std::string>& arguments) {
  const auto options = ReadRunOptions(PosixEnv(), Make(values), arguments);
  return options ? "no error" : ShownText(options.error());
}

TEST(ReadRunOptions, Values_AreConvertedAndBounded) {
  const auto options = ReadRunOptions(PosixEnv(),
                                      Make({{"output", "/out"},
                                            {"reducers", "5"},
                                            {"split-size", "1Mi"},
                                            {"task-timeout", "90s"},
                                            {"input-format", "fixed:100"},
                                            {"shuffle-codec", "zstd"},
                                            {"compress-output", "gzip"},
                                            {"local", "3"},
                                            {"combiner", "off"}}),
                                      {"p.so:job", "in"});

  ASSERT_TRUE(options.has_value()) << options.error().text;
  EXPECT_EQ(options->reducers, 5u);
  EXPECT_EQ(options->config.splits.split_bytes, 1u << 20);
  EXPECT_EQ(options->config.limits.task_timeout_ms, 90'000);
  EXPECT_EQ(options->config.reading.record_bytes, 100u);
  EXPECT_EQ(options->config.shuffle.shuffle_codec, wire::Compression::kZstd);
  EXPECT_EQ(options->config.writing.output_compression, wire::Compression::kGzip);
  EXPECT_EQ(options->local_slots, 3u);
  EXPECT_FALSE(options->config.shuffle.combine);
}

TEST(ReadRunOptions, SchedulingAndSurroundings) {
  const auto options = ReadRunOptions(PosixEnv(),
                                      Make({{"output", "/out"},
                                            {"priority", "high"},
                                            {"slots-per-task", "3"},
                                            {"max-splits", "7"},
                                            {"workdir", "shared"},
                                            {"tie", "5s"}}),
                                      {"p", "in"});
  ASSERT_TRUE(options.has_value()) << options.error().text;
  EXPECT_EQ(options->config.limits.priority, wire::Priority::kHigh);
  EXPECT_EQ(options->config.limits.slots_per_task, 3u);
  EXPECT_EQ(options->config.splits.max_splits, 7u);
  EXPECT_EQ(options->config.code.workdir, wire::Workdir::kShared);
  EXPECT_EQ(options->config.limits.tie_ms, 5000);
  EXPECT_EQ(ReadRunOptions(PosixEnv(), Make({{"output", "o"}, {"tie", "auto"}}), {"p", "in"})
                ->config.limits.tie_ms,
            30'000);
  EXPECT_EQ(ReadRunOptions(PosixEnv(), Make({{"output", "o"}}), {"p", "in"})->config.limits.tie_ms,
            0);

  wire::JobSpec spec;
  spec.config = options->config;
  spec.config.writing.output_format = wire::OutputFormat::kJsonLines;
  const auto settings = SettingsOf(spec, "j1");
  EXPECT_THAT(settings.at("priority").values, ElementsAre("high"));
  EXPECT_THAT(settings.at("slots-per-task").values, ElementsAre("3"));
  EXPECT_THAT(settings.at("max-splits").values, ElementsAre("7"));
  EXPECT_THAT(settings.at("workdir").values, ElementsAre("shared"));
  EXPECT_THAT(settings.at("output-format").values, ElementsAre("jsonl"));
}

TEST(ReadRunOptions, ValueAfterASpace_SuggestsTheEqualsSign) {
  const auto error = [](const std::string& name, const std::vector<std::string>& arguments) {
    return ErrorOf({{"output", "o"}, {name, "auto"}}, arguments);
  };
  EXPECT_THAT(error("local", {"2", "p", "i"}), HasSubstr("write --local=2"));
  EXPECT_THAT(error("local", {"p", "i", "2"}), HasSubstr("write --local=2"));
  EXPECT_THAT(error("tie", {"p", "5m", "i"}), HasSubstr("write --tie=5m"));
  EXPECT_THAT(error("echo", {"p", "i", "failed"}), HasSubstr("write --echo=failed"));
  EXPECT_EQ(error("local", {"p", "i"}), "no error");
}

TEST(ReadRunOptions, SchedulingAndSurroundings_Wrong) {
  const auto error = [](const std::string& name, const std::string& value) {
    return ErrorOf({{"output", "o"}, {name, value}}, {"p", "i"});
  };
  EXPECT_THAT(error("priority", "highest"), HasSubstr("--priority"));
  EXPECT_THAT(error("slots-per-task", "0"), HasSubstr("--slots-per-task"));
  EXPECT_THAT(error("max-splits", "100001"), HasSubstr("--max-splits"));
  EXPECT_THAT(error("workdir", "mine"), HasSubstr("--workdir"));
  EXPECT_THAT(error("output-format", "xml"), HasSubstr("--output-format"));
  EXPECT_THAT(error("tie", "10ms"), HasSubstr("must be 1s or more"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"tie", "5s"}, {"detach", "true"}}, {"p", "i"}),
              HasSubstr("cannot be combined"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"open", "true"}, {"local", "2"}}, {"p", "i"}),
              HasSubstr("--open"));
}

TEST(BuildSpec, OutputFormat_MustFitTheJob) {
  PluginJob job;
  job.name = "J";
  job.has_reduce = true;
  job.input_format = "lines";
  RunOptions options;
  const auto build = [&] { return BuildSpec(options, job, "/p.so", "", {}, {1, true}); };
  job.output_format = "tsv";
  options.output_format = "jsonl";
  EXPECT_EQ(build()->config.writing.output_format, wire::OutputFormat::kJsonLines);
  options.output_format = "raw";
  EXPECT_THAT(build().error().text, HasSubstr("writes keys and values"));
  job.output_format = "raw";
  EXPECT_TRUE(build().has_value());
  options.output_format = "jsonl";
  EXPECT_THAT(build().error().text, HasSubstr("writes its own bytes"));
}

TEST(ReadRunOptions, Wrong_NamesTheOptionAndTheForm) {
  EXPECT_THAT(ErrorOf({{"output", "o"}}, {}), HasSubstr("no PLUGIN"));
  EXPECT_THAT(ErrorOf({{"output", "o"}}, {"p.so"}), HasSubstr("no INPUT"));
  EXPECT_THAT(ErrorOf({}, {"p.so", "in"}), HasSubstr("-o DIR"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"reducers", "x"}}, {"p", "i"}),
              HasSubstr("--reducers: 'x' is not a number"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"split-size", "0"}}, {"p", "i"}), HasSubstr("too small"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"shuffle-codec", "lz5"}}, {"p", "i"}),
              HasSubstr("Did you mean lz4?"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"max-failed-tasks", "101%"}}, {"p", "i"}),
              HasSubstr("--max-failed-tasks: '101%' is not a percentage from 0% to 100%"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"max-failed-tasks", "x"}}, {"p", "i"}),
              HasSubstr("for instance 5%"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"skip-bad-records", "101%"}}, {"p", "i"}),
              HasSubstr("--skip-bad-records"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"backup", "on"}}, {"p", "i"}), HasSubstr("--backup"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"backup-factor", "0.9"}}, {"p", "i"}),
              HasSubstr("--backup-factor: '0.9' is not a number from 1 to 1000, for instance 1.5"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"backup-factor", "nan"}}, {"p", "i"}),
              HasSubstr("'nan' is not a number"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"backup-factor", "2x"}}, {"p", "i"}),
              HasSubstr("for instance 1.5"));
  EXPECT_THAT(ErrorOf({{"output", "o"}}, {"p", "-"}), HasSubstr("needs --local"));
  EXPECT_THAT(ErrorOf({{"output", "-"}}, {"p", "i"}), HasSubstr("needs --local"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"echo", "auto"}}, {"p", "i"}),
              HasSubstr("--echo needs --local"));
  EXPECT_EQ(ErrorOf({{"output", "o"}, {"echo", "none"}}, {"p", "i"}), "no error");
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"local", "auto"}, {"detach", "true"}}, {"p", "i"}),
              HasSubstr("cannot be combined"));
  EXPECT_THAT(ErrorOf({{"output", "o"}, {"file", "a=/does/not/exist"}}, {"p", "i"}),
              HasSubstr("[MR0312]"));
}

TEST(SettingsOf, RoundTrip_ThroughOptions) {
  wire::JobSpec spec;
  spec.config.shuffle.reducers = 9;
  spec.config.splits.split_bytes = 12345;
  spec.config.code.params = {{"a", "1"}};
  spec.config.faults.max_attempts = 2;
  spec.config.faults.max_failed_permille = 25;
  spec.config.faults.skip_bad_records = 7;
  spec.config.faults.backup = false;
  spec.config.faults.backup_factor_percent = 205;
  spec.config.reading.input_format = wire::InputFormat::kFixed;
  spec.config.reading.record_bytes = 10;
  spec.inputs.push_back({"/in/file", "left", 1, 1, wire::Compression::kNone});
  Settings settings = Make({{"output", "/o"}});
  for (auto& [name, setting] : SettingsOf(spec, "j1")) settings.AddWeaker(name, setting);

  const auto options = ReadRunOptions(PosixEnv(), settings, {"p.so"});

  ASSERT_TRUE(options.has_value()) << options.error().text;
  EXPECT_EQ(options->reducers, 9u);
  EXPECT_EQ(options->config.splits.split_bytes, 12345u);
  EXPECT_EQ(options->config.faults.max_attempts, 2u);
  EXPECT_EQ(options->config.faults.max_failed_permille, 25u);
  EXPECT_EQ(options->config.faults.skip_bad_records, 7u);
  EXPECT_FALSE(options->config.faults.backup);
  EXPECT_EQ(options->config.faults.backup_factor_percent, 205u);
  EXPECT_EQ(options->config.reading.record_bytes, 10u);
  EXPECT_THAT(options->params, ElementsAre("a=1"));
  ASSERT_EQ(options->inputs.size(), 1u);
  EXPECT_EQ(options->inputs[0].tag, "left");
}

TEST(CheckOutput, Existing_IsRefusedUnlessOverwriting) {
  TemporaryTree tree;
  tree.WriteOutput("out");

  EXPECT_TRUE(CheckOutput(PosixEnv(), tree.Path("new"), false).has_value());
  EXPECT_TRUE(CheckOutput(PosixEnv(), tree.Path("out"), true).has_value());
  const Status refused = CheckOutput(PosixEnv(), tree.Path("out"), false);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(ShownText(refused.error()),
            tree.Path("out") +
                " exists and holds 2 files. Choose another -o, or --overwrite to replace it "
                "when the job succeeds.   [MR0302]");
  EXPECT_FALSE(CheckOutput(PosixEnv(), tree.Path("out/part-r-00000"), true).has_value());
}

TEST(CheckOutput, WithOtherFiles_IsRefusedAlsoWhenOverwriting) {
  TemporaryTree tree;
  tree.Write("proj/main.c", "x");
  tree.Write("proj/part-r-00000", "x");
  for (const bool overwrite : {false, true}) {
    const Status refused = CheckOutput(PosixEnv(), tree.Path("proj"), overwrite);
    ASSERT_FALSE(refused.has_value());
    EXPECT_THAT(refused.error().text, testing::HasSubstr("holds main.c"));
  }
}

TEST(BuildSpec, Defaults_ComeFromThePlugin) {
  PluginJob job;
  job.name = "wc";
  job.input_format = "blocks";
  job.has_reduce = true;
  job.has_combine = false;
  job.params = {{"n", "int", "3", ""}};
  RunOptions options;

  const auto spec = BuildSpec(options, job, "/x/wc.so", "abc",
                              {{"/in", "", 10, 1, wire::Compression::kNone}}, {2, true});

  ASSERT_TRUE(spec.has_value()) << spec.error().text;
  EXPECT_EQ(spec->config.name, "wc");
  EXPECT_EQ(spec->config.code.plugin_name, "wc.so");
  EXPECT_EQ(spec->config.reading.input_format, wire::InputFormat::kBlocks);
  EXPECT_EQ(spec->config.code.params.at("n"), "3");
  EXPECT_EQ(spec->config.shuffle.reducers, 2u);
  EXPECT_EQ(spec->config.splits.split_bytes, 5u);
  EXPECT_FALSE(spec->config.shuffle.combine);
}

TEST(BuildSpec, RowsOfCsv) {
  PluginJob job;
  job.name = "J";
  job.input_format = "csv";
  RunOptions options;
  const auto build = [&](uint64_t bytes) {
    return BuildSpec(options, job, "/p.so", "",
                     {{"/in.csv", "", bytes, 1, wire::Compression::kNone}}, {1, false});
  };
  EXPECT_EQ(build(1)->config.reading.input_format, wire::InputFormat::kCsv);
  const auto note = [&](uint64_t bytes) {
    wire::JobSpec spec = *build(bytes);
    return DecideCsvSplits(PosixEnv(), /*reads_header=*/true, /*has_own_size=*/false, spec)
        .value()
        .note;
  };
  EXPECT_EQ(note(5ull << 30), "");
  options.config.faults.max_failed_permille = 10;
  EXPECT_EQ(note(1), "");
  EXPECT_THAT(note(5ull << 30), HasSubstr("a single map task reads all 5.0 GiB of /in.csv"));
  options.input_format_given = true;
  ASSERT_TRUE(ParseInputFormat("lines", options.config.reading).has_value());
  EXPECT_EQ(note(5ull << 30), "");
  ASSERT_TRUE(ParseInputFormat("blocks", options.config.reading).has_value());
  EXPECT_THAT(build(1).error().text, HasSubstr("job J reads CSV rows"));
}

TEST(ExitCodeOf, Mapping_IsTheDocumentedOne) {
  EXPECT_EQ(ExitCodeOf(wire::JobState::kSucceeded), 0);
  EXPECT_EQ(ExitCodeOf(wire::JobState::kFailed), 1);
  EXPECT_EQ(ExitCodeOf(wire::JobState::kKilled), 3);
  EXPECT_EQ(ExitCodeOf(wire::JobState::kRunning), 4);
  EXPECT_EQ(ExitCodeOf(Error{ErrorCode::kNotFound, ""}), 5);
  EXPECT_EQ(ExitCodeOf(Error{ErrorCode::kInvalidArgument, ""}), 6);
  EXPECT_EQ(ExitCodeOf(Error{ErrorCode::kTimeout, ""}), 7);
  EXPECT_EQ(ExitCodeOf(Error{ErrorCode::kPermission, ""}), 8);
  EXPECT_EQ(ExitCodeOf(Error{ErrorCode::kInternal, ""}), 70);
}

// --like drops the earlier job's inputs if one of these options is given. An option missing from
// the list would add to those inputs instead.
TEST(NamesInputs, KnowsEveryOptionThatDoes) {
  for (const JobOption& row : JobOptions()) {
    const std::string name(row.option.name);
    const bool names_inputs = name.starts_with("input") && row.option.kind == OptionKind::kList;
    EXPECT_EQ(NamesInputs(Make({{name, "x"}})), names_inputs) << "--" << name;
  }
}

}  // namespace
}  // namespace mr::submit
