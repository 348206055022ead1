#include "common/web/http/http_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <httplib.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>
#include <sstream>
#include <thread>

#include "common/base/strings.h"
#include "common/web/http/metrics_text.h"
#include "common/web/http/socket.h"

namespace mr::http {
namespace {

TEST(ParseAddress, Forms) {
  EXPECT_EQ(ParseAddress("127.0.0.1:4611")->port, 4611);
  EXPECT_EQ(ParseAddress("[::1]:0")->host, "::1");
  EXPECT_EQ(ParseAddress("unix:/run/mr.sock")->path, "/run/mr.sock");
  for (const char* bad :
       {"4611", ":80", "a:b", "a:99999", "a:", "a:-1", "", "[]:1", "unix:mr.sock"})
    EXPECT_FALSE(ParseAddress(bad).has_value()) << bad;
}

int PortOf(const Server& server) {
  return std::stoi(server.url().substr(server.url().rfind(':') + 1));
}

// Sends bytes that no HTTP library would send.
class RawClient {
 public:
  explicit RawClient(const Server& server) : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(PortOf(server)));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(::connect(socket_.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    const timeval limit{8, 0};
    ::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  }
  void Send(std::string_view bytes) {
    EXPECT_EQ(::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
  }
  // Everything until the server closes the connection.
  std::string Read() {
    std::string all;
    std::array<char, 4096> buffer{};
    ssize_t got = 0;
    while ((got = ::recv(socket_.get(), buffer.data(), buffer.size(), 0)) > 0)
      all.append(buffer.data(), static_cast<size_t>(got));
    EXPECT_EQ(got, 0) << "the server did not close the connection";
    return all;
  }

 private:
  Descriptor socket_;
};

Site EchoSite() {
  Site site;
  site.routes = {{"/echo/{word}", [](const Request& request) -> Response {
                    return {200, kPlainText, request.parts.at(0)};
                  }}};
  site.refusal = [](int status, const Request&) -> Response {
    return {status, kPlainText, "refused"};
  };
  return site;
}

TEST(Server, Get_HandsTheRouteWhatItCaptured) {
  const auto server = Server::Start({"127.0.0.1", 0}, EchoSite()).value();
  httplib::Client client(server->url());
  EXPECT_EQ(client.Get("/echo/hello")->body, "hello");
  EXPECT_EQ(client.Get("/other")->status, 404);
  EXPECT_EQ(client.Get("/other")->body, "refused");
}

TEST(Server, Get_ForeignHostHeader_IsRefused) {
  const auto server = Server::Start({"127.0.0.1", 0}, EchoSite()).value();
  httplib::Client client(server->url());
  const httplib::Headers headers{{"Host", "evil.example"}};
  EXPECT_EQ(client.Get("/echo/hello", headers)->status, 403);
}

TEST(Server, Get_WithoutTheToken_Is401ExceptForPublicRoutes) {
  Site site = EchoSite();
  site.routes.push_back({"/healthz", [](const Request&) { return Response{}; }});
  site.routes.push_back({"/page", [](const Request&) { return Response{}; }, {}, true});
  Address address{"127.0.0.1", 0};
  address.token = "secret";
  const auto server = Server::Start(address, std::move(site)).value();
  httplib::Client client(server->url());
  EXPECT_EQ(client.Get("/echo/hello")->status, 401);
  EXPECT_EQ(client.Get("/echo/hello")->get_header_value("WWW-Authenticate"), "Bearer");
  EXPECT_EQ(client.Get("/healthz")->status, 200);
  EXPECT_EQ(client.Get("/page")->status, 200);
  const httplib::Headers headers{{"Authorization", "Bearer secret"}};
  EXPECT_EQ(client.Get("/echo/hello", headers)->body, "hello");
}

// A loopback address that no other test uses, so that its port stays free until the server starts.
// Needed where the port cannot be asked for later.
Address OwnAddress() {
  const std::string host = StrCat("127.77.", ::getpid() / 250 % 250 + 1, ".", ::getpid() % 250 + 1);
  const Listener listener = Listen({host, 0}).value();
  return {host, listener.port};
}

TEST(Server, HealthAddress_AnswersNothingElse) {
  Site site = EchoSite();
  site.routes.push_back({"/healthz", [](const Request&) { return Response{}; }});
  Address address{"127.0.0.1", 0};
  address.health.push_back(OwnAddress());
  const auto server = Server::Start(address, std::move(site)).value();
  httplib::Client probe(address.health.front().host, address.health.front().port);
  EXPECT_EQ(probe.Get("/healthz")->status, 200);
  EXPECT_EQ(probe.Get("/echo/hello")->status, 404);
  EXPECT_EQ(httplib::Client(server->url()).Get("/echo/hello")->status, 200);
}

TEST(Server, UnixSocket_ReplacesOneOfADeadProcessOnly) {
  Address address;
  address.path = StrCat(testing::TempDir(), "/mr-http-", ::getpid(), ".sock");
  // Closing the socket leaves its file, as a killed process does.
  EXPECT_TRUE(Listen(address).has_value());
  const auto server = Server::Start(address, EchoSite()).value();
  EXPECT_EQ(server->url(), "unix:" + address.path);
  EXPECT_FALSE(Server::Start(address, EchoSite()).has_value());
  httplib::Client client(address.path);
  client.set_address_family(AF_UNIX);
  EXPECT_EQ(client.Get("/echo/hello")->body, "hello");
  ::unlink(address.path.c_str());
}

TEST(Server, UnixSocket_OfAnotherUserIsLeftAlone) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can give a file to another user";
  Address address;
  address.path = StrCat(testing::TempDir(), "/mr-http-other-", ::getpid(), ".sock");
  EXPECT_TRUE(Listen(address).has_value());
  ASSERT_EQ(::chown(address.path.c_str(), 65534, 65534), 0);
  EXPECT_FALSE(Listen(address).has_value());
  EXPECT_EQ(::unlink(address.path.c_str()), 0);
}

TEST(Server, Head_HasNoBody) {
  const auto server = Server::Start({"127.0.0.1", 0}, EchoSite()).value();
  httplib::Client client(server->url());
  const auto answer = client.Head("/echo/hello");
  EXPECT_EQ(answer->get_header_value("Content-Length"), "5");
  EXPECT_EQ(answer->body, "");
}

TEST(Server, RequestWithBody_Is405AndCloses) {
  const auto server = Server::Start({"127.0.0.1", 0}, EchoSite()).value();
  RawClient client(*server);
  client.Send("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9000\r\n\r\nhello");
  const std::string answer = client.Read();
  EXPECT_THAT(answer, testing::StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(answer, testing::HasSubstr("Allow: GET, HEAD\r\n"));
}

TEST(Server, RequestsSentTogether_AreAnsweredInOrder) {
  const auto server = Server::Start({"127.0.0.1", 0}, EchoSite()).value();
  RawClient client(*server);
  client.Send(
      "GET /echo/one HTTP/1.1\r\nHost: localhost\r\n\r\n"
      "GET /echo/two HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(client.Read(), testing::ContainsRegex("\r\n\r\noneHTTP/1.1 200 (.|\n)*\r\n\r\ntwo$"));
}

TEST(Server, EndlessHead_IsRefused) {
  const auto server = Server::Start({"127.0.0.1", 0}, EchoSite()).value();
  RawClient client(*server);
  client.Send("GET / HTTP/1.1\r\nX: " + std::string(kMaxHeadBytes, 'x'));
  EXPECT_THAT(client.Read(), testing::StartsWith("HTTP/1.1 431 "));
}

TEST(Server, SlowHead_IsClosedAtTheLimit) {
  ConnectionLimits limits;
  limits.read = std::chrono::milliseconds(20);
  const auto server = Server::Start({"127.0.0.1", 0}, EchoSite(), limits).value();
  RawClient client(*server);
  client.Send("GET / HT");
  EXPECT_EQ(client.Read(), "");
}

TEST(Server, AllConnectionsTaken_HealthIsStillAnswered) {
  Site site = EchoSite();
  site.routes.push_back({"/healthz", [](const Request&) { return Response{}; }});
  ConnectionLimits limits;
  limits.connections = 2;
  limits.reserve = 1;
  const auto server = Server::Start({"127.0.0.1", 0}, std::move(site), limits).value();
  RawClient first(*server);
  RawClient second(*server);
  EXPECT_EQ(httplib::Client(server->url()).Get("/healthz")->status, 200);
  const auto refused = httplib::Client(server->url()).Get("/echo/hello");
  EXPECT_EQ(refused->status, 503);
  EXPECT_EQ(refused->get_header_value("Retry-After"), "1");
}

TEST(Server, HandlerThatThrows_Is500) {
  Site site = EchoSite();
  site.routes.push_back(
      {"/bad", [](const Request&) -> Response { throw std::runtime_error("bad"); }});
  const auto server = Server::Start({"127.0.0.1", 0}, std::move(site)).value();
  EXPECT_EQ(httplib::Client(server->url()).Get("/bad")->status, 500);
}

// Answers when the test says so.
class LateAnswerTest : public testing::Test {
 protected:
  void SetUp() override {
    Site site = EchoSite();
    site.routes.push_back({"/late", {}, [this](const Request&, bool may_wait, Answer answer) {
                             if (!may_wait) return answer({200, kPlainText, "no news"});
                             waiting_.set_value(std::move(answer));
                           }});
    ConnectionLimits limits;
    limits.waiting = 1;
    server_ = Server::Start({"127.0.0.1", 0}, std::move(site), limits).value();
  }
  std::promise<Answer> waiting_;
  std::unique_ptr<Server> server_;
};

constexpr const char* kLateRequest =
    "GET /late HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

TEST_F(LateAnswerTest, WaitingRequest_HoldsNoThread) {
  RawClient client(*server_);
  client.Send(kLateRequest);
  const Answer answer = waiting_.get_future().get();
  EXPECT_EQ(httplib::Client(server_->url()).Get("/echo/hello")->body, "hello");
  EXPECT_EQ(httplib::Client(server_->url()).Get("/late")->body, "no news");  // one too many
  answer({200, kPlainText, "late"});
  answer({200, kPlainText, "again"});
  EXPECT_THAT(client.Read(), testing::EndsWith("\r\n\r\nlate"));
}

TEST_F(LateAnswerTest, AnswerAfterTheEnd_IsIgnored) {
  RawClient client(*server_);
  client.Send(kLateRequest);
  const Answer answer = waiting_.get_future().get();
  server_.reset();
  answer({200, kPlainText, "late"});
  EXPECT_EQ(client.Read(), "");
}

TEST(Server, RequestWithoutAnswer_IsRefusedAtTheLimit) {
  Site site = EchoSite();
  site.routes.push_back({"/never", {}, [](const Request&, bool, const Answer&) {}});
  ConnectionLimits limits;
  limits.answer = std::chrono::milliseconds(20);
  const auto server = Server::Start({"127.0.0.1", 0}, std::move(site), limits).value();
  RawClient client(*server);
  client.Send("GET /never HTTP/1.1\r\nHost: localhost\r\n\r\n");
  const std::string response = client.Read();
  EXPECT_THAT(response, testing::StartsWith("HTTP/1.1 503 "));
  EXPECT_THAT(response, testing::HasSubstr("\r\nRetry-After: 1\r\n"));
}

TEST(Server, Post_RunsOnTheThreadOfTheHandlers) {
  Site site = EchoSite();
  site.routes.push_back({"/thread", [](const Request&) -> Response {
                           std::ostringstream id;
                           id << std::this_thread::get_id();
                           return {200, kPlainText, id.str()};
                         }});
  const auto server = Server::Start({"127.0.0.1", 0}, std::move(site)).value();
  std::promise<std::thread::id> posted;
  server->Post([&] { posted.set_value(std::this_thread::get_id()); });
  std::ostringstream id;
  id << posted.get_future().get();
  EXPECT_EQ(httplib::Client(server->url()).Get("/thread")->body, id.str());
}

TEST(Server, LargeBody_IsCompressedForClientsThatAcceptIt) {
  Site site = EchoSite();
  site.routes.push_back({"/large", [](const Request&) -> Response {
                           return {200, kPlainText, std::string(100'000, 'x')};
                         }});
  const auto server = Server::Start({"127.0.0.1", 0}, std::move(site)).value();
  const std::string request = "GET /large HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n";
  RawClient plain(*server);
  plain.Send(request + "\r\n");
  EXPECT_THAT(plain.Read(), testing::HasSubstr("Content-Length: 100000\r\n"));
  RawClient packed(*server);
  packed.Send(request + "Accept-Encoding: br, gzip\r\n\r\n");
  const std::string answer = packed.Read();
  EXPECT_THAT(answer, testing::HasSubstr("Content-Encoding: gzip\r\n"));
  EXPECT_LT(answer.size(), 2000u);
}

TEST(Server, Start_PortInUse_IsRefusedNamingIt) {
  const auto first = Server::Start({"127.0.0.1", 0}, EchoSite()).value();
  const int port = PortOf(*first);
  const auto second = Server::Start({"127.0.0.1", port}, EchoSite());
  ASSERT_FALSE(second.has_value());
  EXPECT_THAT(second.error().text, testing::HasSubstr(std::to_string(port)));
}

TEST(MetricsText, Samples) {
  MetricsText metrics;
  metrics.Family("up_seconds", "gauge", "How long.");
  metrics.Seconds("up_seconds", Label("path", "a\"b\\c"), 61'005);
  EXPECT_EQ(metrics.Take(),
            "# HELP up_seconds How long.\n# TYPE up_seconds gauge\n"
            "up_seconds{path=\"a\\\"b\\\\c\"} 61.005\n");
}

}  // namespace
}  // namespace mr::http
