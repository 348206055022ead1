// Tests which files in an output directory belong to Millrace.
#include "common/output/contents.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/output/announcement.h"
#include "test/support/memory_env.h"

namespace mr::test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// The receipt of a job with one part of `bytes` and one file of bad records.
std::string ReceiptOf(size_t bytes) {
  return StrCat(
      R"({"v": 2, "job": "j1", "nonce": "1", "millrace": "1", "bad_records": [)",
      R"({"name": "_bad/part-m-00000.jsonl", "size_bytes": 3, "records": 1, "checksum": "1"}], )",
      R"("files": [{"name": "part-r-00000", "records": 1, "checksum": "1", "size_bytes": )", bytes,
      "}]}");
}

void WriteOutput(MemoryEnv& env, const std::string& out) {
  env.Write(out + "/part-r-00000", "a 1\n");
  env.Write(out + "/_SUCCESS", ReceiptOf(4));
  env.Write(out + "/_bad/part-m-00000.jsonl", "{}\n");
}

TEST(InspectOutput, OfAFinishedJob_IsAllOwn) {
  MemoryEnv env;
  WriteOutput(env, "/out");
  env.Write("/out/.millrace/j2/x", "temporary");
  env.Write("/out/.nfs000000000001", "removed, and still open somewhere");
  const auto contents = InspectOutput(env, "/out");
  ASSERT_TRUE(contents.has_value());
  EXPECT_THAT(contents->own, ElementsAre("_SUCCESS", "_bad", "part-r-00000"));
  EXPECT_THAT(contents->foreign, IsEmpty());
  EXPECT_TRUE(CheckReplaceable("/out", *contents).has_value());
}

TEST(InspectOutput, WithAFileOfTheUser_NamesIt) {
  for (const char* name : {"notes.txt", "_bad/notes.txt", "part-r-00001", "sub/deep/file",
                           "_stage1/main.c", "_stage2"}) {
    MemoryEnv env;
    WriteOutput(env, "/out");
    env.Write(StrCat("/out/", name), "mine");
    const auto contents = InspectOutput(env, "/out");
    ASSERT_TRUE(contents.has_value());
    const std::string shown = std::string(name).starts_with("sub/") ? "sub" : name;
    EXPECT_THAT(contents->foreign, ElementsAre(shown));
    EXPECT_THAT(CheckReplaceable("/out", *contents).error().text, HasSubstr(shown));
  }
}

TEST(InspectOutput, WithAPartThatHasChanged_CallsItForeign) {
  MemoryEnv env;
  WriteOutput(env, "/out");
  env.Write("/out/part-r-00000", "a 1\nadded by hand\n");
  EXPECT_THAT(InspectOutput(env, "/out")->foreign, ElementsAre("part-r-00000"));
}

// A file that is newer than the receipt is compared with it. A copy counts as output, an edited
// file belongs to the user.
TEST(InspectOutput, WithAPartOfTheSameSizeButNewer_ComparesTheContent) {
  MemoryEnv env;
  const std::string content = "a 1\n";
  char checksum[17] = {};
  std::snprintf(checksum, sizeof checksum, "%016llx",
                static_cast<unsigned long long>(Hash64(content)));
  env.Write("/out/_SUCCESS",
            StrCat(R"({"v": 2, "job": "j1", "nonce": "1", "millrace": "1", "bad_records": [],
    "files": [{"name": "part-r-00000", "records": 1, "size_bytes": 4, "checksum": ")",
                   checksum, R"("}]})"));
  env.Write("/out/part-r-00000", content);
  EXPECT_THAT(InspectOutput(env, "/out")->foreign, IsEmpty());
  env.Write("/out/part-r-00000", "a 2\n");
  EXPECT_THAT(InspectOutput(env, "/out")->foreign, ElementsAre("part-r-00000"));
}

// Other engines use the same file names, and may write no _SUCCESS.
TEST(InspectOutput, WithoutReceipt_NamesProveNothing) {
  MemoryEnv env;
  env.Write("/cut/part-r-00000", "x");
  EXPECT_THAT(InspectOutput(env, "/cut")->own, IsEmpty());
  EXPECT_THAT(InspectOutput(env, "/cut")->foreign, ElementsAre("part-r-00000"));
  env.Write("/hadoop/_SUCCESS", "");
  env.Write("/hadoop/part-r-00000", "x");
  EXPECT_THAT(InspectOutput(env, "/hadoop")->foreign, ElementsAre("_SUCCESS", "part-r-00000"));
}

// The job was killed after it had published one of its files.
TEST(InspectOutput, OfAJobThatDidNotEnd_OwnsWhatItAnnounced) {
  MemoryEnv env;
  env.Write("/out/part-r-00000", "published");
  env.Write("/out/_SUCCESS", ReceiptOf(4));  // from the previous output
  const FileStat stat = *env.Stat("/out/part-r-00000");
  env.Write("/out/notes", "mine");
  env.Write("/out/.millrace/j1-1/j1-r0.0@1/announced",
            FormatAnnouncement({{{"part-r-00000", 9, 1, 7}, stat.inode, stat.mtime_ns}}));
  EXPECT_THAT(InspectOutput(env, "/out")->own, ElementsAre("_SUCCESS", "part-r-00000"));
  EXPECT_THAT(InspectOutput(env, "/out")->foreign, ElementsAre("notes"));
  env.Write("/out/part-r-00000", "replaced!");  // a different file of the same size
  EXPECT_THAT(InspectOutput(env, "/out")->foreign, ElementsAre("notes", "part-r-00000"));
}

TEST(InspectOutput, StagesOfTheRunningChain_DoNotCount) {
  MemoryEnv env;
  env.Write("/out/_stage1/whatever", "x");
  WriteOutput(env, "/out/_stage2");
  EXPECT_THAT(InspectOutput(env, "/out", 1)->own, ElementsAre("_stage2"));
  EXPECT_THAT(InspectOutput(env, "/out", 1)->foreign, IsEmpty());
  EXPECT_THAT(InspectOutput(env, "/out", 0)->foreign, ElementsAre("_stage1/whatever"));
  EXPECT_THAT(InspectOutput(env, "/nothing")->own, IsEmpty());
}

TEST(RemoveOutput, LeavesFilesOfTheUser) {
  MemoryEnv env;
  WriteOutput(env, "/a");
  WriteOutput(env, "/b");
  env.Write("/b/notes", "mine");
  EXPECT_TRUE(RemoveOutput(env, "/a").has_value());
  EXPECT_FALSE(RemoveOutput(env, "/b").has_value()) << "the directory is not empty";
  EXPECT_EQ(env.Tree("/"), (std::map<std::string, std::string>{{"/b/notes", "mine"}}));
}

TEST(Announcement, Parse_ReadsWhatFormatWrote_AndSkipsWhatIsTorn) {
  const std::vector<AnnouncedFile> files{
      {{"part-r-00001", 10, 2, ~uint64_t{0}}, 17, 1'700'000'000'000'000'001},
      {{"errors-r-00001.gz", 0, 0, 1}, 18, -1}};
  const std::string text = FormatAnnouncement(files);
  EXPECT_EQ(ParseAnnouncement(text), files);
  EXPECT_EQ(ParseAnnouncement(text.substr(0, text.size() - 1)).size(), 1u);
  EXPECT_TRUE(ParseAnnouncement("one two\n1 2 x 4 5 name\n").empty());
}

TEST(RemoveOutput, WithAWorkDirectory_SparesIt) {
  MemoryEnv env;
  WriteOutput(env, "/out");
  WriteOutput(env, "/out/_work/start");
  const auto contents = InspectOutput(env, "/out");
  EXPECT_THAT(contents->own, ElementsAre("_SUCCESS", "_bad", "part-r-00000"));
  EXPECT_THAT(contents->foreign, IsEmpty());
  ASSERT_TRUE(RemoveOutput(env, "/out").has_value());
  EXPECT_FALSE(env.Exists("/out/part-r-00000"));
  EXPECT_TRUE(env.Exists("/out/_work/start/part-r-00000"));
}

TEST(InspectOutput, WithAWorkThatIsAFileOrInAStageOfAChain_CallsItForeign) {
  MemoryEnv env;
  env.Write("/out/_work", "mine");
  WriteOutput(env, "/out/_stage1");
  WriteOutput(env, "/out/_stage1/_work/start");
  EXPECT_THAT(InspectOutput(env, "/out")->foreign, ElementsAre("_stage1/_work", "_work"));
}

}  // namespace
}  // namespace mr::test
