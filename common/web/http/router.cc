#include "common/web/http/router.h"

#include <exception>

namespace mr::http {
namespace {

bool IsVariable(std::string_view part) { return part.starts_with('{') && part.ends_with('}'); }

}  // namespace

std::optional<std::vector<std::string>> MatchPath(std::string_view pattern, std::string_view path) {
  std::vector<std::string> parts;
  for (;;) {
    const size_t expected_end = pattern.find('/'), given_end = path.find('/');
    const std::string_view expected = pattern.substr(0, expected_end);
    const std::string_view given = path.substr(0, given_end);
    if (IsVariable(expected) && !given.empty())
      parts.emplace_back(given);
    else if (expected != given)
      return std::nullopt;
    const bool is_last = given_end == std::string_view::npos;
    if (is_last != (expected_end == std::string_view::npos)) return std::nullopt;
    if (is_last) return parts;
    pattern.remove_prefix(expected_end + 1);
    path.remove_prefix(given_end + 1);
  }
}

bool IsHealthCheck(const Request& request) {
  return request.path == "/healthz" || request.path == "/readyz";
}

Router::Router(Site site, Access access) : site_(std::move(site)), access_(std::move(access)) {}

void Router::Serve(Request request, bool only_health, bool may_wait, const Answer& answer) const {
  const bool is_health = IsHealthCheck(request);
  if (!is_health && !access_.IsOwnHost(request.Header("host")))
    return answer(Refusal(403, request));
  if (only_health && !is_health) return answer(Refusal(503, request));
  try {
    Call(request, may_wait, answer);
  } catch (const std::exception&) {  // one bad page must not end the program
    answer(Refusal(500, request));
  }
}

void Router::Call(Request& request, bool may_wait, const Answer& answer) const {
  for (const Route& route : site_.routes) {
    std::optional<std::vector<std::string>> parts = MatchPath(route.pattern, request.path);
    if (!parts) continue;
    request.parts = std::move(*parts);
    const bool is_open = route.is_public || IsHealthCheck(request);
    const bool has_token = access_.HasToken(request.Header("authorization"));
    if (!is_open && !has_token) return answer(Refusal(401, request));
    request.by_owner = request.by_owner || (has_token && access_.needs_token());
    if (route.late_handler) return route.late_handler(request, may_wait, answer);
    return answer(route.handler(request));
  }
  answer(Refusal(404, request));
}

Response Router::Refusal(int status, const Request& request) const {
  Response response = site_.refusal(status, request);
  if (status == 401) response.fields.push_back({"WWW-Authenticate", "Bearer"});
  if (status == 405) response.fields.push_back({"Allow", "GET, HEAD"});
  if (status == 503) response.fields.push_back({"Retry-After", "1"});
  return response;
}

}  // namespace mr::http
