#include "common/web/http/http_address.h"

#include <charconv>

#include "common/base/loopback.h"
#include "common/base/strings.h"

namespace mr::http {
namespace {

constexpr std::string_view kUnix = "unix:";
constexpr size_t kMaxPathBytes = 107;  // sockaddr_un minus its NUL

Result<Address> ParsePath(const std::string& text, const std::string& option) {
  Address address;
  address.path = text.substr(kUnix.size());
  if (address.path.starts_with('/') && address.path.size() <= kMaxPathBytes) return address;
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(option, " ", text, " needs an absolute path of at most ", kMaxPathBytes,
                     " bytes, for instance unix:/run/millrace/http.sock"));
}

}  // namespace

bool Address::is_local() const { return is_unix() || IsLoopback(host); }

Result<Address> ParseAddress(const std::string& text, const std::string& option) {
  if (text.starts_with(kUnix)) return ParsePath(text, option);
  const size_t colon = text.rfind(':');
  Address address;
  if (colon != std::string::npos && colon > 0) {
    address.host = text.substr(0, colon);
    if (address.host.starts_with('[') && address.host.ends_with(']'))
      address.host = address.host.substr(1, address.host.size() - 2);
    const bool is_port = ParseWhole(text.substr(colon + 1), address.port);
    if (is_port && address.port >= 0 && address.port <= 65535 && !address.host.empty())
      return address;
  }
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(option, " ", text, " is not HOST:PORT or off, for instance 127.0.0.1:4611"));
}

}  // namespace mr::http
