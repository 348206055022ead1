#include "worker/agent/core/plugin_fetcher.h"

#include <gtest/gtest.h>

namespace mr::worker {
namespace {

TEST(PluginFetcher, Next_PieceByPieceAndAgainAfterATimeout) {
  PluginFetcher fetcher;
  Time now{std::chrono::hours(1)};
  EXPECT_FALSE(fetcher.Next(now));
  fetcher.Add("abc");
  EXPECT_EQ(fetcher.Next(now)->offset, 0u);
  EXPECT_FALSE(fetcher.Next(now));
  EXPECT_FALSE(fetcher.OnResponse(now, wire::GetBlobResponse{5, "hel"}));
  EXPECT_EQ(fetcher.Next(now)->offset, 3u);
  now += std::chrono::seconds(3);
  EXPECT_EQ(fetcher.Next(now)->offset, 3u);
  const auto finished = fetcher.OnResponse(now, wire::GetBlobResponse{5, "lo"});
  ASSERT_TRUE(finished);
  EXPECT_EQ(*finished->bytes, "hello");
  EXPECT_FALSE(fetcher.Next(now));
}

TEST(PluginFetcher, OnResponse_ErrorsEndOrRetry) {
  PluginFetcher fetcher;
  Time now{std::chrono::hours(1)};
  fetcher.Add("abc");
  ASSERT_TRUE(fetcher.Next(now));
  EXPECT_FALSE(fetcher.OnResponse(now, wire::ErrorResponse{ErrorCode::kUnavailable, "later"}));
  now += std::chrono::seconds(1);
  ASSERT_TRUE(fetcher.Next(now));
  EXPECT_FALSE(fetcher.OnResponse(now, wire::NotLeaderResponse{}));
  now += std::chrono::seconds(1);
  ASSERT_TRUE(fetcher.Next(now));
  const auto finished = fetcher.OnResponse(now, wire::ErrorResponse{ErrorCode::kNotFound, "none"});
  ASSERT_TRUE(finished);
  EXPECT_EQ(finished->bytes.error().code, ErrorCode::kNotFound);
  fetcher.Add("def");
  ASSERT_TRUE(fetcher.Next(now));
  EXPECT_FALSE(fetcher.OnResponse(now, wire::GetBlobResponse{5, ""})->bytes.has_value());
}

}  // namespace
}  // namespace mr::worker
