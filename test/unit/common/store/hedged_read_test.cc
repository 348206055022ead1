#include <gtest/gtest.h>

#include <latch>

#include "common/store/hedge_timing.h"
#include "common/store/store_clients.h"
#include "test/unit/common/store/canned_server.h"

namespace mr::test {
namespace {

using std::chrono::milliseconds;

TEST(HedgeDelay, FollowsTheStore) {
  HedgeDelay fast;
  EXPECT_EQ(ToMs(fast.delay()), 1000);
  for (int i = 0; i < 50; ++i) fast.AddRead(milliseconds(40));
  EXPECT_EQ(ToMs(fast.delay()), 250);

  HedgeDelay slow;
  slow.AddRead(milliseconds(3000));
  EXPECT_EQ(ToMs(slow.delay()), 6000);
  for (int i = 0; i < 60; ++i) slow.AddRead(milliseconds(40));
  EXPECT_EQ(ToMs(slow.delay()), 250);
}

TEST(ReadProgress, TrickleIsAStall_ButAPauseInALongReadIsNot) {
  const milliseconds delay(250);
  ReadProgress trickle;
  ReadProgress steady;
  for (size_t i = 1; i <= 10; ++i) {
    trickle.AddWait(milliseconds(100));
    EXPECT_FALSE(trickle.Advance(i * 1000));
    steady.AddWait(milliseconds(100));
    EXPECT_TRUE(steady.Advance(i * ReadProgress::kStepBytes));
  }
  EXPECT_TRUE(trickle.IsStalled(delay));
  EXPECT_EQ(ToMs(steady.longest_step()), 100);
  steady.AddWait(milliseconds(999));
  EXPECT_FALSE(steady.IsStalled(delay));
  steady.AddWait(milliseconds(1));
  EXPECT_TRUE(steady.IsStalled(delay));
}

TEST(HedgeBudget, IsBoundedAndYieldsToOverload) {
  RequestLimit limit;
  const auto respond = [&](int count) {
    for (int i = 0; i < count; ++i) limit.End(limit.Begin(), /*is_overloaded=*/false);
  };
  const auto spend = [&] {
    int hedges = 0;
    while (hedges < 100 && limit.AdmitHedge()) ++hedges;
    return hedges;
  };
  respond(1000);
  EXPECT_EQ(spend(), 8);
  respond(59);
  EXPECT_EQ(spend(), 2);
  respond(1000);
  limit.End(limit.Begin(), /*is_overloaded=*/true);
  EXPECT_EQ(spend(), 0);
  respond(1000);
  while (limit.has_room()) limit.Begin();
  EXPECT_EQ(spend(), 0);
}

class HedgedRead : public testing::Test {
 protected:
  // The n-th request goes to handlers[n], and all later ones to the last handler.
  void Serve(const std::vector<CannedServer::Handler>& handlers) {
    server_ = std::make_unique<CannedServer>([this, handlers](const SeenRequest& request) {
      if (request.head.starts_with("GET /warm-up")) return CannedServer::Answer(200, "");
      return handlers[std::min(requests_++, handlers.size() - 1)](request);
    });
    access_.on_hedge = [this] { ++hedges_; };
    access_.patience_ms = 0;  // a retry must not pass for a hedge
  }

  // Warms the client up first, which shortens the delay.
  Result<HttpAnswer> Do(const std::string& method, std::span<char> into = {}) {
    for (int i = 0; i < 50; ++i) EXPECT_TRUE(client_->Do({.url = server_->url() + "/warm-up"}));
    return client_->Do({.method = method, .url = server_->url(), .into = into});
  }

  static CannedServer::Handler Respond(const std::string& response) {
    return [response](const SeenRequest&) { return response; };
  }
  static void SendNow(const SeenRequest& request, std::string_view bytes) {
    // This fails if the client has already cancelled the request.
    ::send(request.socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  // Sends the start of a response, and waits until the client closes the connection.
  CannedServer::Handler StallAfter(const std::string& start) {
    return [this, start](const SeenRequest& request) {
      SendNow(request, start);
      char byte = 0;
      EXPECT_LE(::recv(request.socket, &byte, 1, 0), 0);
      if (cancellations_++ == 0) cancelled_.count_down();
      return "";
    };
  }
  // Sends the body "first", and pauses in its middle until the client has cancelled a hedge.
  CannedServer::Handler OutlastHedge() {
    return [this](const SeenRequest& request) {
      SendNow(request, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nfir");
      cancelled_.wait();
      return "st";
    };
  }

  std::atomic<size_t> requests_ = 0;
  std::atomic<int> cancellations_ = 0;
  std::latch cancelled_{1};
  int hedges_ = 0;
  StoreAccess access_;
  std::unique_ptr<CannedServer> server_;
  const std::unique_ptr<HttpClient> client_ = MakeHttpClient({.ca_file = "", .gate = access_.gate});
};

TEST_F(HedgedRead, FirstRequestToS3_KeepsItsVersionAndCancelsTheLoser) {
  Serve({StallAfter(""), Respond(CannedServer::Answer(200, "data"))});
  wire::S3Settings& settings = access_.settings.s3.emplace_back();
  settings.endpoint = server_->url();
  settings.anonymous = true;
  const auto store = MakeS3Store("b", access_);
  std::string buffer(4, ' ');
  ASSERT_TRUE((*store)->Get("k", 0, buffer, "\"v1\""));
  EXPECT_EQ(buffer, "data");
  EXPECT_EQ(server_->requests().at(1).Header("if-match"), "\"v1\"");
  EXPECT_GE(hedges_, 1);
  cancelled_.wait();
}

TEST_F(HedgedRead, FirstRequestToHdfs) {
  Serve({StallAfter(""), Respond(CannedServer::Answer(200, R"({"FileStatus": {"type": "FILE",
      "length": 7, "modificationTime": 1, "permission": "644", "fileId": 2}})"))});
  const std::string authority = ReplaceAll(server_->url(), "http://", "");
  const auto stat = MakeHdfsEnv(authority, access_)->Stat(StrCat("hdfs://", authority, "/f"));
  ASSERT_TRUE(stat) << stat.error().text;
  EXPECT_EQ(stat->size_bytes, 7u);
  EXPECT_GE(hedges_, 1);
}

TEST_F(HedgedRead, HeadOfMissingObject) {
  Serve({StallAfter(""), Respond(CannedServer::Answer(404, ""))});
  EXPECT_EQ(Do("HEAD").value_or(HttpAnswer{}).status, 404);
}

TEST_F(HedgedRead, StalledBody_IsReplacedAsAWhole) {
  std::string body;
  for (int i = 0; body.size() < 16 * ReadProgress::kStepBytes; ++i) body += StrCat(i, " ");
  const std::string old = CannedServer::Answer(200, std::string(body.size(), 'o'), "ETag: old\r\n");
  Serve({StallAfter(old.substr(0, old.size() / 2)),
         Respond(CannedServer::Answer(200, body, "ETag: new\r\n"))});
  std::string buffer(body.size(), ' ');
  const auto answer = Do("GET", buffer);
  ASSERT_TRUE(answer) << answer.error().text;
  EXPECT_EQ(answer->headers.at("etag"), "new");
  EXPECT_EQ(answer->written, body.size());
  EXPECT_TRUE(buffer == body);
}

TEST_F(HedgedRead, StalledHedge_IsReplacedAndNeverWritesTheBuffer) {
  Serve({OutlastHedge(), StallAfter("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nXXXX")});
  std::string buffer(5, ' ');
  ASSERT_TRUE(Do("GET", buffer));
  EXPECT_EQ(buffer, "first");
}

TEST_F(HedgedRead, ThrottledHedge_LosesAndEmptiesTheBudget) {
  Serve({OutlastHedge(), StallAfter(CannedServer::Answer(503, "", "Connection: close\r\n"))});
  EXPECT_EQ(Do("GET").value_or(HttpAnswer{}).body, "first");
  EXPECT_FALSE(access_.gate->AdmitHedge());
}

TEST_F(HedgedRead, SlowWrite_IsSentOnce) {
  Serve({[](const SeenRequest&) {
    std::this_thread::sleep_for(milliseconds(400));
    return CannedServer::Answer(200, "");
  }});
  for (const char* const method : {"PUT", "POST", "DELETE"}) EXPECT_TRUE(Do(method));
  EXPECT_EQ(requests_, 3u);
}

}  // namespace
}  // namespace mr::test
