// Sinks that take rows, with real output files. test/system/tables/table_output_test.sh has whole
// jobs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/io/parquet_module.h"
#include "test/support/fault_env.h"
#include "test/unit/worker/testutil/c_jobs.h"
#include "worker/output/output_layout.h"
#include "worker/table/column_builder.h"
#include "worker/table/json_rows.h"
#include "worker/userjob/output_sinks.h"

namespace mr::worker::test {
namespace {

using table::Column;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;
using wire::FailureCause;

// A table with one text column.
struct Words {
  explicit Words(const std::vector<std::string>& values, const std::string& name = "word")
      : columns(Column::Of("", "+s", false, {Column::Of(name, "u", false)})),
        schema(columns),
        rows(columns) {
    for (const std::string& value : values) {
      rows.child(0).AppendBytes(value);
      rows.EndStruct();
    }
  }
  int WriteTo(mr_sink* sink) { return sink->write_batch(sink, &schema.get(), &rows.View()); }

  Column columns;
  table::ExportedSchema schema;
  table::ColumnBuilder rows;
};

class RowSinks : public testing::Test {
 protected:
  RowSinks() {
    config_.writing.output_dir = scratch_ / "rows";
    config_.writing.output_format = wire::OutputFormat::kJsonLines;
    fixture_.assignment.attempt.task = {JobId{1, 1}, Phase::kMap, 3};
    fixture_.box.where.phase = MR_PHASE_MAP;
    job_.output_format = "rows";
    job_.output_schema = &declared_.schema.get();
  }
  void BeFilter() {
    job_.flags = MR_JOB_KEEPS_ROWS;
    job_.output_schema = nullptr;
    config_.reading.input_format = wire::InputFormat::kRows;
    config_.writing.output_format = wire::OutputFormat::kPlugins;
  }
  // Begins an attempt with an empty output directory.
  mr_sink* Start() {
    sinks_.reset();
    writer_.reset();
    config_.writing.output_dir += "+";
    fixture_.context.counters.clear();
    writer_ = OutputWriter::Create(env_, config_, fixture_.assignment.attempt).value();
    sinks_ = std::make_unique<OutputSinks>(*writer_, fixture_.context, job_);
    return &sinks_->main();
  }
  mr_sink* To(std::string_view name) {
    return sinks_->main().named(&sinks_->main(), {name.data(), name.size()});
  }
  // `rows` must be pieces of `text`, in order.
  int Keep(mr_sink* sink, std::string_view text, const std::vector<std::string_view>& rows,
           const std::vector<uint8_t>& bitmap) {
    std::vector<mr_bytes> lines;
    size_t at = 0;
    for (const std::string_view row : rows) {
      at = text.find(row, at);
      lines.push_back({text.data() + at, row.size()});
      at += row.size();
    }
    sinks_->EnterRows({nullptr, lines, text.data() + text.size()});
    return sink->keep(sink, bitmap.data());
  }
  // The published files by name, as "RECORDS:CONTENT". Parquet is shown as its columns and JSON.
  std::map<std::string, std::string> Publish() {
    const Attempted<void> finished = sinks_->Finish(99);
    if (!finished) return {{"failure", finished.error().message}};
    EXPECT_TRUE(writer_->Finish().has_value());
    std::map<std::string, std::string> files;
    const std::vector<wire::OutputFile> published = writer_->Publish().value();
    for (const wire::OutputFile& file : published) {
      const std::string path = JoinPath(config_.writing.output_dir, file.name);
      files[file.name] = StrCat(file.record_count, ":",
                                file.name.ends_with(".parquet") ? ReadParquet(path, file.size_bytes)
                                                                : *ReadWholeFile(env_, path));
    }
    return files;
  }
  std::string ReadParquet(const std::string& path, uint64_t size) {
    const auto file = env_.OpenForRead(path).value();
    const auto reader = table::ParquetReader::Open(*file, size, {1u << 30, 1}).value();
    std::string text;
    for (const Column& column : reader->columns().children) text += StrCat("[", column.name, "]");
    if (reader->row_groups().empty()) return text;
    EXPECT_TRUE(reader->Select(nullptr).has_value());
    for (size_t group = 0; group < reader->row_groups().size(); ++group) {
      EXPECT_TRUE(reader->Start(group).has_value());
      while (const ArrowArray* batch = reader->Next().value())
        table::AppendJsonRows(reader->selected(), *batch, 0, batch->length, text);
    }
    return text;
  }
  void ExpectFailure(FailureCause cause, const std::string& text) {
    const Attempted<void> finished = sinks_->Finish(0);
    ASSERT_FALSE(finished.has_value()) << text;
    EXPECT_EQ(finished.error().cause, cause) << finished.error().message;
    EXPECT_THAT(finished.error().message, HasSubstr(text));
  }

  ScratchDirectory scratch_;
  AttemptFixture fixture_{scratch_.path()};
  wire::JobConfig& config_ = fixture_.assignment.config;
  wire::Counters& counters_ = fixture_.context.counters;
  mr::test::FaultEnv env_{PosixEnv()};
  Words declared_{{}};
  mr_job_def job_{};
  std::unique_ptr<OutputWriter> writer_;
  std::unique_ptr<OutputSinks> sinks_;
};

TEST_F(RowSinks, JsonLines_CountRowsAndReplacedCharacters) {
  mr_sink* sink = Start();
  EXPECT_EQ(Words({"a\nb", "\xff"}).WriteTo(sink), 0);
  EXPECT_EQ(Words({}).WriteTo(sink), 0);
  EXPECT_EQ(Words({"c"}).WriteTo(sink), 0);
  const std::string text = "{\"word\":\"a\\nb\"}\n{\"word\":\"\uFFFD\"}\n{\"word\":\"c\"}\n";
  EXPECT_THAT(Publish(), ElementsAre(Pair("part-m-00003", "3:" + text)));
  EXPECT_THAT(counters_,
              ElementsAre(Pair("mr.output_bytes", text.size()), Pair("mr.output_records", 3),
                          Pair("mr.output_replaced_utf8", 1)));
}

TEST_F(RowSinks, JsonLines_OfALargeBatchAreComplete) {
  std::vector<std::string> words;
  std::string text;
  for (int i = 0; i < 1001; ++i) {
    words.push_back(StrCat(i, std::string(300, 'x')));
    text += StrCat("{\"word\":\"", words.back(), "\"}\n");
  }
  Words(words).WriteTo(Start());
  EXPECT_TRUE(Publish()["part-m-00003"] == "1001:" + text);
}

TEST_F(RowSinks, Misuse_FailsAndSaysWhatTheOutputTakes) {
  Write(Start(), "text\n");
  ExpectFailure(FailureCause::kBadOutput, "bytes to the main output, which takes only rows");

  EXPECT_NE(Words({"a"}, "other").WriteTo(Start()), 0);
  ExpectFailure(FailureCause::kBadOutput, "column 'other' (text) where the file has 'word' (text)");

  Start();
  Write(To("notes"), "still in the window\n");
  EXPECT_NE(Words({"a"}).WriteTo(To("notes")), 0);
  ExpectFailure(FailureCause::kBadOutput, "rows to output 'notes', which takes only bytes");

  Start();
  Words({"a"}).WriteTo(To("rows"));
  Write(To("rows"), "text\n");
  ExpectFailure(FailureCause::kBadOutput, "bytes to output 'rows', which takes only rows");

  mr_sink* sink = Start();
  EXPECT_NE(sink->write_batch(sink, nullptr, nullptr), 0);
  ExpectFailure(FailureCause::kBadOutput, "write_batch() with NULL");

  EXPECT_NE(Keep(Start(), "a\n", {"a"}, {1}), 0);
  ExpectFailure(FailureCause::kBadOutput, "MR_JOB_KEEPS_ROWS");

  job_.output_format = "tsv";
  EXPECT_NE(Words({"a"}).WriteTo(Start()), 0);
  ExpectFailure(FailureCause::kBadOutput, "declare that the job writes rows");
}

TEST_F(RowSinks, WithoutADeclaredSchema_TheFirstBatchDecides) {
  job_.output_schema = nullptr;
  mr_sink* sink = Start();
  EXPECT_EQ(Words({"a"}, "first").WriteTo(sink), 0);
  EXPECT_NE(Words({"a"}, "second").WriteTo(sink), 0);
  ExpectFailure(FailureCause::kBadOutput, "cannot write the main output: a batch has the column");
}

TEST_F(RowSinks, FormatThatDoesNotFitTheJob_IsNotRetried) {
  config_.writing.output_format = wire::OutputFormat::kTsv;
  Start();
  ExpectFailure(FailureCause::kBadParameter, "parquet, jsonl or csv");
  config_.writing.output_format = wire::OutputFormat::kParquet;
  job_.flags = MR_JOB_KEEPS_ROWS;
  Start();
  ExpectFailure(FailureCause::kBadParameter, "leave out --output-format");
  job_.output_format = "tsv";
  Start();
  ExpectFailure(FailureCause::kBadParameter, "writes no rows");
}

TEST_F(RowSinks, NamedOutputs_AreCheckedBeforeTheyHaveAFile) {
  Start();
  EXPECT_EQ(To("a/b"), nullptr);
  ExpectFailure(FailureCause::kBadOutput, "cannot name an output");
  Start();
  for (size_t i = 0; i < kNamedOutputsMax; ++i) ASSERT_NE(To(StrCat("n", i)), nullptr);
  EXPECT_EQ(To("more"), nullptr);
  ExpectFailure(FailureCause::kFatal, "above the limit");
}

TEST_F(RowSinks, Keep_CopiesLinesWithTheirOwnEnds) {
  BeFilter();
  mr_sink* sink = Start();
  ASSERT_TRUE(sinks_->EnterFile({}).has_value());
  Keep(sink, "a \r\nb\n\nc\nd\ne\nf\ng\nh\ni\n", {"a ", "b", "c", "d", "e", "f", "g", "h", "i"},
       {0b0010'0111, 1});
  // The line end behind the text is not part of the file.
  Keep(sink, std::string_view("j\nk\n").substr(0, 3), {"j", "k"}, {0b1111'1110});
  EXPECT_THAT(Publish(), ElementsAre(Pair("part-m-00003", "6:a \r\nb\nc\nf\ni\nk")));
  EXPECT_EQ(counters_["mr.output_records"], 6);
}

TEST_F(RowSinks, Keep_GivesEachCsvOutputTheHeadWhichIsNoRecord) {
  BeFilter();
  wire::MapWork work;
  work.splits.emplace_back().file.path = "/in/a.TSV.gz";
  fixture_.assignment.work = work;
  mr_sink* sink = Start();
  ASSERT_TRUE(
      sinks_->EnterFile({table::FileFormat::kCsv, nullptr, std::string("x\ty\r")}).has_value());
  const std::string_view text = "\"1\n\"\t2\r3\t4\r\r\n";
  Keep(sink, text, {"\"1\n\"\t2", "3\t4"}, {0b01});
  Keep(To("rest"), text, {"\"1\n\"\t2", "3\t4"}, {0b10});
  Words({"a"}).WriteTo(To("words"));
  EXPECT_THAT(Publish(), ElementsAre(Pair("part-m-00003.tsv", "1:x\ty\r\"1\n\"\t2\r"),
                                     Pair("rest-m-00003.tsv", "1:x\ty\r3\t4\r\r\n"),
                                     Pair("words-m-00003", "1:{\"word\":\"a\"}\n")));
}

TEST_F(RowSinks, Filter_WithoutAnInputHasAnEmptyPart) {
  BeFilter();
  Start();
  EXPECT_THAT(Publish(), ElementsAre(Pair("part-m-00003", "0:")));
}

TEST_F(RowSinks, Filter_RefusesOtherWritesAndASecondFile) {
  BeFilter();
  mr_sink* sink = Start();
  ASSERT_TRUE(sinks_->EnterFile({}).has_value());
  EXPECT_THAT(sinks_->EnterFile({}).error().message, HasSubstr("--per-file"));
  EXPECT_NE(Words({"a"}).WriteTo(sink), 0);
  ExpectFailure(FailureCause::kBadOutput, "takes only rows of its input");

  sink = Start();
  ASSERT_TRUE(sinks_->EnterFile({}).has_value());
  fixture_.box.where.phase = MR_PHASE_FINISH;
  EXPECT_NE(Keep(sink, "a\n", {"a"}, {1}), 0);
  ExpectFailure(FailureCause::kBadOutput, "outside map()");
}

class ParquetSinks : public RowSinks {
 protected:
  void SetUp() override {
    if (const auto module = FindParquetModule(); !module) GTEST_SKIP() << module.error().text;
    config_.writing.output_format = wire::OutputFormat::kParquet;
    config_.plan.needs_parquet = true;
    config_.limits.task_memory_bytes = 256u << 20;
  }
  // Text that does not compress.
  static std::string Noise(size_t bytes) {
    std::mt19937 random(1);
    std::string text(bytes, ' ');
    for (char& c : text) c = static_cast<char>('0' + random() % 64);
    return text;
  }
};

TEST_F(ParquetSinks, NamedOutput_TakesWhatItsFirstWriteGives) {
  Words({"a", "b\xff"}).WriteTo(Start());
  Words({"c"}, "other").WriteTo(To("rows"));
  Write(To("notes"), "one\ntwo\n");
  To("unused");
  EXPECT_THAT(Publish(), ElementsAre(Pair("notes-m-00003", "2:one\ntwo\n"),
                                     Pair("part-m-00003.parquet",
                                          "2:[word]{\"word\":\"a\"}\n{\"word\":\"b\uFFFD\"}\n"),
                                     Pair("rows-m-00003.parquet", "1:[other]{\"other\":\"c\"}\n")));
  EXPECT_EQ(counters_["mr.output_records"], 5);
  EXPECT_EQ(counters_["mr.output_replaced_utf8"], 1);
}

TEST_F(ParquetSinks, TaskWithoutRows_WritesAValidFile) {
  config_.writing.output_compression = wire::Compression::kGzip;  // never applies to Parquet
  Start();
  EXPECT_THAT(Publish(), ElementsAre(Pair("part-m-00003.parquet", "0:[word]")));
  job_.output_schema = nullptr;
  Words({}, "first").WriteTo(Start());
  EXPECT_THAT(Publish(), ElementsAre(Pair("part-m-00003.parquet", "0:[first]")));
  Start();
  EXPECT_THAT(Publish(), ElementsAre(Pair("part-m-00003.parquet", "0:[empty]")));
}

TEST_F(ParquetSinks, Keep_CountsFromTheOffsetOfTheBatch) {
  BeFilter();
  Words input({"a", "b", "c", "d"});
  mr_sink* sink = Start();
  ASSERT_TRUE(
      sinks_->EnterFile({table::FileFormat::kParquet, &input.schema.get(), {}}).has_value());
  ArrowArray slice = input.rows.View();
  slice.offset = 1;
  slice.length = 3;
  sinks_->EnterRows({&slice, {}, nullptr});
  const uint8_t bitmap = 0b1111'1101;
  EXPECT_EQ(sink->keep(sink, &bitmap), 0);
  Words({"e"}).WriteTo(To("words"));
  EXPECT_THAT(Publish(), ElementsAre(Pair("part-m-00003.parquet",
                                          "2:[word]{\"word\":\"b\"}\n{\"word\":\"d\"}\n"),
                                     Pair("words-m-00003.parquet", "1:[word]{\"word\":\"e\"}\n")));
}

TEST_F(ParquetSinks, LaterAttempt_AdoptsThePublishedFileOnlyIfItIsEqual) {
  Words({"a", "b"}).WriteTo(Start());
  const auto first = Publish();
  const auto start_again = [&] {
    config_.writing.output_dir.pop_back();  // the same directory again
    ++fixture_.assignment.attempt.number;
    return Start();
  };
  Words({"a", "b"}).WriteTo(start_again());
  EXPECT_EQ(Publish(), first);

  Words({"c"}).WriteTo(start_again());
  ASSERT_TRUE(sinks_->Finish(99) && writer_->Finish());
  const wire::OutputFile other = writer_->Publish().value().at(0);
  EXPECT_EQ(other.record_count, 1u);
  EXPECT_NE(other.attempt, "") << "the finish task must publish it";
}

TEST_F(ParquetSinks, FullDiskIsRetried_ButTooSmallABudgetIsNot) {
  Words words({Noise(2u << 20)});
  mr_sink* sink = Start();
  env_.LimitSpace(1000);
  words.WriteTo(sink);
  ExpectFailure(FailureCause::kDiskFull, "");

  env_.Heal();
  config_.limits.task_memory_bytes = 4u << 20;
  words.WriteTo(Start());
  ExpectFailure(FailureCause::kBadParameter, "--task-memory");
}

}  // namespace
}  // namespace mr::worker::test
