#include "common/options/job_command.h"

#include <gtest/gtest.h>

#include "common/options/job_options.h"

namespace mr {
namespace {

TEST(WithoutStage, Name_IsTheUsersOwn) {
  wire::JobConfig config;
  config.name = StagedName("count", 1, 2);
  config.stage = 1;
  config.stages = 2;
  EXPECT_EQ(config.name, "count (stage 1 of 2)");
  EXPECT_EQ(WithoutStage(config), "count");
  config.name = "mine";
  EXPECT_EQ(WithoutStage(config), "mine");
}

TEST(OptionWords, EachKind) {
  const auto words = [](std::string_view name, std::vector<std::string> values) {
    return OptionWords(JobOptionNamed(name).option, values);
  };
  EXPECT_EQ(words("overwrite", {"true"}), " --overwrite");
  EXPECT_EQ(words("overwrite", {"false"}), "");
  EXPECT_EQ(words("overwrite", {}), "");
  EXPECT_EQ(words("tie", {"true"}), " --tie");
  EXPECT_EQ(words("tie", {"5s"}), " --tie=5s");
  EXPECT_EQ(words("name", {"a b"}), " --name 'a b'");
  EXPECT_EQ(words("param", {"a=1", "b=2"}), " --param a=1 --param b=2");
}

TEST(SubmitCommand, NamesWhatIsNotTheDefault) {
  wire::JobSpec spec;
  wire::JobConfig& config = spec.config;
  config.code.plugin_name = "words.so";
  config.name = config.code.job_name = "Count";
  config.writing.output_dir = "/my out";
  config.code.params = {{"min", "3"}};
  config.code.environment = {{"TOKEN", "secret"}};
  config.faults.max_attempts = 7;
  spec.inputs.resize(2);
  spec.inputs[0].path = "/in/a";
  spec.inputs[1].path = "/in/b";
  EXPECT_EQ(SubmitCommand(JobId{42}, spec),
            "mrsubmit run words.so:Count /in/a /in/b -o '/my out' --reducers 1 --param min=3 "
            "--input-format lines --max-attempts 7 --env TOKEN");
  spec.inputs[1].tag = "right";
  EXPECT_EQ(SubmitCommand(JobId{42}, spec).substr(0, 51),
            "mrsubmit run words.so:Count -I /in/a -I right=/in/b");
}

TEST(SubmitCommand, TooManyInputs_AreTakenFromTheJob) {
  wire::JobSpec spec;
  spec.config.writing.output_dir = "/out";
  spec.config.writing.overwrite = true;
  spec.inputs.resize(101);
  EXPECT_EQ(SubmitCommand(JobId{42}, spec), "mrsubmit run --like j42 -o /out --overwrite");
  spec.inputs.resize(1);
  spec.inputs[0].path = "/gr\xfc\xdf";
  EXPECT_EQ(SubmitCommand(JobId{42}, spec), "mrsubmit run --like j42 -o /out --overwrite");
  EXPECT_EQ(SubmitCommand(JobId{JobId::kLocal + 7}, spec),
            "mrsubmit describe L7 --spec >L7.toml; mrsubmit run --local --spec L7.toml");
}

}  // namespace
}  // namespace mr
