#include "common/web/http/http_message.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"

namespace mr::http {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::string_view kRequest =
    "GET /jobs/a%20b?since=7&wait=1%73&name=a+b HTTP/1.1\r\n"
    "Host: localhost:4611\r\nIf-None-Match:  \"7\" \r\n\r\n";

// A request for / with these lines after the request line.
std::string With(const std::string& fields) {
  return StrCat("GET / HTTP/1.1\r\nHost: a\r\n", fields, "\r\n");
}

TEST(ParseRequest, Complete_HasItsParts) {
  const Parsed parsed = ParseRequest(StrCat(kRequest, "GET /next"));
  ASSERT_EQ(parsed.status, 200);
  EXPECT_EQ(parsed.bytes, kRequest.size());
  EXPECT_EQ(parsed.request.path, "/jobs/a b");
  EXPECT_EQ(parsed.request.Header("if-none-match"), "\"7\"");
  EXPECT_EQ(parsed.request.Header("accept"), "");
  EXPECT_EQ(parsed.request.target, "/jobs/a%20b?since=7&wait=1%73&name=a+b");
  const std::map<std::string, std::string> parameters = {
      {"since", "7"}, {"wait", "1s"}, {"name", "a b"}};
  EXPECT_EQ(parsed.request.Parameters(), parameters);
  EXPECT_TRUE(parsed.request.keep_alive);
  EXPECT_FALSE(parsed.request.head);
}

TEST(Parameters, Forms) {
  const auto parse = [](const std::string& query) {
    Request request;
    request.query = query;
    return request.Parameters();
  };
  using Map = std::map<std::string, std::string>;
  EXPECT_EQ(parse(""), Map());
  EXPECT_EQ(parse("a&b=&c=1=2&a=3&"), (Map{{"a", ""}, {"b", ""}, {"c", "1=2"}}));
  EXPECT_EQ(parse("a=%zz"), std::nullopt);
}

TEST(ParseRequest, EveryPrefix_IsIncomplete) {
  for (size_t size = 0; size < kRequest.size(); ++size)
    EXPECT_EQ(ParseRequest(kRequest.substr(0, size)).status, 0) << size;
}

TEST(ParseRequest, KeepAlive_DependsOnVersionAndField) {
  EXPECT_FALSE(ParseRequest("GET / HTTP/1.0\r\n\r\n").request.keep_alive);
  EXPECT_FALSE(ParseRequest(With("Connection: Close\r\n")).request.keep_alive);
  EXPECT_TRUE(ParseRequest(With("Connection: keep-alive\r\n")).request.keep_alive);
}

TEST(ParseRequest, OtherMethodOrBody_Is405) {
  EXPECT_EQ(ParseRequest("POST / HTTP/1.1\r\nHost: a\r\n\r\n").status, 405);
  EXPECT_EQ(ParseRequest("OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n").status, 405);
  EXPECT_EQ(ParseRequest(With("Content-Length: 1\r\n")).status, 405);
  EXPECT_EQ(ParseRequest(With("Transfer-Encoding: chunked\r\n")).status, 405);
  EXPECT_EQ(ParseRequest(With("Content-Length: 0\r\n")).status, 200);
}

TEST(ParseRequest, Malformed_Is400) {
  const std::string nul("GET /\0 HTTP/1.1\r\nHost: a\r\n\r\n", 29);
  for (const std::string& bad :
       std::vector<std::string>{"\r\n",
                                "\n",
                                "GET / HTTP/1.1\n",
                                "GET /\r\n\r\n",
                                "GET  / HTTP/1.1\r\n\r\n",
                                "G\x01T / HTTP/1.1\r\n\r\n",
                                "GET / SMTP\r\n\r\n",
                                "GET x HTTP/1.1\r\nHost: a\r\n\r\n",
                                "GET http://a/ HTTP/1.1\r\nHost: a\r\n\r\n",
                                "GET /%0a HTTP/1.1\r\nHost: a\r\n\r\n",
                                "GET /%4 HTTP/1.1\r\nHost: a\r\n\r\n",
                                "GET /%+4 HTTP/1.1\r\nHost: a\r\n\r\n",
                                "GET /\xc3\xa4 HTTP/1.1\r\nHost: a\r\n\r\n",
                                "GET / HTTP/1.1\r\n\r\n",
                                nul,
                                With("Host: b\r\n"),
                                With("no colon\r\n"),
                                With("Space : b\r\n"),
                                With(": b\r\n"),
                                With(" folded: b\r\n"),
                                With("A: b\rc\r\n")}) {
    // An empty line before the request needs more bytes to be recognized.
    const Parsed parsed = ParseRequest(bad == "\r\n" ? "\r\n\r\n" : bad);
    EXPECT_EQ(parsed.status, 400) << testing::PrintToString(bad);
  }
}

TEST(ParseRequest, BodyFieldsThatTheParserRejects_Are405) {
  for (const char* fields :
       {"Content-Length: x\r\n", "Content-Length: 99999999999999\r\n",
        "Content-Length: 0\r\nContent-Length: 1\r\n",
        "Content-Length: 0\r\nTransfer-Encoding: chunked\r\n", "Transfer-Encoding: gzip\r\n"})
    EXPECT_EQ(ParseRequest(With(fields)).status, 405) << fields;
}

TEST(ParseRequest, CompleteHead_IsNeverIncomplete) {
  EXPECT_EQ(ParseRequest("GET / X\r\n\r\n").status, 400);
  EXPECT_EQ(ParseRequest("GET / x HTTP/1.1\r\n\r\n").status, 400);
  EXPECT_EQ(ParseRequest("GET / HTTP/2\r\n\r\n").status, 505);
  EXPECT_EQ(ParseRequest(With("A: b\r\n\tc\r\n")).status, 400);
}

TEST(ParseRequest, HeadOfTheLargestSize_IsAccepted) {
  const std::string value(kMaxHeadBytes - With("A: \r\n").size(), 'x');
  EXPECT_EQ(ParseRequest(With("A: " + value + "\r\n")).request.Header("a"), value);
  EXPECT_EQ(ParseRequest(With("A: " + value + "\r\n")).status, 200);
  EXPECT_EQ(ParseRequest(With("A: " + value + "x\r\n")).status, 431);
}

TEST(ParseRequest, BeyondALimit_IsRefused) {
  std::string fields;
  for (size_t i = 1; i < kMaxFields; ++i) fields += "A: b\r\n";  // and Host
  EXPECT_EQ(ParseRequest(With(fields)).status, 200);
  EXPECT_EQ(ParseRequest(With(fields + "A: b\r\n")).status, 431);
  EXPECT_EQ(ParseRequest(With("A: " + std::string(kMaxHeadBytes, 'x'))).status, 431);
  EXPECT_EQ(ParseRequest(std::string(kMaxHeadBytes - 1, 'x')).status, 0);
  EXPECT_EQ(ParseRequest(std::string(kMaxHeadBytes, 'x')).status, 431);
  const std::string path(kMaxTargetBytes, 'x');
  EXPECT_EQ(ParseRequest(StrCat("GET /", path, " HTTP/1.1\r\nHost: a\r\n\r\n")).status, 414);
  EXPECT_EQ(ParseRequest("GET / HTTP/2.0\r\nHost: a\r\n\r\n").status, 505);
}

TEST(ParseRequest, AnyChangedByte_IsHandled) {
  for (size_t i = 0; i < kRequest.size(); ++i) {
    for (int value = 0; value < 256; ++value) {
      std::string bytes(kRequest);
      bytes[i] = static_cast<char>(value);
      const Parsed parsed = ParseRequest(bytes);
      EXPECT_TRUE(parsed.status != 200 || parsed.request.path.starts_with('/'));
    }
  }
}

TEST(ResponseBytes, BodyOnlyWhereItBelongs) {
  Response response;
  response.body = "hello";
  EXPECT_THAT(ResponseBytes(response, false, true), HasSubstr("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(ResponseBytes(response, false, true), EndsWith("Content-Length: 5\r\n\r\nhello"));
  EXPECT_THAT(ResponseBytes(response, true, true), EndsWith("Content-Length: 5\r\n\r\n"));
  response.status = 304;
  EXPECT_THAT(ResponseBytes(response, false, true), EndsWith("\r\n\r\n"));
}

TEST(ResponseBytes, LineBreakInAValue_AddsNoField) {
  Response response;
  response.fields = {{"Location", "/a\r\nSet-Cookie: x"}};
  EXPECT_THAT(ResponseBytes(response, false, true), Not(HasSubstr("\nSet-Cookie")));
}

}  // namespace
}  // namespace mr::http
