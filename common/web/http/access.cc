#include "common/web/http/access.h"

#include <algorithm>
#include <optional>

#include "common/base/loopback.h"
#include "common/base/strings.h"

namespace mr::http {
namespace {

struct HostHeader {
  std::string_view host;  // without brackets
  std::string_view port;  // may be empty
};

// None unless it is NAME, IPV4 or [IPV6], optionally followed by a colon and digits.
std::optional<HostHeader> SplitHost(std::string_view header) {
  const bool is_ipv6 = header.starts_with('[');
  const size_t colon = header.find(':', is_ipv6 ? header.find(']') : 0);
  const std::string_view host = header.substr(0, colon);
  const std::string_view port = header.substr(std::min(host.size() + 1, header.size()));
  if (host.empty() || port.find_first_not_of("0123456789") != std::string_view::npos)
    return std::nullopt;
  if (!is_ipv6) return HostHeader{host, port};
  if (!IsNumericHost(host)) return std::nullopt;
  return HostHeader{host.substr(1, host.size() - 2), port};
}

bool SameName(std::string_view a, std::string_view b) { return Lowercase(a) == Lowercase(b); }

bool SameSecret(std::string_view given, std::string_view secret) {
  unsigned difference = given.size() == secret.size() ? 0 : 1;
  for (size_t i = 0; i < given.size(); ++i)
    difference |= static_cast<unsigned char>(given[i] ^ secret[i % secret.size()]);
  return difference == 0;
}

}  // namespace

bool Access::IsOwnHost(std::string_view header) const {
  if (address_.is_unix()) return true;  // no browser can reach it
  const std::optional<HostHeader> parsed = SplitHost(header);
  if (!parsed) return false;
  const auto [host, port] = *parsed;
  if (IsLoopback(host)) return true;
  if (!port.empty() && port != StrCat(port_)) return false;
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
