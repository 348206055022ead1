#include "coordinator/core/state/bad_records.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "common/base/strings.h"
#include "coordinator/core/state/manifest.h"
#include "coordinator/core/state/split_planner.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using wire::FailureCause;

wire::Failure AtOffset(FailureCause cause, uint64_t offset) {
  wire::Failure failure;
  failure.cause = cause;
  failure.message = StrCat("at ", offset);
  failure.input_path = "/in";
  failure.record_offset = offset;
  failure.record_bytes = 5;
  failure.excerpt = "bytes";
  failure.at_record = true;
  return failure;
}

wire::Failure AtKey(const std::string& excerpt, uint64_t key_bytes, uint64_t number) {
  wire::Failure failure;
  failure.cause = FailureCause::kBadRecord;
  failure.excerpt = excerpt;
  failure.record_bytes = key_bytes;
  failure.record_no = number;
  failure.at_record = true;
  return failure;
}

class FindBadRecordsTest : public testing::Test {
 protected:
  void Fail(wire::Failure failure) {
    AttemptId attempt;
    attempt.number = static_cast<uint32_t>(task_.failures.size());
    task_.failures.push_back({attempt, "w1", std::move(failure), 0});
  }
  BadRecords Find(uint32_t limit) {
    wire::JobConfig config;
    config.faults.skip_bad_records = limit;
    return FindBadRecords(config.faults, task_);
  }
  TaskEntry task_;
};

TEST_F(FindBadRecordsTest, BadRecord_IsLeftOutAtOnce) {
  Fail(AtOffset(FailureCause::kBadRecord, 7));
  const BadRecords bad = Find(1);
  ASSERT_EQ(bad.skip.size(), 1u);
  EXPECT_EQ(bad.skip[0], (wire::BadRecord{"/in", 7, 0, 5, "bytes", "at 7"}));
  EXPECT_TRUE(bad.charged.empty());
  EXPECT_FALSE(bad.newest_charged);
}

TEST_F(FindBadRecordsTest, Crash_IsLeftOutWhenItStrikesTwice) {
  for (const FailureCause cause :
       {FailureCause::kException, FailureCause::kSignal, FailureCause::kExit,
        FailureCause::kTimeout, FailureCause::kMemory}) {
    task_ = {};
    Fail(AtOffset(cause, 7));
    EXPECT_TRUE(Find(1).skip.empty());
    EXPECT_TRUE(Find(1).newest_charged) << "it may be anything";
    Fail(AtOffset(cause, 8));
    EXPECT_TRUE(Find(1).skip.empty()) << "another record";
    Fail(AtOffset(cause, 7));
    EXPECT_EQ(Find(1).skip.size(), 1u);
    EXPECT_EQ(Find(1).charged.size(), 1u) << "the one at the other record";
    EXPECT_FALSE(Find(1).newest_charged);
  }
}

TEST_F(FindBadRecordsTest, NoLimit_NothingIsLeftOut) {
  Fail(AtOffset(FailureCause::kBadRecord, 7));
  const BadRecords bad = Find(0);
  EXPECT_TRUE(bad.skip.empty());
  EXPECT_EQ(bad.charged.size(), 1u);
  EXPECT_TRUE(bad.newest_charged);
  EXPECT_FALSE(bad.used_up) << "the job did not ask for it";
}

TEST_F(FindBadRecordsTest, MoreThanTheLimit_IsCharged) {
  for (const uint64_t offset : {9, 5, 7, 7}) Fail(AtOffset(FailureCause::kBadRecord, offset));
  const BadRecords bad = Find(2);
  ASSERT_EQ(bad.skip.size(), 2u);
  EXPECT_EQ(bad.skip[0].offset, 9u)
      << "in the order of discovery, so that more failures never change it";
  EXPECT_EQ(bad.skip[1].offset, 5u);
  EXPECT_EQ(bad.charged.size(), 2u);
  EXPECT_TRUE(bad.newest_charged);
  EXPECT_TRUE(bad.used_up);
}

TEST_F(FindBadRecordsTest, OtherCausesAndPlaces_AreNoReason) {
  Fail(AtOffset(FailureCause::kBadOutput, 7));
  Fail(AtOffset(FailureCause::kBadOutput, 7));
  wire::Failure in_setup = AtOffset(FailureCause::kBadRecord, 0);
  in_setup.at_record = false;
  Fail(in_setup);
  EXPECT_TRUE(Find(5).skip.empty());
  EXPECT_EQ(Find(5).charged.size(), 3u);
}

// Otherwise a record that cannot be skipped would be retried forever.
TEST_F(FindBadRecordsTest, AgainAtTheSameRecord_IsCharged) {
  for (int i = 0; i < 3; ++i) Fail(AtOffset(FailureCause::kBadRecord, 7));
  EXPECT_FALSE(Find(5).newest_charged) << "attempts that had begun before fail there too";
  for (int i = 0; i < 4; ++i) Fail(AtOffset(FailureCause::kBadRecord, 7));
  EXPECT_EQ(Find(5).skip.size(), 1u);
  EXPECT_EQ(Find(5).charged.size(), 4u);
  EXPECT_TRUE(Find(5).newest_charged);
}

TEST_F(FindBadRecordsTest, Group_IsKnownByItsKey) {
  Fail(AtKey("ann", 3, 4));
  Fail(AtKey("ann", 3, 5));  // a map output was recomputed without an earlier record
  EXPECT_EQ(Find(9).skip.size(), 1u);
  Fail(AtKey("bob", 3, 5));
  EXPECT_EQ(Find(9).skip.size(), 2u);
  const std::string begin(256, 'x');
  Fail(AtKey(begin, 300, 6));
  Fail(AtKey(begin, 300, 7));
  EXPECT_EQ(Find(9).skip.size(), 4u) << "two keys that begin alike";
}

// A file that the user names twice is read twice, and each of its bad records is skipped twice.
TEST(CountPlaces, RecordOfAFileGivenTwice_CountsOnce) {
  const wire::BadRecord record{"/in", 120, 3, 15, "BAD", "bad"},
      elsewhere{"/in", 140, 4, 15, "BAD", "bad"}, group{"", 0, 9, 3, "ann", "bad"},
      other_group{"", 0, 9, 3, "bob", "bad"};
  EXPECT_EQ(CountPlaces({}), 0u);
  EXPECT_EQ(CountPlaces({record, record}), 1u);
  EXPECT_EQ(CountPlaces({record, elsewhere, record}), 2u);
  EXPECT_EQ(CountPlaces({group, other_group}), 2u);
}

JobEntry JobWithSkipped() {
  JobEntry job;
  job.id = JobId{3};
  job.spec = test::MakeSpec(2, 1);
  job.spec.config.faults.skip_bad_records = 4;
  job.plan = PlanSplits(job.spec).value();
  job.maps.resize(2);
  job.reduces.resize(1);
  wire::MapResult map;
  map.partition_bytes = {0};
  job.maps[0].completion = Completion{{}, map, {}, {}};
  map.skipped = {{"/in", 120, 3, 15, "BAD record here", "SIGSEGV"},
                 {"/in", 140, 4, 2, std::string("\0\xff", 2), "bad"}};
  job.maps[1].completion = Completion{{}, map, {}, {}};
  wire::ReduceResult reduce;
  // truncated within a UTF-8 character
  reduce.skipped = {{"", 0, 9, 700, std::string(510, 'k') + "\xe2\x82", "no"}};
  job.reduces[0].completion = Completion{{}, reduce, {}, {}};
  return job;
}

TEST(WhyShareIsExceeded, OnlyAJobWithBatches_MayNotSkipEverything) {
  JobEntry job = JobWithSkipped();
  EXPECT_EQ(WhyShareIsExceeded(job, Phase::kMap), "");
  job.spec.config.code.params["mr_batch_size"] = "0";
  EXPECT_THAT(WhyShareIsExceeded(job, Phase::kMap),
              testing::StartsWith("every record was skipped as bad (2 of 2)"));
  EXPECT_EQ(WhyShareIsExceeded(job, Phase::kReduce), "");
  job.maps[0].completion->counters["mr.map_input_records"] = 1;
  EXPECT_EQ(WhyShareIsExceeded(job, Phase::kMap), "");
  job.maps[1].completion.reset();
  job.maps[0].completion->counters.clear();
  EXPECT_EQ(WhyShareIsExceeded(job, Phase::kMap), "") << "there were no records";
}

TEST(BadRecordFiles, TasksThatLeftSomethingOut_HaveOneEach) {
  const JobEntry job = JobWithSkipped();
  const std::vector<wire::BadRecordFile> files = BadRecordFiles(job);
  ASSERT_EQ(files.size(), 2u);
  EXPECT_EQ(files[0].name, "part-m-00001.jsonl");
  EXPECT_EQ(files[0].text,
            "{\"task\":\"j3-m1\",\"input\":\"/"
            "in\",\"offset\":120,\"record\":4,\"record_bytes\":15,\"cause\":\"SIGSEGV\","
            "\"excerpt\":\"BAD record here\",\"bytes\":15,\"error\":\"SIGSEGV\",\"data\":\"BAD "
            "record here\"}\n"
            "{\"task\":\"j3-m1\",\"input\":\"/"
            "in\",\"offset\":140,\"record\":5,\"record_bytes\":2,\"cause\":\"bad\","
            "\"excerpt\":{\"b64\":\"AP8=\",\"text\":\"\\\\x00\\\\xff\"},\"bytes\":2,\"error\":"
            "\"bad\",\"data_hex\":\"00ff\"}\n");
  EXPECT_EQ(files[1].name, "part-r-00000.jsonl");
  const auto line = nlohmann::json::parse(files[1].text);
  EXPECT_EQ(line["record"], 10);
  EXPECT_EQ(line["record_bytes"], 700);
  EXPECT_EQ(line["excerpt"], std::string(510, 'k'));
  EXPECT_EQ(line.at("partition"), 0);
  EXPECT_EQ(line.at("group"), 9);
  EXPECT_EQ(line.at("key"), line["excerpt"]);
}

TEST(BadRecordFiles, Manifest_CountsAndNamesThem) {
  const auto json = nlohmann::json::parse(MakeManifest(JobWithSkipped(), {}, "1", 0));
  EXPECT_EQ(json["skipped_records"], 3);
  ASSERT_EQ(json["bad_records"].size(), 2u);
  EXPECT_EQ(json["bad_records"][0]["name"], "_bad/part-m-00001.jsonl");
  EXPECT_EQ(json["bad_records"][0]["records"], 2);
  EXPECT_EQ(json["bad_records"][1]["name"], "_bad/part-r-00000.jsonl");
  EXPECT_EQ(json["config"]["skip_bad_records"], 4);
}

}  // namespace
}  // namespace mr::coordinator
