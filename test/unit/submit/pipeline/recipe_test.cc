#include "submit/pipeline/recipe.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <type_traits>
#include <variant>

#include "common/base/shown_name.h"
#include "common/options/job_options.h"
#include "common/output/side_stamp.h"
#include "common/wire/protocol.h"
#include "test/unit/submit/pipeline/output_testing.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit::outputs {
namespace {

using ::testing::HasSubstr;

class Recipes : public testing::Test {
 protected:
  Recipe With(const std::map<std::string, std::string>& given) const {
    Settings settings;
    for (const auto& [name, value] : given) settings.AddWeaker(name, Setting{{value}, ""});
    settings.AddWeaker("output", Setting{{"/out"}, ""});
    return RecipeFor({File("/a")}, Must(ReadRunOptions(PosixEnv(), settings, {"p.so", "/a"})));
  }

  // A valid value other than the default.
  std::string Another(const Option& option) const {
    const std::map<std::string_view, std::string> texts = {
        {"output", "/else"},         {"name", "mine"},
        {"labels", "team=red"},      {"env", "A=blue"},
        {"secret", "PATH"},          {"job-dir", tree_.root()},
        {"copy-dir", tree_.root()},  {"columns", "text"},
        {"csv-separator", ";"},      {"then", "other.so"},
        {"then-param", "2:n=1"},     {"then-reducers", "2:1"},
        {"combiner", "off"},         {"echo", "none"},
        {"where", "n>=5"},           {"csv-null", "NA"},
        {"csv-escape", "\\"},        {"partition-by", "lang"},
        {"date-format", "%d.%m.%Y"}, {"ship-unwatched", tree_.root()},
        {"members", "a.csv"}};
    if (const auto text = texts.find(option.name); text != texts.end()) return text->second;
    if (option.kind == OptionKind::kFlag) return "true";
    if (option.range.unit != Unit::kNone)
      return FormatNumber(option.range.unit, option.range.min + 7);
    for (const std::string_view choice : Split(option.choices, '|')) {
      if (choice != option.default_value) return std::string(choice);
    }
    return "";
  }

  void WriteStage(const std::string& name, const Parts& parts) const {
    for (const auto& [part, content] : parts) tree_.Write(JoinPath(name, part), content);
    tree_.Write(JoinPath(name, "_SUCCESS"), SealedText(ReceiptFor(RecipeFor({}), parts)));
  }
  Recipe WithSide(const std::string& name, const std::string& path) const {
    RunOptions options;
    options.config.code.side_files[name] = tree_.Path(path);
    return RecipeFor({}, options);
  }

  const TemporaryTree tree_;
};

TEST_F(Recipes, EveryOption_SaysWhetherItShapesTheOutput) {
  const std::string plain = With({}).sha256;
  // The recipe covers the content that these options refer to, and other tests vary that content.
  const std::set<std::string_view> by_content = {
      "input", "input-list",    "input-list0",  "input-base", "param",
      "file",  "param-file",    "ship-archive", "ship",       "spec",
      "like",  "result-format", "strict"};
  for (const JobOption& row : JobOptions()) {
    const std::string name(row.option.name);
    SCOPED_TRACE(name);
    EXPECT_EQ(row.job.shapes == ShapesOutput::kByContent, by_content.contains(name));
    if (row.job.shapes == ShapesOutput::kByContent) continue;
    std::map<std::string, std::string> given = {{name, Another(row.option)}};
    if (name == "allow" || name == "deny" || name == "warning") given[name] = "MR3001";
    if (name.starts_with("then-") || name == "keep-stages") given["then"] = "other.so";
    const Recipe recipe = With(given);
    EXPECT_EQ(recipe.sha256 != plain, row.job.shapes == ShapesOutput::kYes);
    EXPECT_EQ(recipe.digests.contains(name), row.job.shapes == ShapesOutput::kYes);
  }
}

TEST_F(Recipes, EveryFieldOfAJob_HasAnOptionOrAnAnswerHere) {
  // These follow from the plugin, the inputs, and options that shape the output.
  const std::set<std::string_view> derived = {
      "plugin_sha256",     "job_name",      "plugin_build",     "input_format",
      "record_bytes",      "delimiter",     "all_csv",          "needs_minor",
      "page_compression",  "needs_parquet", "input_schema",     "infers_output_schema",
      "skip_bad_permille", "damaged_files", "keeps_partitions", "partition_types",
      "table_schemas",     "files_as_rows", "condition_types",  "record_lines",
      "record_start"};
  // Millrace chooses these by itself, or they do not change the records of the output.
  const std::set<std::string_view> ignored = {"user",
                                              "plugin_name",
                                              "output_real_dir",
                                              "range_bounds",
                                              "resume_from",
                                              "stage",
                                              "stages",
                                              "umask",
                                              "stores",
                                              "output_mark",
                                              "split_csv",
                                              "open_bytes",
                                              "pack_shuffle",
                                              "divided_group_bytes",
                                              "row_step",
                                              "input_breaks",
                                              "hides_parts",
                                              "mixes_versions",
                                              "mixes_if_reusing",
                                              "watched_files",
                                              "diagnostics",
                                              "sampled_names",
                                              "zone_offsets",
                                              "collation",
                                              "submitter_directory",
                                              "partitions_per_reduce",
                                              "forms_reduces",
                                              "first_reduces",
                                              "grows_memory",
                                              "map_memory_bytes",
                                              "first_run",
                                              "kept_name",
                                              "kept_plugin",
                                              "keep"};
  wire::JobConfig config;
  std::set<const void*> with_option;
  for (const JobOption& row : JobOptions()) {
    std::visit(
        [&](auto field) {
          if constexpr (!std::is_same_v<decltype(field), std::monostate>) with_option.insert(field);
        },
        row.FieldIn(config));
  }
  const std::vector<const void*> fields =
      MrVisit(config, [](const auto&... each) { return std::vector<const void*>{&each...}; });
  const std::vector<std::string_view> names = wire::SplitFieldNames(MrFieldNames(config));
  ASSERT_EQ(names.size(), fields.size());
  for (size_t i = 0; i < names.size(); ++i) {
    const std::string_view name = Trim(names[i]);
    EXPECT_EQ(with_option.count(fields[i]) + derived.count(name) + ignored.count(name), 1u)
        << "can JobConfig::" << name << " change the output?";
  }
}

TEST_F(Recipes, Defaults_CountAsNotGiven_ButChoicesOfMillraceDoNot) {
  const std::string plain = With({}).sha256;
  EXPECT_EQ(With({{"seed", "1"}, {"reducers", "auto"}, {"split-size", "auto"}}).sha256, plain);
  EXPECT_EQ(With({{"param", "n=3"}}).sha256, plain);
  EXPECT_NE(With({{"param", "n=4"}}).sha256, plain);
  // Each of these is the default of its field.
  EXPECT_NE(With({{"reducers", "1"}}).sha256, plain);
  EXPECT_NE(With({{"split-size", "64Mi"}}).sha256, plain);
  EXPECT_NE(With({{"input-format", "lines"}}).sha256, plain);
  EXPECT_NE(With({{"compress-output", "none"}}).sha256, plain);
  EXPECT_NE(With({{"reducers", "0"}}).sha256, plain);
  EXPECT_NE(With({{"input-format", "fixed:8"}}).sha256, With({{"input-format", "fixed:9"}}).sha256);
  EXPECT_NE(With({{"input-format", "delimited:a"}}).sha256,
            With({{"input-format", "delimited:b"}}).sha256);
  EXPECT_NE(With({{"env", "A=1"}}).sha256, With({{"env", "A=2"}}).sha256);
}

TEST_F(Recipes, CodeJobLoopAndEachFactOfAnInput_Count) {
  RecipeFile tagged = File("/a"), object = File("/a", 1, 0), summed = File("/a");
  tagged.file.tag = "left";
  object.file.etag = "\"1\"";
  RecipeFile other_object = object;
  other_object.file.etag = "\"2\"";
  summed.checksum = 1;
  PluginJob other_job = JobWithParam();
  other_job.name = "Other";
  const Recipe plain = RecipeFor({File("/a")});
  const std::vector<Recipe> recipes = {
      plain,
      RecipeFor({File("/a")}, {}, "new build"),
      Must(MakeRecipe(PosixEnv(), {}, plain.plugin_sha256, other_job, {File("/a")})),
      LoopRecipe(plain, "start", ""),
      LoopRecipe(plain, "start", "moved"),
      LoopRecipe(plain, "startmoved", ""),
      RecipeFor({}),
      RecipeFor({File("/b")}),
      RecipeFor({File("/a", 2)}),
      RecipeFor({File("/a", 1, 2)}),
      RecipeFor({File("/a"), File("/a")}),
      RecipeFor({File("/a"), File("/b")}),
      RecipeFor({File("/b"), File("/a")}),
      RecipeFor({tagged}),
      RecipeFor({object}),
      RecipeFor({other_object}),
      RecipeFor({summed})};
  std::set<std::string> different;
  for (const Recipe& recipe : recipes) different.insert(recipe.sha256);
  EXPECT_EQ(different.size(), recipes.size());
}

// If this changes, every stored output becomes stale.
TEST_F(Recipes, Digest_IsTheSameInEveryBuild) {
  EXPECT_EQ(With({{"reducers", "4"}}).sha256,
            "6a5182f57ddaf2462253fccd2d51108b5f1ce94aaa7c5c881b0ff94169e2534e");
}

TEST_F(Recipes, SideFile_CountsByNameAndByItsFiles) {
  tree_.Write("side/a", "1");
  std::set<std::string> seen = {RecipeFor({}).sha256};
  EXPECT_TRUE(seen.insert(WithSide("f", "side").sha256).second);
  EXPECT_FALSE(seen.insert(WithSide("f", "side").sha256).second);
  EXPECT_TRUE(seen.insert(WithSide("g", "side").sha256).second);
  tree_.Write("side/below/b", "1");
  EXPECT_TRUE(seen.insert(WithSide("f", "side").sha256).second);
  tree_.Write("side/below/b", "22");
  EXPECT_TRUE(seen.insert(WithSide("f", "side").sha256).second);
  EXPECT_TRUE(seen.insert(WithSide("f", "side/below/b").sha256).second);
}

TEST_F(Recipes, SideFileFromAStage_CountsByChecksums) {
  WriteStage("round-1", {{"part-r-00000", "same"}, {"errors-r-00000", "x"}});
  WriteStage("round-2", {{"part-r-00000", "same"}, {"errors-r-00000", "y"}});
  WriteStage("round-3", {{"part-r-00000", "else"}});
  EXPECT_EQ(WithSide("f", "round-1").sha256, WithSide("f", "round-2").sha256);
  EXPECT_EQ(WithSide("f", "round-1").sha256, WithSide("f", "round-2/part-r-00000").sha256);
  EXPECT_NE(WithSide("f", "round-1").sha256, WithSide("f", "round-3").sha256);
  EXPECT_NE(WithSide("f", "round-1/errors-*").sha256, WithSide("f", "round-2/errors-*").sha256);
}

TEST_F(Recipes, SideFileThatChangesAfterSubmission_FailsTheStamp) {
  wire::JobConfig config;
  config.code.side_files["f"] = tree_.Write("side", "1");
  EXPECT_TRUE(CheckSideStamp(PosixEnv(), config));
  AttachRecipe(WithSide("f", "side"), config);
  EXPECT_TRUE(CheckSideStamp(PosixEnv(), config));
  tree_.Write("side", "2");  // at once, and with the same size
  const Status changed = CheckSideStamp(PosixEnv(), config);
  ASSERT_FALSE(changed);
  EXPECT_THAT(changed.error().text, HasSubstr("/side has changed since the job was submitted"));
  ASSERT_TRUE(PosixEnv().RemoveFile(tree_.Path("side")));
  const Status gone = CheckSideStamp(PosixEnv(), config);
  EXPECT_TRUE(!gone && gone.error() == changed.error());
}

TEST_F(Recipes, Submission_WaitsForTheTickOfAFileThatWasJustWritten) {
  constexpr int64_t kNowMs = 1'700'000'000'500, kMs = 1'000'000;
  const auto wait = [&](int64_t age_ms) {
    return SettlingMs(
        RecipeFor({File("/future", 1, 2 * kNowMs * kMs), File("/a", 1, (kNowMs - age_ms) * kMs)}),
        kNowMs);
  };
  EXPECT_EQ(wait(5), 15);
  EXPECT_EQ(wait(21), 0);
  EXPECT_EQ(wait(500), 1500);  // a whole second
  EXPECT_EQ(wait(2500), 0);
}

TEST_F(Recipes, Labels_AreValidAndReserved_AndShowNoEnvironment) {
  std::map<std::string, std::string> given;
  for (const JobOption& row : JobOptions()) {
    if (row.job.shapes == ShapesOutput::kYes)
      given[std::string(row.option.name)] = Another(row.option);
  }
  given["file"] = "f=" + tree_.Write("side", "1");
  wire::JobConfig config;
  AttachRecipe(With(given), config);
  EXPECT_EQ(config.labels.size(), 4u);
  EXPECT_TRUE(CheckLabels("label", config.labels));
  for (const auto& [name, value] : config.labels) {
    EXPECT_TRUE(IsReservedLabel(name)) << name;
    EXPECT_EQ(value.find("blue"), std::string::npos);
  }
}

}  // namespace
}  // namespace mr::submit::outputs
