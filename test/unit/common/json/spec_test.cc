#include "common/json/spec.h"

#include <gtest/gtest.h>

namespace mr {
namespace {

TEST(ToJson, Config_HasTheUnitsOfOtherObjects) {
  wire::JobConfig config;
  config.code.plugin_name = "wordcount.so";
  config.code.job_name = "WordCount";
  config.reading.input_format = wire::InputFormat::kFixed;
  config.reading.record_bytes = 100;
  config.limits.task_timeout_ms = 1500;
  config.faults.max_failed_permille = 5;
  config.faults.backup_factor_percent = 150;
  const Json json = ToJson(config);
  EXPECT_EQ(json["plugin"], "wordcount.so");
  EXPECT_EQ(json["plugin_job"], "WordCount");
  EXPECT_EQ(json["input_format"], "fixed:100");
  EXPECT_EQ(json["split_bytes"], 64 << 20);
  EXPECT_EQ(json["task_timeout_s"], 1.5);
  EXPECT_EQ(json["max_failed_tasks"], "0.5%");
  EXPECT_EQ(json["backup_factor"], 1.5);
  EXPECT_EQ(json["shuffle_codec"], "auto");
  EXPECT_EQ(json["combine"], true);
  EXPECT_TRUE(json["output_format"].is_null()) << "the plugin decides";
}

TEST(ToJson, Spec_HasTheInputs) {
  wire::JobSpec spec;
  spec.inputs = {{"/in", "users", 9, 0, wire::Compression::kNone}};
  EXPECT_EQ(DumpJson(ToJson(spec)["inputs"]), R"([{"path":"/in","tag":"users","size_bytes":9}])");
}

}  // namespace
}  // namespace mr
