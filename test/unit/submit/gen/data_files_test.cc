#include "submit/gen/data_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/output/data_manifest.h"
#include "submit/gen/kinds.h"
#include "test/unit/submit/gen/gen_testing.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

using ::testing::HasSubstr;

class DataFilesTest : public ::testing::Test {
 protected:
  // Writes a small data set and its manifest to the directory "data".
  void Write() {
    DataRequest request;
    request.size_bytes = 50'000;
    const Dataset data = TeraData(request);
    ASSERT_TRUE(env_.CreateDirectories(directory_).has_value());
    const Result<Json> content =
        WriteData(env_, directory_, data, CutIntoFiles(data, 3, Sizes::kEven, 1), [](uint64_t) {});
    ASSERT_TRUE(content.has_value()) << content.error().text;
    Json manifest = JsonLine("gen");
    manifest.update(*content);
    tree_.Write("data/manifest.json", DumpJson(manifest));
  }
  // Why the directory is not an unchanged data set; empty if it is.
  std::string Problem() {
    const Status old = CheckIsOldData(env_, directory_, env_.ListDirectory(directory_).value());
    return old ? "" : old.error().text;
  }

  Env& env_ = PosixEnv();
  const TemporaryTree tree_;
  const std::string directory_ = tree_.Path("data");
};

TEST_F(DataFilesTest, WriteData_CountsWhatItHasWritten) {
  Write();
  const Result<Json> manifest = ReadManifest(env_, directory_);
  ASSERT_TRUE(manifest.has_value()) << manifest.error().text;
  EXPECT_EQ((*manifest)["files"], 3);
  EXPECT_EQ((*manifest)["size_bytes"], 50'000);
  EXPECT_EQ((*manifest)["records"], 500);
  std::string text;
  for (const char* name : {"part-00000", "part-00001", "part-00002"})
    text += ReadWholeFile(env_, tree_.Path(std::string("data/") + name)).value();
  EXPECT_TRUE(text == MakeData("tera", 50'000).text);
}

TEST_F(DataFilesTest, CheckIsOldData_OnlyIfNothingHasChanged) {
  Write();
  EXPECT_EQ(Problem(), "");
  tree_.Write("data/notes.txt", "mine");
  EXPECT_THAT(Problem(), HasSubstr("contains files that mrsubmit gen did not write: notes.txt"));
  ASSERT_TRUE(env_.RemoveFile(tree_.Path("data/notes.txt")).has_value());
  const std::string part = ReadWholeFile(env_, tree_.Path("data/part-00001")).value();
  tree_.Write("data/part-00001", std::string(part.size(), 'x'));
  EXPECT_THAT(Problem(), HasSubstr("has changed since mrsubmit gen wrote it"));
}

TEST_F(DataFilesTest, ReadManifest_RefusesOtherFiles) {
  for (const char* text : {"", "{}", "{\"v\":2,\"type\":\"gen\",", "{\"type\":\"gen\"}"}) {
    tree_.Write("data/manifest.json", text);
    EXPECT_FALSE(ReadManifest(env_, directory_).has_value()) << text;
    EXPECT_NE(Problem(), "") << text;
  }
  tree_.Write("data/manifest.json", R"({"v":2,"type":"gen","files":"none","size_bytes":-1})");
  EXPECT_EQ(Problem(), "");
}

}  // namespace
}  // namespace mr::submit
