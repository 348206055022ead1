#include "coordinator/web/answer_cache.h"

#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "test/support/manual_clock.h"

namespace mr::coordinator {
namespace {

using std::chrono::milliseconds;
using Reuse = AnswerCache::Reuse;

class AnswerCacheTest : public testing::Test {
 protected:
  // Each answer takes 20 ms.
  std::string Get(const std::string& key, uint64_t version, Reuse reuse, int status = 200) {
    const auto make = [&] {
      clock_.Advance(milliseconds(20));
      return http::Response{status, http::kPlainText, StrCat("answer ", ++made_)};
    };
    return cache_.Get(key, version, reuse, make).body;
  }

  ManualClock clock_;
  AnswerCache cache_{clock_};
  int made_ = 0;
};

TEST_F(AnswerCacheTest, Sparingly_UsesAnAnswerFor200TimesAsLongAsItTook) {
  EXPECT_EQ(Get("a", 1, Reuse::kSparingly), "answer 1");
  clock_.Advance(milliseconds(3999));
  EXPECT_EQ(Get("a", 2, Reuse::kSparingly), "answer 1");
  clock_.Advance(milliseconds(1));
  EXPECT_EQ(Get("a", 2, Reuse::kSparingly), "answer 2");
}

TEST_F(AnswerCacheTest, ValidFor_IsTheTimeUntilTheNextAnswer) {
  EXPECT_EQ(cache_.ValidFor("a"), Duration(0));
  Get("a", 1, Reuse::kSparingly);
  clock_.Advance(milliseconds(1000));
  EXPECT_EQ(cache_.ValidFor("a"), milliseconds(3000));
  clock_.Advance(milliseconds(3001));
  EXPECT_EQ(cache_.ValidFor("a"), Duration(0));
}

TEST_F(AnswerCacheTest, Sparingly_MakesAllAnswersInHalfAPercentOfTheTime) {
  const Time began = clock_.Read().mono;
  while (clock_.Read().mono - began < std::chrono::minutes(10)) {
    for (const char* key : {"a", "b", "c", "d", "e"}) Get(key, 1, Reuse::kSparingly);
    clock_.Advance(milliseconds(100));
  }
  EXPECT_NEAR(made_ * 0.020, 3.0, 0.3);  // seconds
}

TEST_F(AnswerCacheTest, Briefly_UsesTheNewestVersion) {
  EXPECT_EQ(Get("a", 1, Reuse::kBriefly), "answer 1");
  clock_.Advance(milliseconds(249));
  EXPECT_EQ(Get("a", 1, Reuse::kBriefly), "answer 1");
  EXPECT_EQ(Get("a", 2, Reuse::kBriefly), "answer 2");
  clock_.Advance(milliseconds(250));
  EXPECT_EQ(Get("a", 2, Reuse::kBriefly), "answer 3");
}

TEST_F(AnswerCacheTest, SameVersion_UsesTheAnswerUntilThen) {
  EXPECT_EQ(Get("a", 1, Reuse::kSameVersion), "answer 1");
  clock_.Advance(std::chrono::hours(1));
  EXPECT_EQ(Get("a", 1, Reuse::kSameVersion), "answer 1");
  EXPECT_EQ(Get("a", 2, Reuse::kSameVersion), "answer 2");
}

TEST_F(AnswerCacheTest, Get_KeepsNoRefusal) {
  EXPECT_EQ(Get("a", 1, Reuse::kSameVersion, 400), "answer 1");
  EXPECT_EQ(Get("a", 1, Reuse::kSameVersion), "answer 2");
}

TEST_F(AnswerCacheTest, Get_DropsTheLeastRecentlyUsed) {
  Get("first", 1, Reuse::kSameVersion);
  for (size_t i = 0; i < AnswerCache::kMaxAnswers; ++i) Get(StrCat(i), 1, Reuse::kSameVersion);
  const int before = made_;
  Get("1", 1, Reuse::kSameVersion);
  EXPECT_EQ(made_, before);
  Get("first", 1, Reuse::kSameVersion);
  EXPECT_EQ(made_, before + 1);
}

}  // namespace
}  // namespace mr::coordinator
