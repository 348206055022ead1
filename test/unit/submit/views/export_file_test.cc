#include "submit/views/export_file.h"

#include <gtest/gtest.h>

#include "test/support/memory_env.h"

namespace mr::submit {
namespace {

using Names = std::vector<std::string>;

class ExportFileTest : public ::testing::Test {
 protected:
  ExportFileTest() { EXPECT_TRUE(env_.CreateDirectories("/d")); }
  Names InDirectory() { return env_.ListDirectory("/d").value_or(Names{}); }

  test::MemoryEnv env_;
};

TEST_F(ExportFileTest, HasItsNameOnlyWhenComplete) {
  const auto file = ExportFile::Create(env_, "/d/a.json");
  ASSERT_TRUE(file);
  ASSERT_TRUE((*file)->Append("one "));
  EXPECT_FALSE(env_.Exists("/d/a.json"));
  ASSERT_TRUE((*file)->Append("two"));
  ASSERT_TRUE((*file)->Publish());
  EXPECT_EQ(ReadWholeFile(env_, "/d/a.json").value_or(""), "one two");
  EXPECT_EQ(InDirectory(), Names{"a.json"});
}

TEST_F(ExportFileTest, Unfinished_LeavesNothing) {
  ASSERT_TRUE(ExportFile::Create(env_, "/d/a.json"));
  EXPECT_EQ(InDirectory(), Names{});
}

TEST_F(ExportFileTest, NeverReplaces) {
  ASSERT_TRUE(ReplaceFile(env_, "/d/old", "mine"));
  EXPECT_EQ(ExportFile::Create(env_, "/d/old").error().code, ErrorCode::kAlreadyExists);
  {
    const auto file = ExportFile::Create(env_, "/d/new");
    ASSERT_TRUE(file);
    ASSERT_TRUE(ReplaceFile(env_, "/d/new", "faster"));
    EXPECT_EQ((*file)->Publish().error().code, ErrorCode::kAlreadyExists);
  }
  EXPECT_EQ(ReadWholeFile(env_, "/d/new").value_or(""), "faster");
  EXPECT_EQ(InDirectory(), (Names{"new", "old"}));
}

TEST_F(ExportFileTest, GzByName) {
  const auto file = ExportFile::Create(env_, "/d/a.gz");
  ASSERT_TRUE(file);
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE((*file)->Append("the same again\n"));
  ASSERT_TRUE((*file)->Publish());
  const std::string bytes = ReadWholeFile(env_, "/d/a.gz").value_or("");
  EXPECT_TRUE(bytes.starts_with("\x1f\x8b"));
  EXPECT_LT(bytes.size(), 1000u);
  EXPECT_EQ(bytes.size(), (*file)->size_bytes());
}

TEST(ExportFileError, NamesTheFinalPath) {
  EXPECT_EQ(ExportFile::Create(PosixEnv(), "/dev/null/a.json").error().text,
            "cannot create /dev/null/a.json: Not a directory");
}

}  // namespace
}  // namespace mr::submit
