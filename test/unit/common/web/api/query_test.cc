#include "common/web/api/query.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"

namespace mr::api {
namespace {

using ::testing::HasSubstr;

template <class T>
std::string ErrorOf(const Result<T>& result) {
  return result ? "no error" : result.error().text;
}

TEST(CheckNames, UnknownOne_IsRefusedWithThoseKnown) {
  EXPECT_TRUE(CheckNames({}, {"state"}));
  EXPECT_TRUE(CheckNames({{"state", "running"}}, {"limit", "state"}));
  EXPECT_EQ(ErrorOf(CheckNames({{"foo", "1"}}, {"limit", "state"})),
            "unknown parameter 'foo'; known are limit, state");
  EXPECT_THAT(ErrorOf(CheckNames({{std::string(2000, 'x'), ""}}, {})), HasSubstr("there are none"));
}

TEST(NumberIn, Bounds) {
  const Query query{{"limit", "501"}, {"offset", "-1"}, {"width", "12"}, {"empty", ""}};
  EXPECT_EQ(NumberIn(query, "width", 5, 1, 12), 12u);
  EXPECT_EQ(NumberIn(query, "missing", 5, 1, 12), 5u);
  EXPECT_EQ(ErrorOf(NumberIn(query, "limit", 50, 1, 500)),
            "limit: '501' is not a number from 1 to 500");
  EXPECT_FALSE(NumberIn(query, "offset", 0, 0, 9));
  EXPECT_EQ(NumberIn(query, "empty", 5, 1, 12), 5u);
}

TEST(WordIn, OnlyThoseWords) {
  constexpr std::string_view kWords[] = {"queued", "running"};
  const Query query{{"state", "runing"}, {"after", "queued"}, {"empty", ""}};
  EXPECT_EQ(WordIn(query, "after", kWords), "queued");
  EXPECT_EQ(WordIn(query, "missing", kWords), "");
  EXPECT_EQ(WordIn(query, "empty", kWords), "");
  EXPECT_EQ(ErrorOf(WordIn(query, "state", kWords)),
            "state: 'runing' is not one of queued, running. Did you mean running?");
}

TEST(TimeIn, Utc) {
  const Query query{{"from", "2023-11-14T22:13:20Z"}, {"to", "tomorrow"}};
  EXPECT_EQ(TimeIn(query, "from", 0), 1'700'000'000'000);
  EXPECT_EQ(TimeIn(query, "missing", 7), 7);
  EXPECT_THAT(ErrorOf(TimeIn(query, "to", 0)), HasSubstr("to: 'tomorrow' is not a time such as"));
}

TEST(Cursor, RoundTripForTheSameListOnly) {
  const std::string text = EncodeCursor({"tasks j42 sort=-seconds", "1200", "m107"});
  EXPECT_EQ(text.find_first_not_of("0123456789abcdefm-"), std::string::npos)
      << "not safe: " << text;
  const Result<Cursor> cursor = DecodeCursor(text, "tasks j42 sort=-seconds");
  ASSERT_TRUE(cursor.has_value()) << cursor.error().text;
  EXPECT_EQ(cursor->key, "1200");
  EXPECT_EQ(cursor->id, "m107");
  EXPECT_THAT(ErrorOf(DecodeCursor(text, "tasks j42 sort=id")), HasSubstr("other parameters"));
}

TEST(ListOf, PagesMayDifferInSize) {
  EXPECT_EQ(ListOf("tasks j42", {{"limit", "5"}, {"cursor", "x"}, {"state", ""}}), "tasks j42");
  EXPECT_EQ(ListOf("tasks j42", {{"limit", "5"}, {"phase", "map"}}), "tasks j42 phase=map");
}

TEST(Cursor, Damaged_IsRefused) {
  const std::string text = EncodeCursor({"", "12", "m1"});
  for (size_t i = 0; i < text.size(); ++i) {
    std::string damaged = text;
    damaged[i] ^= 1;
    EXPECT_FALSE(DecodeCursor(damaged, "")) << damaged;
    EXPECT_FALSE(DecodeCursor(text.substr(0, i), ""));
  }
  EXPECT_FALSE(DecodeCursor(text + "-", ""));
}

}  // namespace
}  // namespace mr::api
