#include "coordinator/web/http_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <httplib.h>
#include <poll.h>

#include <atomic>
#include <nlohmann/json.hpp>
#include <thread>

#include "common/wire/codec.h"
#include "coordinator/web/routes.h"

namespace mr::coordinator {
namespace {

// Of the leader.
std::shared_ptr<WebSnapshot> MakeSnapshot() {
  auto snapshot = std::make_shared<WebSnapshot>();
  snapshot->unix_ms = 1'700'000'000'000;
  snapshot->replica.leader = snapshot->replica.node = 1;
  snapshot->replica.leads = true;
  snapshot->cluster.workers.resize(1);
  snapshot->cluster.workers[0].alive = true;
  snapshot->cluster.workers[0].slots = 4;
  return snapshot;
}

class HttpServerTest : public testing::Test {
 protected:
  void SetUp() override {
    server_ = HttpServer::Start({"127.0.0.1", 0}).value();
    client_ = std::make_unique<httplib::Client>(server_->url());
  }
  void TearDown() override {
    ended_ = true;
    if (core_.joinable()) core_.join();
  }
  // Plays the core, which has one job, j7.
  void StartCore() {
    core_ = std::thread([this] {
      while (!ended_) {
        pollfd waiting{server_->descriptor(), POLLIN, 0};
        ::poll(&waiting, 1, 10);
        while (const auto queued = server_->TakeRequest()) {
          wire::Response response;
          response.body = AnswerTo(queued->request.body);
          server_->Deliver(queued->token, wire::Encode(response));
        }
      }
    });
  }
  static wire::ResponseBody AnswerTo(const wire::RequestBody& request) {
    wire::JobView job;
    job.id = JobId{7, 99};
    job.version = 12;
    if (std::holds_alternative<wire::ListJobsRequest>(request))
      return wire::ListJobsResponse{{job}};
    const auto* watch = std::get_if<wire::WatchJobRequest>(&request);
    if (watch != nullptr && watch->job.value == 7) return wire::JobResponse{job};
    return wire::ErrorResponse{ErrorCode::kNotFound, "there is no such thing"};
  }
  httplib::Result Get(const std::string& path, const httplib::Headers& headers = {}) {
    return client_->Get(path.c_str(), headers);
  }

  std::unique_ptr<HttpServer> server_;
  std::unique_ptr<httplib::Client> client_;
  std::thread core_;
  std::atomic<bool> ended_{false};
};

TEST_F(HttpServerTest, Ready_OnlyAfterTheFirstSnapshot) {
  EXPECT_EQ(Get("/readyz")->status, 503);
  EXPECT_EQ(Get("/healthz")->status, 200);
  auto nobody_leads = MakeSnapshot();
  nobody_leads->replica.leader = 0;
  server_->Publish(std::move(nobody_leads));
  EXPECT_EQ(Get("/readyz")->status, 503);
  server_->Publish(MakeSnapshot());
  EXPECT_EQ(Get("/readyz")->status, 200);
  EXPECT_TRUE(server_->TakeInterest());
  EXPECT_FALSE(server_->TakeInterest());
}

TEST_F(HttpServerTest, Api_AsksTheCore) {
  server_->Publish(MakeSnapshot());
  StartCore();
  EXPECT_EQ(nlohmann::json::parse(Get("/api/v1/jobs")->body)["jobs"][0]["id"], "j7");
  EXPECT_EQ(nlohmann::json::parse(Get("/api/v1/jobs/j7")->body)["id"], "j7");
  EXPECT_EQ(nlohmann::json::parse(Get("/api/v1/cluster")->body)["slots_total"], 4);
  EXPECT_EQ(Get("/api/v1/jobs/j8")->status, 404);
  EXPECT_EQ(Get("/api/v1/jobs/x")->status, 404);
  EXPECT_EQ(Get("/api/v1/nothing")->status, 404);
}

TEST_F(HttpServerTest, Api_OnlyClientsThatAcceptItGetASharedAnswer) {
  server_->Publish(MakeSnapshot());
  const httplib::Headers page = {{"Cache-Control", "max-stale"}};
  EXPECT_TRUE(Get("/api/v1/cluster", page)->has_header("ETag"));
  auto newer = MakeSnapshot();
  newer->cluster.workers[0].slots = 6;
  server_->Publish(std::move(newer));
  const auto script = Get("/api/v1/cluster");
  EXPECT_FALSE(script->has_header("ETag"));
  EXPECT_EQ(nlohmann::json::parse(script->body)["slots_total"], 6);
}

TEST_F(HttpServerTest, Overview_IsMadeOncePerSnapshotAndTellsWhenThatIsOld) {
  const auto overview = [this] { return nlohmann::json::parse(Get("/api/v1/overview")->body); };
  const auto snapshot = MakeSnapshot();
  snapshot->unix_ms = SystemClock().Read().unix_ms + 60'000;  // however slow this test is
  server_->Publish(snapshot);
  EXPECT_TRUE(overview()["attention"].empty());
  const auto same_time = std::make_shared<WebSnapshot>(*snapshot);
  same_time->cluster.jobs_running = 1;
  server_->Publish(same_time);
  EXPECT_EQ(overview()["jobs_running"], 0);
  server_->Publish(MakeSnapshot());
  EXPECT_THAT(overview()["attention"].dump(), testing::HasSubstr("main loop has been blocked"));
}

TEST_F(HttpServerTest, Api_NumberZeroIsNoJob) {
  server_->Publish(MakeSnapshot());
  EXPECT_EQ(Get("/api/v1/jobs/j0")->status, 404);
  EXPECT_FALSE(server_->TakeRequest().has_value()) << "to the core, it would be the newest job";
}

// Otherwise, a client that comes and goes could fill the memory while the core is busy.
TEST_F(HttpServerTest, Api_CallsOfClientsThatHaveGoneAreLimited) {
  server_->Publish(MakeSnapshot());
  httplib::Client hasty(server_->url());
  hasty.set_read_timeout(0, 500);
  for (int i = 0; i < 400; ++i) hasty.Get("/api/v1/jobs/j7");
  const auto refused = Get("/api/v1/jobs/j7");
  ASSERT_TRUE(refused) << "it has to wait, too";
  EXPECT_EQ(refused->status, 503);
  StartCore();
  while (Get("/api/v1/jobs/j7")->status == 503) {
  }
  EXPECT_EQ(Get("/api/v1/jobs/j7")->status, 200);
}

TEST_F(HttpServerTest, Api_UnchangedJobIs304) {
  server_->Publish(MakeSnapshot());
  StartCore();
  const std::string tag = Get("/api/v1/jobs/j7")->get_header_value("ETag");
  EXPECT_EQ(tag, "\"12\"");
  EXPECT_EQ(Get("/api/v1/jobs/j7", {{"If-None-Match", tag}})->status, 304);
  EXPECT_EQ(Get("/api/v1/jobs/j7?since=12")->status, 304);
  EXPECT_EQ(Get("/api/v1/jobs/j7?since=11")->status, 200);
}

TEST_F(HttpServerTest, Api_UnknownParameterIs400NamingTheKnownOnes) {
  server_->Publish(MakeSnapshot());
  const auto answer = Get("/api/v1/jobs?foo=1");
  EXPECT_EQ(answer->status, 400);
  EXPECT_THAT(answer->body, testing::HasSubstr("state"));
  EXPECT_EQ(Get("/api/v1/jobs?state=%zz")->status, 400);
}

TEST_F(HttpServerTest, Api_ListsItsRoutes) {
  const auto list = nlohmann::json::parse(Get("/api/v1")->body)["routes"];
  EXPECT_EQ(list.size(), ApiRoutes().size());
  EXPECT_EQ(list[0]["path"], "/api/v1");
}

TEST_F(HttpServerTest, Page_HasManyAddresses) {
  server_->Publish(MakeSnapshot());
  for (const char* path : {"/jobs/j7", "/jobs/j7/tasks/m1", "/workers/w1", "/config"})
    EXPECT_EQ(Get(path)->body, Get("/")->body) << path;
  EXPECT_EQ(Get("/jobs/x%20y")->status, 404);
  EXPECT_EQ(Get("/jobs/x%20y")->body, Get("/")->body);
  EXPECT_EQ(Get("/favicon.ico")->status, 204);
  const std::string tag = Get("/app.js")->get_header_value("ETag");
  EXPECT_EQ(Get("/app.js", {{"If-None-Match", tag}})->status, 304);
}

TEST_F(HttpServerTest, UnknownPath_IsExplainedInTheClientsFormat) {
  const auto page = Get("/nothing", {{"Accept", "text/html,*/*"}});
  EXPECT_EQ(page->status, 404);
  EXPECT_THAT(page->get_header_value("Content-Type"), testing::StartsWith("text/html"));
  EXPECT_EQ(Get("/nothing")->get_header_value("Content-Type"), "application/json");
}

TEST_F(HttpServerTest, Page_LoadsNothingFromElsewhere) {
  server_->Publish(MakeSnapshot());
  const auto page = Get("/");
  EXPECT_EQ(page->status, 200);
  EXPECT_THAT(page->get_header_value("Content-Security-Policy"),
              testing::HasSubstr("default-src 'self'"));
  const auto script = Get("/app.js");
  EXPECT_THAT(script->body, testing::Not(testing::HasSubstr("innerHTML")));
}

TEST_F(HttpServerTest, ForeignHostHeader_IsRefused) {
  const httplib::Headers headers{{"Host", "evil.example"}};
  EXPECT_EQ(client_->Get("/api/v1/jobs", headers)->status, 403);
}

TEST_F(HttpServerTest, PortInUse_IsRefusedNamingIt) {
  const int port = std::stoi(server_->url().substr(server_->url().rfind(':') + 1));
  const auto second = HttpServer::Start({"127.0.0.1", port});
  ASSERT_FALSE(second.has_value());
  EXPECT_THAT(second.error().text, testing::HasSubstr(std::to_string(port)));
}

}  // namespace
}  // namespace mr::coordinator
