// The listening socket of a web server.
#pragma once

#include "common/base/descriptor.h"
#include "common/base/result.h"
#include "common/web/http/http_address.h"

namespace mr::http {

struct Listener {
  Descriptor socket;  // does not block
  int port = 0;       // the one in use, if the address had port 0; 0 for a unix socket
};

// A unix socket is open to this user and, if the umask allows it, to the group. One that a dead
// process has left behind is replaced. Errors: kAlreadyExists if the address is in use or does not
// belong to this machine.
Result<Listener> Listen(const Address& address);

}  // namespace mr::http
