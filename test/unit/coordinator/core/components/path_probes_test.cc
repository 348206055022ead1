#include "coordinator/core/components/path_probes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/unit/coordinator/support/one_job.h"

namespace mr::coordinator {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class PathProbesTest : public testing::Test {
 protected:
  Time now() const { return one_.clock.Read().mono; }
  wire::ProbePathResponse Collect() const { return probes_.Collect(kProbe.id, one_.workers); }

  static inline const wire::PathProbe kProbe{7, "/data/.mr-probe-7"};
  test::OneJob one_{1, 1};
  const WorkerId a_ = one_.AddWorker("a"), b_ = one_.AddWorker("b");
  PathProbes probes_;
};

TEST_F(PathProbesTest, EachWorkerIsAskedUntilItAnswers) {
  ASSERT_TRUE(probes_.Begin(kProbe, now()));
  EXPECT_THAT(Collect().awaited, ElementsAre("a", "b"));
  EXPECT_THAT(probes_.OpenFor(a_, now()), ElementsAre(kProbe));
  probes_.Answered(a_, {{kProbe.id, "text", "", 5, 1}});
  EXPECT_THAT(probes_.OpenFor(a_, now()), IsEmpty());
  EXPECT_THAT(probes_.OpenFor(b_, now()), ElementsAre(kProbe));
  ASSERT_TRUE(probes_.Begin(kProbe, now())) << "the client repeats its request";
  EXPECT_THAT(Collect().awaited, ElementsAre("b"));
  ASSERT_EQ(Collect().workers.size(), 1u);
  EXPECT_EQ(Collect().workers[0].file.text, "text");
  // The client has given up.
  EXPECT_THAT(probes_.OpenFor(b_, now() + PathProbes::kLifetime), IsEmpty());
}

TEST_F(PathProbesTest, AnswersAreBounded) {
  ASSERT_TRUE(probes_.Begin(kProbe, now()));
  probes_.Answered(a_, {{8, "of another probe", "", 0, 0}});
  EXPECT_THAT(Collect().workers, IsEmpty());
  probes_.Answered(a_, {{kProbe.id, std::string(1000, 'x'), "", 0, 0}});
  EXPECT_EQ(Collect().workers.at(0).file.text.size(), wire::kMaxProbeTextBytes);
}

// Workers must not show the content of other files.
TEST_F(PathProbesTest, OtherFilesAreRefused) {
  for (const char* file : {"/etc/passwd", "/data/.mr-probe-7/secret", ".mr-probe-7", ""})
    EXPECT_EQ(probes_.Begin({1, file}, now()).error().code, ErrorCode::kInvalidArgument) << file;
}

}  // namespace
}  // namespace mr::coordinator
