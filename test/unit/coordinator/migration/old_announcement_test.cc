// A migrated job may have published parts before the upgrade, with announcements of its release.
#include <gtest/gtest.h>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/output/announcement.h"
#include "test/support/memory_env.h"
#include "worker/output/output_layout.h"

namespace mr::worker {
namespace {

class OldAnnouncementTest : public testing::Test {
 protected:
  OldAnnouncementTest() { config_.writing.output_dir = "/out"; }

  void Announce() {
    env_.Write(job_ + "/j42-r0.0@1/announced", StrCat("5 1 ", Hash64("to be"), " part-r-00000\n"));
  }
  bool IsProved() {
    const std::vector<AnnouncedFile> files = ReadAnnouncements(env_, job_).value();
    EXPECT_EQ(files.size(), 1u);
    return files.at(0).Is(env_.Stat(part_).value());
  }

  mr::test::MemoryEnv env_;
  wire::JobConfig config_;
  std::string job_ = "/out/.millrace/j42-0000000000000abc";
  const std::string part_ = "/out/part-r-00000";
};

TEST_F(OldAnnouncementTest, PublishedPart_DoesNotKeepItsJobFromContinuing) {
  env_.Write(part_, "to be");
  Announce();
  EXPECT_TRUE(IsProved());
  EXPECT_TRUE(ClaimForJob(env_, {42, 0xabc}, config_).has_value());
}

TEST_F(OldAnnouncementTest, FileWithOtherBytes_IsNotTheJobs) {
  env_.Write(part_, "or no");
  Announce();
  EXPECT_FALSE(IsProved());
  EXPECT_FALSE(ClaimForJob(env_, {42, 0xabc}, config_).has_value());
}

TEST_F(OldAnnouncementTest, SameBytesFromALaterJob_AreNotTheJobs) {
  Announce();
  env_.Write(part_, "to be");
  EXPECT_FALSE(IsProved());
}

TEST_F(OldAnnouncementTest, SameBytesInAnOutputToOverwrite_AreNotTheJobs) {
  env_.Write(part_, "to be");
  Announce();
  const std::string unpublished = job_ + "/j42-r0.0@1/part-r-00000";
  env_.Write(unpublished, "to be");
  EXPECT_FALSE(IsProved());
  ASSERT_TRUE(env_.RemoveFile(unpublished) && env_.CreateDirectories(job_ + "/old"));
  EXPECT_FALSE(IsProved());
  job_ += ".gone";
  Announce();
  EXPECT_FALSE(IsProved());
}

}  // namespace
}  // namespace mr::worker
