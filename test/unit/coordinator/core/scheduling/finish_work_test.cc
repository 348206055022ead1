#include "coordinator/core/scheduling/finish_work.h"

#include <gtest/gtest.h>

#include "common/base/hash.h"
#include "common/wire/codec.h"
#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

constexpr uint32_t kMaps = 10;
constexpr uint64_t kPageBytes = 1000;

// A job whose maps have published one file each.
class FinishWorkTest : public ::testing::Test {
 protected:
  FinishWorkTest() {
    while (parts_.core.JobOf(job_).stage == JobStage::kActive)
      parts_.Succeed(parts_.Ask(worker_).value());
  }

  // Asks for pages as a worker does.
  wire::FinishWork Fetch(const AttemptId& attempt) {
    wire::WorkRequest request;
    request.worker = parts_.worker(worker_).ref();
    for (std::string bytes;;) {
      request.waiting = {{attempt, bytes.size()}};
      const wire::FinishPage page = parts_.Send<wire::WorkResponse>(request).finish_page.value();
      EXPECT_LE(page.bytes.size(), kPageBytes);
      bytes += page.bytes;
      if (bytes.size() < page.total_bytes) continue;
      EXPECT_EQ(Hash64(bytes), page.checksum);
      return wire::Decode<wire::FinishWork>(bytes).value();
    }
  }

  test::CoreParts parts_;
  const JobId job_ = parts_.Submit(test::MakeSpec(kMaps, 0));
  const WorkerId worker_ = parts_.Register("w");
};

TEST_F(FinishWorkTest, ShortWork_IsInTheAssignment) {
  const wire::FinishWork work = FinishWorkFor(parts_.core, job_);
  EXPECT_FALSE(work.is_paged);
  EXPECT_EQ(work.files.size(), kMaps);
}

TEST_F(FinishWorkTest, LongWork_ComesInPages_WhichAreFreedWithTheJobsEnd) {
  const wire::FinishWork whole = FinishWorkFor(parts_.core, job_);
  parts_.core.options.finish_page_bytes = kPageBytes;
  const AttemptId attempt = *parts_.Ask(worker_);
  EXPECT_LT(wire::Encode(parts_.core.actions.replies.back().response).size(), kPageBytes);
  parts_.Advance(std::chrono::seconds(1));  // the manifest has a time, which must not change

  EXPECT_EQ(Fetch(attempt), whole);

  parts_.Succeed(attempt);
  EXPECT_FALSE(parts_.core.RunOf(job_).paged_finish);
}

TEST_F(FinishWorkTest, CommitThatBecomesACleanup_GetsOtherPages) {
  parts_.core.options.finish_page_bytes = 100;
  ASSERT_TRUE(FinishWorkFor(parts_.core, job_).is_paged);
  parts_.Send<wire::KillResponse>(wire::KillRequest{job_, {}, ""});
  EXPECT_FALSE(Fetch(*parts_.Ask(worker_)).success);
}

}  // namespace
}  // namespace mr::coordinator
