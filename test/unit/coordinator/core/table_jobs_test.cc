// What the coordinator does for jobs that read or write tables, and for --per-file.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/json/views.h"
#include "common/output/receipt.h"
#include "coordinator/core/components/can_run.h"
#include "coordinator/core/components/takeovers.h"
#include "coordinator/core/live/row_starts.h"
#include "coordinator/core/state/bad_records.h"
#include "coordinator/core/state/manifest.h"
#include "coordinator/core/state/published_files.h"
#include "coordinator/core/state/split_planner.h"
#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/one_job.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

class TableJobs : public testing::Test {
 protected:
  // Splits have 100 bytes.
  TableJobs() {
    config_.reading.input_format = wire::InputFormat::kRows;
    spec_.inputs.clear();
  }
  void Add(const std::string& path, uint64_t bytes,
           wire::Compression compression = wire::Compression::kNone) {
    spec_.inputs.push_back({path, "", bytes, 1, compression});
  }
  std::vector<std::string> Tasks() const {
    std::vector<std::string> tasks;
    const SplitPlan plan = PlanSplits(spec_).value();
    tasks.reserve(plan.size());
    for (size_t map = 0; map < plan.size(); ++map) tasks.push_back(plan.Describe(map));
    return tasks;
  }
  JobEntry Job() const {
    JobEntry job;
    job.id = JobId{3, 1};
    job.submitted_unix_ms = 1;
    job.spec = spec_;
    job.plan = PlanSplits(spec_).value();
    job.maps.resize(job.plan.size());
    return job;
  }
  bool Publishes(const std::vector<std::string>& names) const {
    std::vector<wire::OutputFile> files;
    files.reserve(names.size());
    for (const std::string& name : names) files.push_back({name, 1, 1, 1});
    return PublishedAsItShould(config_, {JobId{1}, Phase::kMap, 3}, files);
  }
  static std::string ErrorText(const Status& status) { return status ? "" : status.error().text; }

  wire::JobSpec spec_ = test::MakeSpec(1, 0);
  wire::JobConfig& config_ = spec_.config;
};

TEST_F(TableJobs, Plan_CutsEachFileByItsOwnFormat) {
  Add("/a.parquet", 200);
  Add("/b.CSV", 200);
  Add("/c.jsonl.gz", 200, wire::Compression::kGzip);
  Add("/d.jsonl.gz", 200, wire::Compression::kBgzf);
  Add("/e.csv.gz", 200, wire::Compression::kBgzf);
  std::vector<std::string> expected{
      "/a.parquet[0,100)",  "/a.parquet[100,200)",  "/b.CSV[0,200)",   "/c.jsonl.gz[0,200)",
      "/d.jsonl.gz[0,100)", "/d.jsonl.gz[100,200)", "/e.csv.gz[0,200)"};
  EXPECT_EQ(Tasks(), expected);
  config_.reading.input_format = wire::InputFormat::kLines;
  config_.reading.column = "text";
  EXPECT_EQ(Tasks(), expected);

  config_.plan.split_csv = true;
  expected[2] = "/b.CSV[0,100)";
  expected.insert(expected.begin() + 3, "/b.CSV[100,200)");
  EXPECT_EQ(Tasks(), expected);
}

TEST_F(TableJobs, Guesses_AreCheckedOnlyAtCutsInCsvFiles) {
  Add("/a.parquet", 200);
  Add("/b.tsv", 300);
  Add("/c.jsonl", 200);
  config_.plan.split_csv = true;
  const auto unconfirmed = [this] {
    const JobEntry job = Job();
    const RowStarts starts(job);
    std::vector<uint32_t> maps;
    for (uint32_t map = 0; map < job.maps.size(); ++map) {
      if (!starts.IsConfirmed(map)) maps.push_back(map);
    }
    return maps;
  };
  EXPECT_THAT(unconfirmed(), testing::ElementsAre(3, 4));
  config_.reading.all_csv = true;
  EXPECT_THAT(unconfirmed(), testing::ElementsAre(1, 3, 4, 6));
}

TEST_F(TableJobs, PerFile_NeitherCutsNorPacksNorSkipsNorSorts) {
  config_.splits.per_file = config_.plan.split_csv = true;
  EXPECT_THAT(Tasks(), testing::ElementsAre("no input"));
  Add("/z", 1);
  Add("/empty", 0);
  Add("/large.csv", 950);
  Add("/a", 2);
  Add("/a", 2);
  EXPECT_THAT(Tasks(), testing::ElementsAre("/z[0,1)", "/empty[0,0)", "/large.csv[0,950)",
                                            "/a[0,2)", "/a[0,2)"));
  config_.splits.max_splits = 5;
  EXPECT_EQ(CountMaps(config_, InputList(spec_.inputs, {})).value(), 5u);
  config_.splits.max_splits = 4;
  EXPECT_THAT(PlanSplits(spec_).error().text,
              testing::HasSubstr("each of the 5 input files, but --max-splits is 4"));
}

TEST_F(TableJobs, PerFile_ReceiptNamesTheInputOfEachFile) {
  Add("/in/z.parquet", 1);
  Add("/in/a.csv", 1);
  config_.splits.per_file = true;
  JobEntry job = Job();
  const auto complete = [&job](uint32_t map, std::vector<wire::OutputFile> files) {
    wire::MapResult result;
    result.files = std::move(files);
    job.maps[map].completion = Completion{{}, result, {}, {}};
  };
  complete(0, {{"part-m-00000.parquet", 1, 1, 1}});
  complete(1, {{"part-m-00001.csv", 1, 1, 1}, {"errors-m-00001", 1, 1, 1}});

  const std::string text = MakeManifest(job, {}, "1", 1);
  const Json receipt = ParseJson(text);
  std::vector<std::string> pairs;
  for (const Json& file : receipt.at("files"))
    pairs.push_back(StrCat(file.value("name", ""), " ", file.value("input", "")));
  EXPECT_THAT(pairs,
              testing::ElementsAre("errors-m-00001 /in/a.csv", "part-m-00000.parquet /in/z.parquet",
                                   "part-m-00001.csv /in/a.csv"));
  EXPECT_EQ(ParseReceipt(text).value_or(Receipt()).files.size(), 3u);

  job.spec.config.splits.per_file = false;
  EXPECT_FALSE(ParseJson(MakeManifest(job, {}, "1", 1)).at("files").at(0).contains("input"));
}

TEST_F(TableJobs, PerFile_TooLargeAReceiptIsRefusedBeforeAnyTaskRuns) {
  test::CoreParts parts;
  parts.core.Commit(wire::VersionRaised{1});
  config_.splits.per_file = true;
  for (int i = 0; i < 8000; ++i) Add("/" + std::string(4000, 'x'), 1);
  EXPECT_THAT(parts.Refusal(wire::SubmitJobRequest{spec_, true, 1}),
              testing::HasSubstr("of these 8,000; divide the files"));
}

TEST_F(TableJobs, CheckSpec_RefusesFieldsThatDoNotFit) {
  const auto refusal = [this](auto change) {
    wire::JobSpec spec = spec_;
    change(spec.config);
    return ErrorText(CheckSpec(spec));
  };
  using testing::HasSubstr;
  EXPECT_THAT(refusal([](auto& job) { job.reading.column = "text"; }), HasSubstr("--columns"));
  EXPECT_THAT(refusal([](auto& job) { job.writing.row_group_bytes = 0; }),
              HasSubstr("--row-group-size"));
  EXPECT_THAT(refusal([](auto& job) { job.writing.page_compression = wire::Compression::kXz; }),
              HasSubstr("--compress-output"));
  EXPECT_THAT(
      refusal([](auto& job) { job.writing.output_format = static_cast<wire::OutputFormat>(5); }),
      HasSubstr("--output-format"));
  config_.splits.per_file = true;
  config_.writing.output_format = wire::OutputFormat::kParquet;
  config_.writing.page_compression = wire::Compression::kSnappy;
  EXPECT_EQ(ErrorText(CheckSpec(spec_)), "");
  EXPECT_THAT(refusal([](auto& job) { job.shuffle.reducers = 2; }), HasSubstr("--per-file"));
  EXPECT_THAT(refusal([](auto& job) { job.splits.task_per_split = true; }),
              HasSubstr("--task-per-split"));
  EXPECT_THAT(refusal([](auto& job) { job.splits.split_lines = 1; }), HasSubstr("--split-lines"));
  EXPECT_THAT(refusal([](auto& job) { job.splits.splits_per_file = 2; }),
              HasSubstr("--splits-per-file"));
}

TEST_F(TableJobs, MainFile_HasTheSuffixOfItsFormat) {
  config_.writing.output_compression = wire::Compression::kGzip;
  for (const char* name :
       {"part-m-00003.gz", "part-m-00003.parquet", "part-m-00003.csv.gz", "part-m-00003.tsv.gz"})
    EXPECT_TRUE(Publishes({name, "x-m-00003.parquet"})) << name;
  EXPECT_FALSE(Publishes({"part-m-00003.gz", "part-m-00003.parquet"}));
  EXPECT_FALSE(Publishes({"part-m-00003.parquet.gz"}));

  config_.writing.output_format = wire::OutputFormat::kParquet;
  EXPECT_TRUE(Publishes({"part-m-00003.parquet"}));
  EXPECT_FALSE(Publishes({"part-m-00003.gz"}));
  config_.writing.output_format = wire::OutputFormat::kJsonLines;
  EXPECT_TRUE(Publishes({"part-m-00003.gz"}));
  EXPECT_FALSE(Publishes({"part-m-00003.parquet"}));
}

TEST_F(TableJobs, FinishTask_NeedsTheParquetModuleOnlyToRewriteParts) {
  Add("/a.jsonl", 200);
  config_.writing.output_format = wire::OutputFormat::kParquet;
  config_.plan.infers_output_schema = config_.plan.needs_parquet = true;
  config_.plan.needs_minor = 2;
  JobEntry job = Job();
  job.success = true;
  const auto complete = [&job](uint32_t map, uint64_t schema_hash) {
    wire::MapResult result;
    result.files.push_back({StrCat("part-m-0000", map, ".parquet"), 1, 1, 1, "", schema_hash});
    job.maps[map].completion = Completion{{}, result, {}, {}};
  };
  test::CoreParts parts;
  Worker bare;
  bare.alive = true;
  bare.info.slots = 1;
  bare.info.minor = 2;
  bare.info.has_parquet = false;
  complete(0, 2);
  complete(1, 2);
  EXPECT_TRUE(CanRun(parts.core, job, Phase::kFinish, bare));
  complete(1, 6);
  EXPECT_FALSE(CanRun(parts.core, job, Phase::kFinish, bare));
  job.success = false;
  EXPECT_TRUE(CanRun(parts.core, job, Phase::kFinish, bare));
}

TEST_F(TableJobs, ProtocolZero_NeitherStoresNorReadsThem) {
  test::CoreParts parts;
  Add("/a.parquet", 1);
  EXPECT_THAT(parts.Refusal(wire::SubmitJobRequest{spec_, false, 1}),
              testing::HasSubstr("the cluster runs with 1.0"));

  parts.core.Commit(wire::VersionRaised{1});
  const JobId id = parts.Send<wire::SubmitJobResponse>(wire::SubmitJobRequest{spec_, false, 1}).job;
  EXPECT_EQ(
      parts.Send<wire::GetSpecResponse>(wire::GetSpecRequest{id}).spec.config.plan.needs_minor, 1u);
  Asker old{"old", 8, 1};
  old.minor = 0;
  parts.clients.Handle(old, wire::GetSpecRequest{id});
  EXPECT_THAT(std::get<wire::ErrorResponse>(parts.core.actions.replies.back().response.body).text,
              testing::HasSubstr("this program speaks 1.0. Upgrade it"));
}

TEST_F(TableJobs, Resume_ComparesWhatMapsReadButNotWhatReducesWrite) {
  wire::JobSpec spec = test::MakeSpec(1, 1);
  test::OneJob one(spec);
  one.Record(wire::JobFinishing{test::OneJob::kId, false, true, "killed"});
  one.Record(wire::JobEnded{test::OneJob::kId, 1, ""});
  const auto note = [&] { return Takeovers().Find(spec, *PlanSplits(spec), one.state, {}).note; };
  spec.config.resume_from = test::OneJob::kId;
  spec.config.writing.output_format = wire::OutputFormat::kParquet;
  spec.config.writing.page_compression = wire::Compression::kSnappy;
  spec.config.writing.row_group_bytes = 5;
  spec.config.plan.needs_parquet = true;
  spec.config.plan.needs_minor = 1;
  EXPECT_EQ(note(), "none of its map tasks had finished");
  spec.config.reading.all_csv = true;
  EXPECT_EQ(note(), "it differs in input-format");
  spec.config.reading.column = "text";
  EXPECT_EQ(note(), "it differs in columns");
}

TEST_F(TableJobs, Row_IsInFailuresAndInTheListOfBadRecords) {
  wire::Failure failure;
  EXPECT_FALSE(ToJson(failure).contains("row"));
  failure.cause = wire::FailureCause::kBadRecord;
  failure.input_path = "/a.parquet";
  failure.at_record = true;
  failure.row = 1'402'117;
  EXPECT_EQ(ToJson(failure).at("row"), 1'402'117);

  TaskEntry task;
  task.failures.push_back({{}, "w1", failure, 0});
  config_.faults.skip_bad_records = 1;
  wire::MapResult result;
  result.skipped = FindBadRecords(config_.faults, task).skip;
  const std::string line =
      BadRecordText(config_.code, {JobId{1}, Phase::kMap, 0}, {{}, result, {}, {}});
  EXPECT_EQ(ParseJson(line).at("row"), 1'402'117);
}

}  // namespace
}  // namespace mr::coordinator
