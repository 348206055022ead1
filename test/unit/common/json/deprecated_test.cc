// The values of deprecated fields. test/compat checks that the programs print their names.
#include "common/json/deprecated.h"

#include <gtest/gtest.h>

#include "common/json/views.h"

namespace mr {
namespace {

Json Completed(JsonKind kind, Json object, const Json& extra = {}) {
  AddDeprecatedFields(kind, object, extra);
  return object;
}

wire::JobView JobWithAFailure() {
  wire::JobView job;
  job.id = {42, 7};
  job.job_name = "Totals";
  job.cpu_ms = 1001;
  job.map.total = 3;
  job.files = {{"part-r-00000", 6, 1, 0xff}};
  job.counters = {{"lines", 5}, {"mr.cpu_ms", 9}};
  wire::Failure& failure = job.failure.emplace().failure;
  failure.type = "std::range_error";
  failure.message = "too far";
  failure.record_offset = 80;
  failure.record_no = 4;
  failure.excerpt = "\xff";
  return job;
}

TEST(DeprecatedFields, OfAJob_HaveTheOldUnits) {
  const Json current = ToJson(JobWithAFailure(), 0);
  Json job = Completed(JsonKind::kJob, current);
  EXPECT_EQ(job["job"], "j42");
  EXPECT_EQ(job["cpu_ms"], 1001);
  EXPECT_EQ(job["map"]["total"], 3);
  EXPECT_TRUE(job.at("ended").is_null());
  EXPECT_EQ(job["files"][0]["bytes"], 6);
  EXPECT_EQ(job["failure"]["error"], "std::range_error: too far");
  EXPECT_EQ(job["failure"]["byte"], 80);
  RemoveDeprecatedFields(JsonKind::kJob, job);
  EXPECT_EQ(job, current);
}

TEST(DeprecatedFields, OfAFailedTask_CountRecordsFromZero) {
  const Json job = ToJson(JobWithAFailure(), 0);
  Json line =
      Completed(JsonKind::kTaskFailedLine, {{"type", "task_failed"}, {"failure", job["failure"]}});
  EXPECT_EQ(line["record"], 4);
  EXPECT_EQ(line["failure"]["record"], 5);
  EXPECT_EQ(line["error"], "std::range_error: too far");
  EXPECT_TRUE(line["excerpt"].is_string());
  EXPECT_EQ(line["type"], "task_failed");
}

TEST(DeprecatedFields, OfTheApi_NameThePluginsJobAndFlattenCounters) {
  wire::JobView view = JobWithAFailure();
  view.counters["engine"] = 1;
  Json job = Completed(JsonKind::kApiJob, ToJson(view, 0));
  EXPECT_EQ(job["job"], "Totals");
  EXPECT_EQ(job["counters"]["lines"], 5);
  EXPECT_EQ(job["counters"]["mr.cpu_ms"], 9);
  EXPECT_EQ(job["counters"]["engine"], (Json{{"cpu_ms", 9}})) << "the current field wins";
}

TEST(DeprecatedFields, OfAReceipt_AreNested) {
  Json receipt = Completed(JsonKind::kReceipt, Json::parse(R"({"v": 2, "input_files": 1,
      "input_bytes": 2, "map_tasks": 3, "reduce_tasks": 4, "size_bytes": 5, "records": 6,
      "failed_tasks": [{"message": "why"}],
      "files": [{"name": "p", "size_bytes": 5, "records": 6, "checksum": "0a"}]})"));
  EXPECT_EQ(receipt["format"], 1);
  EXPECT_EQ(receipt["input"].dump(), R"({"files":1,"bytes":2})");
  EXPECT_EQ(receipt["tasks"].dump(), R"({"map":3,"reduce":4})");
  EXPECT_EQ(receipt["output"].dump(),
            R"({"bytes":5,"records":6,"files":[{"name":"p","bytes":5,"records":6,"xxh3":"0a"}]})");
  EXPECT_EQ(receipt["failed_tasks"][0]["error"], "why");
}

TEST(DeprecatedFields, OfABadRecord_HaveTextOrHexadecimalDigits) {
  const auto line = [](const char* name, const std::string& bytes, uint64_t whole_bytes) {
    const Json excerpt{{"bytes", bytes}, {"text", JsonData(bytes, whole_bytes)}};
    return Completed(JsonKind::kBadRecord, Json::object(), {{name, excerpt}}).dump();
  };
  EXPECT_EQ(line("data", "a\tb", 3), R"({"data":"a\tb"})");
  EXPECT_EQ(line("data", "a\xc3", 9), R"({"data":"a"})") << "cut within a character";
  EXPECT_EQ(line("data", "a\xff", 2), R"({"data_hex":"61ff"})");
  EXPECT_EQ(line("key", "a", 1), R"({"key":"a"})");
  EXPECT_EQ(line("key", "a\n", 2), R"({"key_hex":"610a"})");
}

TEST(DeprecatedFields, OfAWorker_TellMoreThanItsState) {
  wire::WorkerView view;
  view.ref = {{3}, {8}};
  view.taken_out = true;
  Json worker = Completed(JsonKind::kWorker, ToJson(view), DeprecatedSourcesOf(view));
  EXPECT_EQ(worker["state"], "lost");
  EXPECT_EQ(worker["worker"], "w3");
  EXPECT_EQ(worker["alive"], false);
  EXPECT_EQ(worker["draining"], true);
  EXPECT_EQ(worker["quarantined"], false);
  EXPECT_EQ(Completed(JsonKind::kApiWorker, ToJson(view), DeprecatedSourcesOf(view))["id"], "w3@8");
}

}  // namespace
}  // namespace mr
