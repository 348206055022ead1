#include "common/web/http/access.h"

#include <algorithm>
#include <utility>

#include "common/base/loopback.h"
#include "common/base/strings.h"

namespace mr::http {
namespace {

// Host and port of a Host header, the host without brackets.
std::pair<std::string_view, std::string_view> SplitHost(std::string_view header) {
  const size_t bracket = header.starts_with('[') ? header.find(']') : std::string_view::npos;
  const size_t colon = header.find(':', bracket == std::string_view::npos ? 0 : bracket);
  const std::string_view port =
      colon == std::string_view::npos ? std::string_view() : header.substr(colon + 1);
  if (bracket != std::string_view::npos) return {header.substr(1, bracket - 1), port};
  return {header.substr(0, colon), port};
}

char Lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

bool SameName(std::string_view a, std::string_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](char x, char y) { return Lower(x) == Lower(y); });
}

bool SameSecret(std::string_view given, std::string_view secret) {
  unsigned difference = given.size() == secret.size() ? 0 : 1;
  for (size_t i = 0; i < given.size(); ++i)
    difference |= static_cast<unsigned char>(given[i] ^ secret[i % secret.size()]);
  return difference == 0;
}

}  // namespace

bool Access::IsOwnHost(std::string_view header) const {
  if (address_.is_unix()) return true;  // no browser can reach it
  const auto [host, port] = SplitHost(header);
  if (IsLoopback(host)) return true;
  if (host.empty() || (!port.empty() && port != StrCat(port_))) return false;
  if (SameName(host, address_.host) || SameName(host, address_.advertised)) return true;
  // With a wildcard or a name, the server listens on addresses that it does not know.
  return !address_.is_local() && IsNumericHost(host);
}

bool Access::HasToken(std::string_view header) const {
  constexpr std::string_view kScheme = "bearer ";
  if (!needs_token()) return true;
  return SameName(header.substr(0, kScheme.size()), kScheme) &&
         SameSecret(Trim(header.substr(kScheme.size())), address_.token);
}

}  // namespace mr::http
