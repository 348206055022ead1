#include "coordinator/core/state/output_owners.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace mr::coordinator {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

wire::JobConfig WritingTo(const std::string& output_dir, uint32_t stage = 0, uint32_t stages = 0) {
  wire::JobConfig config;
  config.writing.output_dir = output_dir;
  config.stage = stage;
  config.stages = stages;
  return config;
}

class OutputOwnersTest : public testing::Test {
 protected:
  JobEntry& Add(wire::JobConfig config, JobStage stage) {
    JobEntry job;
    job.id = JobId{state_.jobs.size() + 1, 100 + state_.jobs.size()};
    job.spec.config = std::move(config);
    job.stage = stage;
    job.success = stage == JobStage::kEnded;
    return state_.jobs.emplace(job.id, job).first->second;
  }
  std::string Refusal(const wire::JobConfig& config, int64_t now = 0) const {
    const Status free = CheckOutputIsFree(state_, config, now);
    return free ? "" : free.error().text;
  }
  State state_;
};

TEST_F(OutputOwnersTest, StageOfAChain_OccupiesTheDirectoryOfTheWholeChain) {
  Add(WritingTo("/out/_stage1", 1, 3), JobStage::kActive);
  EXPECT_THAT(Refusal(WritingTo("/out")), HasSubstr("job j1 is writing to /out;"));
  EXPECT_THAT(Refusal(WritingTo("/out/_stage1", 1, 2)), HasSubstr("job j1 is writing to /out;"));
  EXPECT_THAT(Refusal(WritingTo("/out/_stage1")), HasSubstr("job j1 is writing to /out/_stage1;"));
  EXPECT_EQ(Refusal(WritingTo("/out2")), "");
  EXPECT_EQ(Refusal(WritingTo("/other/_stage1", 1, 3)), "");
}

TEST_F(OutputOwnersTest, ResolvedPaths_ShowThatItIsOneDirectory) {
  wire::JobConfig first = WritingTo("/link/_stage1", 1, 2), second = WritingTo("/data/out");
  first.plan.output_real_dir = "/data/out/_stage1";
  second.plan.output_real_dir = "/data/out";
  Add(first, JobStage::kFinishing);
  EXPECT_THAT(Refusal(second), HasSubstr("job j1 is writing to /data/out;"));
}

TEST_F(OutputOwnersTest, BetweenStages_OnlyTheChainItselfGoesOn) {
  JobEntry& job = Add(WritingTo("/out/_stage1", 1, 3), JobStage::kEnded);
  job.ended_unix_ms = 50'000;
  const wire::JobConfig next = WritingTo("/out/_stage2", 2, 3),
                        other = WritingTo("/out/_stage1", 1, 3);
  EXPECT_EQ(Refusal(next, 51'000), "");
  EXPECT_THAT(Refusal(other, 51'000), HasSubstr("the directory is free in 29 s"));
  EXPECT_EQ(Refusal(other, 50'000 + kBetweenStagesMs), "");
  EXPECT_EQ(Refusal(other, 49'000), "") << "the clock was set back";
  job.success = false;
  EXPECT_EQ(Refusal(other, 51'000), "") << "the chain ended with this stage";
  job.success = true;
  Add(WritingTo("/out", 3, 3), JobStage::kEnded).ended_unix_ms = 50'500;
  EXPECT_EQ(Refusal(other, 51'000), "") << "it was the last stage";
}

TEST_F(OutputOwnersTest, EarlierWriters_AreThoseThatLeftNothing) {
  Add(WritingTo("/out"), JobStage::kEnded);
  Add(WritingTo("/elsewhere"), JobStage::kEnded);
  Add(WritingTo("/out"), JobStage::kEnded).left_behind = "temporary files may remain";
  Add(WritingTo("/out"), JobStage::kEnded).success = false;
  EXPECT_THAT(EarlierWriters(state_, Add(WritingTo("/out"), JobStage::kActive)),
              ElementsAre(100, 103));
}

TEST_F(OutputOwnersTest, WorkDirectory_HasJobsOfItsOwn) {
  Add(WritingTo("/out"), JobStage::kActive);
  EXPECT_EQ(Refusal(WritingTo("/out/_work/a")), "");
  Add(WritingTo("/two/_work/a"), JobStage::kActive);
  EXPECT_EQ(Refusal(WritingTo("/two")), "");
  EXPECT_EQ(Refusal(WritingTo("/two/_work/b")), "");
  EXPECT_THAT(Refusal(WritingTo("/two/_work/a")), testing::StartsWith("job j2 is writing to "));
}

}  // namespace
}  // namespace mr::coordinator
