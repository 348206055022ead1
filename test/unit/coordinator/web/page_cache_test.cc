#include "coordinator/web/page_cache.h"

#include <gtest/gtest.h>

#include <string>

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "test/support/manual_clock.h"

namespace mr::coordinator {
namespace {

class PageCacheTest : public testing::Test {
 protected:
  static http::Request RequestFor(const std::string& target) {
    http::Request request;
    request.target = target;
    return request;
  }
  http::Response Keep(const http::Request& request, const std::string& body) {
    return cache_.Keep(request, {200, "application/json", body});
  }
  http::Response Found(const http::Request& request) {
    return cache_.Find(request).value_or(http::Response{404, http::kPlainText, "not kept"});
  }

  ManualClock clock_;
  PagePace pace_;
  PageCache cache_{clock_, pace_};
};

TEST_F(PageCacheTest, Response_IsSharedForHalfOfThePause) {
  Keep(RequestFor("/a"), "first");
  clock_.Advance(std::chrono::milliseconds(499));
  EXPECT_EQ(Found(RequestFor("/a")).body, "first");
  EXPECT_EQ(Found(RequestFor("/a?limit=1")).status, 404);
  clock_.Advance(std::chrono::milliseconds(1));
  EXPECT_EQ(Found(RequestFor("/a")).status, 404);
}

TEST_F(PageCacheTest, ResponseToTheOwner_IsNotShownToVisitors) {
  http::Request owner = RequestFor("/spec");
  owner.by_owner = true;
  Keep(owner, "secret");
  EXPECT_EQ(Found(RequestFor("/spec")).status, 404);
  EXPECT_EQ(Found(owner).body, "secret");
}

TEST_F(PageCacheTest, CompressedResponse_IsOnlyForClientsThatAcceptIt) {
  http::Request browser = RequestFor("/a");
  browser.fields = {{"accept-encoding", "gzip"}};
  EXPECT_LT(Keep(browser, std::string(5000, 'x')).body.size(), 500u);
  EXPECT_EQ(Found(RequestFor("/a")).status, 404);
}

TEST_F(PageCacheTest, KnownContent_Is304) {
  http::Request again = RequestFor("/a");
  again.fields = {{"if-none-match", Keep(RequestFor("/a"), "same").fields.at(0).value}};
  EXPECT_EQ(Found(again).status, 304);
  EXPECT_EQ(Keep(again, "same").status, 304);
  EXPECT_EQ(Keep(again, "other").body, "other");
}

TEST_F(PageCacheTest, ErrorsAndLogs_AreNotKept) {
  cache_.Keep(RequestFor("/busy"), {503});
  cache_.Keep(RequestFor("/log"), {200, http::kPlainText, "text", {{"X-MR-Next-Offset", "4"}}});
  EXPECT_EQ(cache_.bytes(), 0u);
}

TEST_F(PageCacheTest, LargeResponses_SlowThePagesDown) {
  for (int i = 0; i < 10; ++i) Keep(RequestFor(StrCat("/", i)), std::string(50'000, 'x'));
  clock_.Advance(std::chrono::seconds(1));
  EXPECT_EQ(Keep(RequestFor("/a"), "small").fields.back().value, "max-age=3");
}

TEST_F(PageCacheTest, Memory_IsBoundedAndComesBack) {
  for (int i = 0; i < 20; ++i) Keep(RequestFor(StrCat("/", i)), std::string(1u << 20, 'x'));
  EXPECT_LE(cache_.bytes(), PageCache::kMaxBytes);
  EXPECT_GT(cache_.bytes(), PageCache::kMaxBytes / 2);
  clock_.Advance(std::chrono::hours(1));
  Keep(RequestFor("/a"), "small");
  EXPECT_LT(cache_.bytes(), 100u);
}

class ListCacheTest : public testing::Test {
 protected:
  void AskForWorkers() {
    const auto count = [this](const Result<wire::ResponseBody>& got) { ++(got ? good_ : bad_); };
    cache_.Ask(wire::GetClusterRequest{}, count, CoreClient::Visitor());
  }
  // Returns how many requests the core had.
  int AnswerAll(const wire::ResponseBody& body) {
    int requests = 0;
    for (; const auto queued = core_.Take(); ++requests) {
      wire::Response response;
      response.body = body;
      core_.OnAnswer(queued->token, wire::Encode(response));
    }
    return requests;
  }
  static wire::ClusterResponse ClusterOf(size_t workers) {
    wire::ClusterResponse cluster;
    cluster.workers.resize(workers);
    return cluster;
  }

  ManualClock clock_;
  CoreClient core_;
  ListCache cache_{core_, clock_};
  int good_ = 0, bad_ = 0;
};

TEST_F(ListCacheTest, LongList_IsFetchedOnceForAllPages) {
  for (int i = 0; i < 200; ++i) AskForWorkers();
  EXPECT_EQ(AnswerAll(ClusterOf(1000)), 1);
  clock_.Advance(std::chrono::milliseconds(1999));
  AskForWorkers();
  EXPECT_EQ(good_, 201);
  clock_.Advance(std::chrono::milliseconds(1));
  AskForWorkers();
  EXPECT_EQ(AnswerAll(ClusterOf(3)), 1);
  clock_.Advance(std::chrono::milliseconds(10));
  AskForWorkers();
  EXPECT_EQ(AnswerAll(ClusterOf(3)), 1) << "a short list is not worth being old";
}

TEST_F(ListCacheTest, Error_ReachesAllAndIsNotKept) {
  AskForWorkers();
  AskForWorkers();
  AnswerAll(wire::NotLeaderResponse{});
  EXPECT_EQ(bad_, 2);
  AskForWorkers();
  EXPECT_EQ(AnswerAll(ClusterOf(1)), 1);
  EXPECT_EQ(good_, 1);
}

}  // namespace
}  // namespace mr::coordinator
