// Which requests a server answers. Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "common/web/http/http_address.h"

namespace mr::http {

class Access {
 public:
  // `port`: the one in use.
  Access(Address address, int port) : address_(std::move(address)), port_(port) {}

  // Whether the Host header names this server. A foreign web page can make a browser send requests
  // here through a DNS name of its own, and would read the answers; but then the header has that
  // name. So names of this machine are accepted with any port, because a tunnel has its own
  // (ssh -L 8080:localhost:4611). Without a port, the header is accepted, too.
  bool IsOwnHost(std::string_view header) const;

  bool needs_token() const { return !address_.token.empty(); }
  // Whether the Authorization header has the token, if one is needed. Takes the same time for every
  // wrong token.
  bool HasToken(std::string_view header) const;

 private:
  const Address address_;
  const int port_;
};

}  // namespace mr::http
