// Who is at the other end of a connection.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <optional>

namespace mr::http {

// The user whose program has opened the TCP connection from `local` to `remote` on this machine.
// None: it is on another machine, no program has it open any more, or the system does not tell.
std::optional<uint32_t> ConnectionUser(const sockaddr_storage& local,
                                       const sockaddr_storage& remote);

// The user of the program at the other end of a connected TCP or unix socket.
std::optional<uint32_t> PeerUser(int socket);

}  // namespace mr::http
