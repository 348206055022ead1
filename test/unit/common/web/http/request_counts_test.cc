#include "common/web/http/request_counts.h"

#include <gtest/gtest.h>

namespace mr::http {
namespace {

TEST(RequestCounts, Watch_CountsByRouteAndStatus) {
  Site site;
  site.routes = {{"/jobs/{job}", [](const Request& request) -> Response {
                    return {request.path == "/jobs/j1" ? 200 : 404};
                  }}};
  site.refusal = [](int status, const Request&) -> Response { return {status}; };
  RequestCounts counts;
  const Site watched = counts.Watch(std::move(site));

  Request request;
  request.path = "/jobs/j1";
  watched.routes[0].handler(request);
  watched.routes[0].handler(request);
  request.path = "/jobs/j2";
  EXPECT_EQ(watched.routes[0].handler(request).status, 404);
  watched.refusal(405, request);
  const RequestTotals expected = {
      {{"/jobs/{job}", 200}, 2}, {{"/jobs/{job}", 404}, 1}, {{"other", 405}, 1}};
  EXPECT_EQ(counts.Totals(), expected);
}

// A request to the core can be answered after the web server has ended.
TEST(RequestCounts, LateAnswer_MayComeAfterTheEnd) {
  Answer answer;
  int answers = 0;
  {
    Site site;
    site.routes = {{"/late", {}, [&](const Request&, bool, Answer late) { answer = late; }}};
    site.refusal = [](int status, const Request&) -> Response { return {status}; };
    RequestCounts counts;
    const Site watched = counts.Watch(std::move(site));
    watched.routes[0].late_handler(Request(), true, [&](const Response&) { ++answers; });
  }
  answer(Response());
  EXPECT_EQ(answers, 1);
}

}  // namespace
}  // namespace mr::http
