// The options of a daemon's status page, which all daemons have.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/daemon/daemon_options.h"
#include "common/web/http/http_address.h"

namespace mr {

struct HttpOptions {
  std::string address;  // "off": no status page
  std::string token_file;
  std::string health;  // a further address, for health checks only; empty: none

  bool is_on() const { return address != "off"; }
};

// --http, --http-token-file and --http-health. `help` and `default_address` are for --http.
std::vector<DaemonOption> HttpOptionRows(HttpOptions& http, std::string_view help,
                                         std::string_view default_address);

// Without a token, an address that other machines can reach needs --insecure. Does not read the
// file. Errors: kInvalidArgument naming the option.
Status CheckHttpOptions(const HttpOptions& http, bool insecure);

// The address to listen on, with the token. `advertise`: the value of --advertise, whose host is a
// name for the page, too; may be empty. Needs is_on() and checked options. Errors: kPermission if
// others can read the token file, kInvalidArgument if it has no token, or those of reading it.
Result<http::Address> OpenHttpAddress(const HttpOptions& http, const std::string& advertise);

}  // namespace mr
