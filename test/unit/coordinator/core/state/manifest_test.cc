#include "coordinator/core/state/manifest.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "common/json/seal.h"
#include "coordinator/core/state/split_planner.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

TEST(MakeManifest, Job_ListsInputsOutputsAndCounters) {
  JobEntry job;
  job.id = JobId{3};
  job.spec = test::MakeSpec(2, 2);
  job.spec.config.code.params["bytes"] = "\xff";  // not UTF-8
  job.plan = PlanSplits(job.spec).value();
  job.maps.resize(2);
  job.reduces.resize(2);
  job.reduces[1].completion =
      Completion{{}, wire::ReduceResult{{{"part-r-00001", 20, 2, 255}}, {}}, {}, {}};
  job.reduces[0].completion =
      Completion{{}, wire::ReduceResult{{{"part-r-00000", 10, 1, 1}}, {}}, {}, {}};

  const std::string text = MakeManifest(job, {{"words", 9}}, "1.2.3", 1'700'000'000'000);
  EXPECT_TRUE(IsSealed(text));
  const auto json = nlohmann::json::parse(text);

  EXPECT_EQ(json["v"], 2);
  EXPECT_EQ(json["job"], "j3");
  EXPECT_FALSE(json.contains("local"));
  EXPECT_EQ(json["millrace"], "1.2.3");
  EXPECT_EQ(json["input_bytes"], 200);
  EXPECT_EQ(json["size_bytes"], 30);
  EXPECT_EQ(json["records"], 3);
  EXPECT_EQ(json["files"][0]["name"], "part-r-00000");
  EXPECT_EQ(json["files"][1]["checksum"], "00000000000000ff");
  EXPECT_EQ(json["counters"]["user"]["words"], 9);
  EXPECT_EQ(json["plugin_sha256"], test::PluginHash());
  EXPECT_EQ(json["config"]["input_format"], "lines");
}

TEST(MakeManifest, LocalRun_SaysSo) {
  JobEntry job;
  job.id = JobId{JobId::kLocal + 7, 1};
  const auto json = nlohmann::json::parse(MakeManifest(job, {}, "1.2.3", 1'700'000'000'000));
  EXPECT_EQ(json["job"], "L7");
  EXPECT_EQ(json["local"], true);
}

TEST(MakeManifest, GivenUpTasks_AreNamed) {
  JobEntry job;
  job.id = JobId{3};
  job.spec = test::MakeSpec(2, 1);
  job.spec.config.faults.max_failed_permille = 505;
  job.plan = PlanSplits(job.spec).value();
  job.maps.resize(2);
  job.reduces.resize(1);
  job.maps[1].given_up = true;
  wire::Failure failure;
  failure.message = "not a number";
  job.maps[1].failures.push_back({{}, "w1", failure, 0});

  const auto json = nlohmann::json::parse(MakeManifest(job, {}, "1.2.3", 1'700'000'000'000));

  ASSERT_EQ(json["failed_tasks"].size(), 1u);
  EXPECT_EQ(json["failed_tasks"][0]["task"], "j3-m1");
  EXPECT_EQ(json["failed_tasks"][0]["input"], "/in[100,200)");
  EXPECT_EQ(json["failed_tasks"][0]["message"], "not a number");
  EXPECT_EQ(json["config"]["max_failed_tasks"], "50.5%");
}

TEST(MakeManifest, DeprecatedFields_AreLeftOutIfTheyMightNotFitInAMessage) {
  JobEntry job;
  job.reduces.resize(1);
  const auto repeats_files = [&job](size_t name_bytes) {
    const wire::OutputFile file{std::string(name_bytes, 'n'), 1, 1, 1};
    job.reduces[0].completion = Completion{{}, wire::ReduceResult{{file}, {}}, {}, {}};
    return MakeManifest(job, {}, "1", 0).find("xxh3") != std::string::npos;
  };
  EXPECT_TRUE(repeats_files(10));
  EXPECT_FALSE(repeats_files(kMaxFinishBytes / 4));
}

}  // namespace
}  // namespace mr::coordinator
