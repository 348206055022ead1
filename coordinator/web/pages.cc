#include "coordinator/web/pages.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/strings.h"
#include "common/web/api/answers.h"
#include "common/web/page/page.h"
#include "coordinator/web/leader.h"

namespace mr::coordinator {
namespace {

// The script shows the right page for each of them.
constexpr const char* kPaths[] = {"/",
                                  "/jobs",
                                  "/jobs/{job}",
                                  "/jobs/{job}/tasks",
                                  "/jobs/{job}/tasks/{task}",
                                  "/jobs/{job}/spec",
                                  "/jobs/{job}/events",
                                  "/pipelines",
                                  "/pipelines/{pipeline}",
                                  "/workers",
                                  "/workers/{worker}",
                                  "/config"};

const page::File& FileAt(std::string_view path) {
  const auto files = page::Files();
  return *std::ranges::find(files, path, &page::File::path);
}

http::Response SendFile(const page::File& file, const http::Request& request) {
  const std::vector<http::Field> tag = {{"ETag", std::string(file.etag)}};
  if (request.Header("if-none-match") == file.etag) return {304, http::kPlainText, "", tag};
  return {200, std::string(file.type), std::string(file.text), tag};
}

bool IsBrowser(const http::Request& request) {
  return request.Header("accept").find("text/html") != std::string_view::npos;
}

// Its script says what is wrong, and tries again.
http::Response PageWithStatus(int status) {
  const page::File& page = FileAt("/");
  return {status, std::string(page.type), std::string(page.text)};
}

http::Response SendPage(const http::Request& request, const WebSnapshot& snapshot) {
  const bool is_job = request.path.starts_with("/jobs/");
  if (is_job && !ParseJobId(request.parts.at(0))) return PageWithStatus(404);
  const std::optional<http::Response> elsewhere = SendToLeader(request, snapshot);
  if (!elsewhere) return SendFile(FileAt("/"), request);
  if (elsewhere->status == 307 || !IsBrowser(request)) return *elsewhere;
  http::Response page = PageWithStatus(elsewhere->status);
  page.fields = elsewhere->fields;
  return page;
}

}  // namespace

std::vector<http::Route> PageRoutes(std::function<std::shared_ptr<const WebSnapshot>()> snapshot) {
  std::vector<http::Route> routes;
  for (const char* path : kPaths) {
    routes.push_back({path, [snapshot](const http::Request& request) {
                        return SendPage(request, *snapshot());
                      }});
  }
  for (const page::File& file : page::Files()) {
    if (file.path == "/") continue;
    routes.push_back({std::string(file.path),
                      [&file](const http::Request& request) { return SendFile(file, request); }});
  }
  // Some browsers ask for it, although the page names its icon.
  routes.push_back({"/favicon.ico", [](const http::Request&) -> http::Response { return {204}; }});
  // The page has no data. Its script asks the user for the token.
  for (http::Route& route : routes) route.is_public = true;
  return routes;
}

http::Response RefusalPage(int status, const http::Request& request) {
  if (status == 404 && IsBrowser(request)) return PageWithStatus(404);
  const std::string code = status == 403 ? "forbidden" : StrCat("http_", status);
  const std::string hint = status == 404 ? "; see /api/v1" : "";
  const Json error = {{"code", code}, {"message", StrCat(http::RefusalReason(status), hint)}};
  return {status, "application/json", DumpJson(Json{{"error", error}}) + "\n"};
}

}  // namespace mr::coordinator
