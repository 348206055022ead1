#include "coordinator/core/components/watches.h"

#include <gtest/gtest.h>

#include "test/unit/coordinator/support/one_job.h"

namespace mr::coordinator {
namespace {

using std::chrono::milliseconds;
using test::OneJob;

class WatchesTest : public testing::Test {
 protected:
  // A client that knows the job's current version.
  Watch Arrive(const std::string& token) {
    return {{token, 1, 1}, OneJob::kId, one_.run().version(), start_, start_ + milliseconds(1000)};
  }
  std::string Due(Duration after) {
    std::string tokens;
    for (const Watch& watch : watches_.TakeDue(one_.runs, start_ + after))
      tokens += watch.asker.token;
    return tokens;
  }

  OneJob one_{1, 1};
  Watches watches_;
  const Time start_ = one_.clock.Read().mono;
};

TEST_F(WatchesTest, News_AreDueAtOnceInTheOrderOfArrival) {
  for (const char* token : {"a", "b", "c"}) ASSERT_TRUE(watches_.Hold(Arrive(token)));
  EXPECT_EQ(Due(milliseconds(0)), "");
  one_.run().News();
  EXPECT_EQ(Due(milliseconds(0)), "abc");
  EXPECT_EQ(watches_.size(), 0u);
}

TEST_F(WatchesTest, Progress_IsDueTenTimesASecond) {
  ASSERT_TRUE(watches_.Hold(Arrive("a")));
  one_.run().Changed();
  EXPECT_EQ(Due(milliseconds(99)), "");
  EXPECT_EQ(watches_.next_deadline(one_.runs), start_ + milliseconds(100));
  EXPECT_EQ(Due(milliseconds(100)), "a");
}

TEST_F(WatchesTest, NothingNew_IsDueAtTheEndOfTheClientsTime) {
  ASSERT_TRUE(watches_.Hold(Arrive("a")));
  EXPECT_EQ(watches_.next_deadline(one_.runs), start_ + milliseconds(1000));
  EXPECT_EQ(Due(milliseconds(999)), "");
  EXPECT_EQ(Due(milliseconds(1000)), "a");
}

TEST_F(WatchesTest, JobThatIsGone_IsDueAtOnce) {
  ASSERT_TRUE(watches_.Hold(Arrive("a")));
  one_.runs.clear();
  EXPECT_EQ(Due(milliseconds(0)), "a");
}

TEST_F(WatchesTest, Hold_RefusesMoreThanTheLimit) {
  size_t held = 0;
  while (held <= 10'000 && watches_.Hold(Arrive("a"))) ++held;
  EXPECT_EQ(held, 10'000u);
  EXPECT_EQ(watches_.TakeAll().size(), held);
  EXPECT_TRUE(watches_.Hold(Arrive("a")));
}

}  // namespace
}  // namespace mr::coordinator
