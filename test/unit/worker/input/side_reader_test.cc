// mr_task.read_side, as a plugin in C calls it from map(). test/system/tables/side_table_test.sh
// has the other formats, and the outputs of real jobs.
#include "worker/input/side_reader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/strings.h"
#include "test/unit/worker/testutil/c_jobs.h"
#include "worker/table/json_rows.h"
#include "worker/table/schema.h"
#include "worker/userjob/user_job.h"

namespace mr::worker::test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SideReaderTest : public testing::Test {
 protected:
  SideReaderTest() {
    current = this;
    job_.size = sizeof job_;
    job_.create = [](const mr_task* task) -> void* {
      current->task_ = task;
      return current;
    };
    job_.map = [](void*, const mr_records*, mr_sink*) { return current->ReadInMap(); };
    job_.tagged_schemas = &tagged_;
    job_.tagged_schema_count = 1;
    fixture_.context.read_side = ReadSideTable;
  }

  void Write(const std::string& name, std::string_view text) {
    ASSERT_TRUE(PosixEnv().CreateDirectories(ParentPath(scratch_ / name)));
    ASSERT_TRUE(ReplaceFile(PosixEnv(), scratch_ / name, text));
  }
  void WriteId(const std::string& name, int id) { Write(name, StrCat("{\"id\":", id, "}\n")); }

  // Returns the ids that map() has got, or the message of its failure.
  std::string Read(const std::string& path, uint32_t part = MR_ALL_PARTS) {
    fixture_.assignment.config.code.side_files["table"] = scratch_ / path;
    part_ = part;
    ids_.clear();
    places_.clear();
    const auto job = UserJob::Create(job_, fixture_.context);
    const mr_bytes line{"line", 4};
    mr_records records{};
    records.count = 1;
    records.records = &line;
    fixture_.box.where.record_data = line.data;
    mr_sink sink{};
    const Attempted<void> mapped = (*job)->Map(records, sink);
    if (mapped) return Join(ids_, " ");
    failure_ = mapped.error();
    return failure_.message;
  }

  int ReadInMap() {
    const mr_side_callback callback{sizeof callback,
                                    this,
                                    [](void* self, const mr_side_rows* rows) {
                                      return static_cast<SideReaderTest*>(self)->Take(*rows);
                                    },
                                    nullptr,
                                    {},
                                    {}};
    memory_limit_ = task_->memory_limit;
    result_ = task_->read_side(task_->host, {name_.data(), name_.size()}, part_, &callback);
    EXPECT_EQ(task_->where->phase, MR_PHASE_MAP);
    return MR_OK;  // a failure of the table counts even so
  }

  int Take(const mr_side_rows& rows) {
    EXPECT_EQ(task_->where->phase, MR_PHASE_MAP) << "a crash here is the job's fault";
    EXPECT_EQ(rows.schema, &schema_.get());
    EXPECT_GT(fixture_.box.beat.load(), beat_) << "each batch is progress";
    beat_ = fixture_.box.beat.load();
    places_.push_back(StrCat(rows.part, " ", BaseName(View(rows.file_name)), " ", rows.first_no));
    for (int64_t i = 0; i < rows.batch->length; ++i) {
      std::string json;
      table::AppendJsonRows(columns_, *rows.batch, i, i + 1, json);
      ids_.push_back(json.substr(6, json.size() - 8));  // {"id":7}\n
    }
    return answer_;
  }

  static inline SideReaderTest* current = nullptr;  // create() has no argument for it
  const ScratchDirectory scratch_;
  AttemptFixture fixture_{scratch_ / "_attempt"};
  const table::Column columns_ =
      table::Column::Of("", "+s", false, {table::Column::Of("id", "l", false)});
  const table::ExportedSchema schema_{columns_};
  const mr_tagged_schema tagged_{sizeof tagged_, MR_TAGGED_SIDE_FILE, "table", &schema_.get()};
  mr_job_def job_{};
  const mr_task* task_ = nullptr;
  std::string name_ = "table";
  uint32_t part_ = MR_ALL_PARTS;
  int answer_ = MR_OK;  // of the callback
  int result_ = MR_OK;  // of read_side()
  uint64_t beat_ = 0;
  uint64_t memory_limit_ = 0;
  std::vector<std::string> ids_, places_;
  wire::Failure failure_;
};

TEST_F(SideReaderTest, Directory_HasTheFilesThatAnInputWouldHave) {
  WriteId("t/b.jsonl", 2);
  Write("t/a.csv", "other,id\nx,1\n");
  WriteId("t/c/deep", 3);
  Write("t/empty.jsonl", "");
  for (const char* hidden : {"t/_work/x", "t/.crc", "t/_SUCCESS"}) WriteId(hidden, 9);
  Write("t/manifest.json", R"({"v":1,"type":"gen","kind":"tsv"})");
  ASSERT_EQ(::symlink("b.jsonl", (scratch_ / "t/same").c_str()), 0);
  ASSERT_EQ(::symlink("..", (scratch_ / "t/c/up").c_str()), 0);
  EXPECT_EQ(Read("t"), "1 2 3");
  EXPECT_THAT(places_, ElementsAre("0 a.csv 0", "1 b.jsonl 0", "2 deep 0"));
  EXPECT_EQ(Read("t", 1), "2");
  EXPECT_THAT(Read("t", 4), HasSubstr("/t has 4 files"));
}

TEST_F(SideReaderTest, Patterns_ChooseFilesAndTheirOrder) {
  WriteId("t-a/1.jsonl", 1);
  WriteId("t-a/2.old", 2);
  WriteId("t-b/3.jsonl", 3);
  WriteId("t{x}/4.jsonl", 4);
  EXPECT_EQ(Read("t-a/*.jsonl"), "1");
  EXPECT_EQ(Read("t-{b,a}"), "3 1 2");
  EXPECT_EQ(Read("t-{a,b}/*.jsonl"), "1 3");
  EXPECT_EQ(Read("t{x}/*"), "4");
  EXPECT_THAT(Read("t-{a,gone}"), HasSubstr("t-gone"));
  EXPECT_THAT(Read("t-a/*.csv"), HasSubstr("has no files"));
  std::vector<std::string> many;  // together longer than a file's name may be
  for (int i = 100; i < 200; ++i) WriteId("u-" + many.emplace_back(StrCat(i)) + "/x", i);
  EXPECT_EQ(Read(StrCat("u-{", Join(many, ","), "}")), Join(many, " "));
}

TEST_F(SideReaderTest, Callback_GetsBatchesAndMayEndTheReading) {
  std::string rows;
  for (int id = 0; id < 20'000; ++id) rows += StrCat("{\"id\":", id, "}\n");
  Write("t.jsonl", rows);
  Read("t.jsonl");
  ASSERT_EQ(ids_.size(), 20'000u);
  ASSERT_GT(places_.size(), 1u);
  const std::string second = places_[1];
  answer_ = MR_STOP;
  Read("t.jsonl");
  EXPECT_EQ(result_, MR_STOP);
  EXPECT_EQ(second, StrCat("0 t.jsonl ", ids_.size()));
}

TEST_F(SideReaderTest, BadRow_IsNotBlamedOnTheRecordThatIsMapped) {
  wire::JobConfig& config = fixture_.assignment.config;
  config.faults.skip_bad_records = 5;
  config.reading.skip_header = 1;
  config.reading.all_csv = true;
  Write("t.jsonl", "{\"id\":1}\n\n{\"id\":null}\n");
  EXPECT_THAT(Read("t.jsonl"), HasSubstr("t.jsonl line 3, column id: null"));
  EXPECT_THAT(ids_, ElementsAre("1")) << "options for inputs do not apply";
  EXPECT_EQ(result_, MR_FAILED);
  EXPECT_EQ(failure_.cause, wire::FailureCause::kBadInput);
  EXPECT_FALSE(failure_.at_record);
}

TEST_F(SideReaderTest, Mistakes_AreNamed) {
  EXPECT_THAT(Read("gone"), HasSubstr("every worker must be able to read the side files"));
  WriteId("running/part-r-00000", 1);
  Write("running/.millrace/claim", "");
  EXPECT_THAT(Read("running"), HasSubstr("incomplete output: it has no _SUCCESS"));
  WriteId("t/a", 1);
  ASSERT_EQ(::mkfifo((scratch_ / "t/pipe").c_str(), 0600), 0);
  EXPECT_THAT(Read("t"), HasSubstr("t/pipe is a pipe"));
  name_ = "other";
  EXPECT_THAT(Read("t/a"), HasSubstr("side table other: the job reads it, but"));
}

TEST_F(SideReaderTest, MemoryLimit_IsNeverZero) {
  WriteId("t", 1);
  Read("t");
  EXPECT_GT(memory_limit_, 1u << 20);
  fixture_.context.memory_limit_bytes = 12345;
  Read("t");
  EXPECT_EQ(memory_limit_, 12345u);
}

}  // namespace
}  // namespace mr::worker::test
