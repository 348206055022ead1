#include "worker/task/tools/law_sample.h"

#include <gtest/gtest.h>

#include "test/support/memory_env.h"

namespace mr::worker {
namespace {

constexpr uint64_t kAll = 1u << 20;

class SampleInputsTest : public testing::Test {
 protected:
  wire::InputFile Add(const std::string& path, std::string_view text) {
    EXPECT_TRUE(ReplaceFile(env_, path, text));
    wire::InputFile file;
    file.path = path;
    file.size_bytes = text.size();
    return file;
  }
  std::vector<mr::test::Input> Sample(const std::vector<wire::InputFile>& files,
                                      uint64_t file_bytes, uint64_t total_bytes = kAll) {
    const auto sample = SampleInputs(env_, config_, files, {file_bytes, total_bytes});
    EXPECT_TRUE(sample) << sample.error().text;
    return sample ? sample->inputs : std::vector<mr::test::Input>();
  }

  mr::test::MemoryEnv env_;
  wire::JobConfig config_;
};

TEST_F(SampleInputsTest, SmallFile_IsItsOwnSample) {
  const auto inputs = Sample({Add("/a", "\xef\xbb\xbfone\r\n\ntwo\r\n")}, kAll);
  ASSERT_EQ(inputs.size(), 1u);
  EXPECT_EQ(inputs[0].name, "/a");
  EXPECT_EQ(inputs[0].text, "\xef\xbb\xbfone\r\n\ntwo\n") << "offsets are those of the file";
}

TEST_F(SampleInputsTest, TakesWholeRecords) {
  const auto inputs = Sample({Add("/a", "one\ntwo\nthree\n")}, 9);
  EXPECT_EQ(inputs[0].text, "one\ntwo\n");
}

TEST_F(SampleInputsTest, LongRecord_IsTakenAnyway) {
  EXPECT_EQ(Sample({Add("/a", "longer than the limit\nx\n")}, 2)[0].text,
            "longer than the limit\n");
}

TEST_F(SampleInputsTest, Files_ShareTheTotal) {
  const auto inputs = Sample({Add("/a", "1\n2\n3\n4\n"), Add("/b", "5\n6\n7\n")}, kAll, 8);
  ASSERT_EQ(inputs.size(), 2u);
  EXPECT_EQ(inputs[0].text, "1\n2\n");
  EXPECT_EQ(inputs[1].text, "5\n6\n");
}

TEST_F(SampleInputsTest, Blocks_AreReadAsLines) {
  config_.reading.input_format = wire::InputFormat::kBlocks;
  EXPECT_EQ(Sample({Add("/a", "one\ntwo\nthree\n")}, 9)[0].text, "one\ntwo\n");
}

TEST_F(SampleInputsTest, Column_GivesItsValuesWithoutNulls) {
  config_.reading.column = "text";
  const wire::InputFile file = Add("/a", R"({"text":"one\ntwo"})"
                                         "\n{}\n"
                                         R"({"text":""})"
                                         "\n");
  const auto sample = SampleInputs(env_, config_, {file}, {kAll, kAll});
  ASSERT_TRUE(sample) << sample.error().text;
  EXPECT_EQ(sample->inputs[0].text, "one\ntwo\xff\xff\xff\xff");
  const std::vector<RowPlace>& places = sample->converted.at("/a");
  ASSERT_EQ(places.size(), 2u);
  EXPECT_EQ(places[1].text_offset, 9u);
  EXPECT_EQ(places[1].file_offset, 23u);
  config_.reading.input_format = wire::InputFormat::kBlocks;
  EXPECT_EQ(Sample({file}, kAll)[0].text, "one\ntwo\n\n");
}

TEST_F(SampleInputsTest, TextTables_StayAsTheyAre) {
  config_.reading.input_format = wire::InputFormat::kRows;
  const auto inputs =
      Sample({Add("/a.csv", "host,n\n\"a\nb\",1\nc,2\n"), Add("/b", "{\"host\": \"c\"}\n")}, 15);
  ASSERT_EQ(inputs.size(), 2u);
  EXPECT_EQ(inputs[0].text, "host,n\n\"a\nb\",1\n");
  EXPECT_TRUE(inputs[0].is_csv);
  EXPECT_EQ(inputs[1].text, "{\"host\": \"c\"}\n");
  EXPECT_FALSE(inputs[1].is_csv);
}

}  // namespace
}  // namespace mr::worker
