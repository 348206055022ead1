// Asks the kernel about a single connection (sock_diag(7)). /proc/net/tcp says the same, but the
// kernel takes milliseconds to write it.
#include "common/web/http/peer_user.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <array>
#include <cstring>

namespace mr::http {
namespace {

struct Question {
  nlmsghdr head{};
  inet_diag_req_v2 body{};
};

bool SetAddresses(const sockaddr_storage& local, const sockaddr_storage& remote,
                  inet_diag_req_v2& question) {
  inet_diag_sockid& id = question.id;
  question.sdiag_family = static_cast<uint8_t>(local.ss_family);
  if (local.ss_family != remote.ss_family) return false;
  if (local.ss_family == AF_INET) {
    sockaddr_in from{}, to{};
    std::memcpy(&from, &local, sizeof from);
    std::memcpy(&to, &remote, sizeof to);
    std::memcpy(id.idiag_src, &from.sin_addr, sizeof from.sin_addr);
    std::memcpy(id.idiag_dst, &to.sin_addr, sizeof to.sin_addr);
    id.idiag_sport = from.sin_port;
    id.idiag_dport = to.sin_port;
    return true;
  }
  if (local.ss_family != AF_INET6) return false;
  sockaddr_in6 from{}, to{};
  std::memcpy(&from, &local, sizeof from);
  std::memcpy(&to, &remote, sizeof to);
  std::memcpy(id.idiag_src, &from.sin6_addr, sizeof from.sin6_addr);
  std::memcpy(id.idiag_dst, &to.sin6_addr, sizeof to.sin6_addr);
  id.idiag_sport = from.sin6_port;
  id.idiag_dport = to.sin6_port;
  return true;
}

}  // namespace

std::optional<uint32_t> ConnectionUser(const sockaddr_storage& local,
                                       const sockaddr_storage& remote) {
  Question question;
  question.head.nlmsg_len = sizeof question;
  question.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.head.nlmsg_flags = NLM_F_REQUEST;
  question.body.sdiag_protocol = IPPROTO_TCP;
  question.body.idiag_states = ~0u;
  question.body.id.idiag_cookie[0] = question.body.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  if (!SetAddresses(local, remote, question.body)) return std::nullopt;

  const int kernel = ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (kernel < 0) return std::nullopt;
  alignas(nlmsghdr) std::array<char, 8192> answer{};
  // The kernel answers before send returns.
  ssize_t size = ::send(kernel, &question, sizeof question, 0);
  if (size > 0) size = ::recv(kernel, answer.data(), answer.size(), MSG_DONTWAIT);
  ::close(kernel);

  nlmsghdr head{};
  inet_diag_msg found{};
  if (size < static_cast<ssize_t>(NLMSG_HDRLEN + sizeof found)) return std::nullopt;
  std::memcpy(&head, answer.data(), sizeof head);
  std::memcpy(&found, answer.data() + NLMSG_HDRLEN, sizeof found);
  // If there is no such connection, the kernel names a program that listens on the port. Closed
  // connections belong to root and have no inode.
  if (head.nlmsg_type != SOCK_DIAG_BY_FAMILY || found.idiag_state == TCP_LISTEN ||
      found.idiag_inode == 0)
    return std::nullopt;
  return found.idiag_uid;
}

std::optional<uint32_t> PeerUser(int socket) {
  sockaddr_storage peer{}, own{};
  socklen_t peer_size = sizeof peer, own_size = sizeof own;
  if (::getpeername(socket, reinterpret_cast<sockaddr*>(&peer), &peer_size) != 0 ||
      ::getsockname(socket, reinterpret_cast<sockaddr*>(&own), &own_size) != 0)
    return std::nullopt;
  if (own.ss_family != AF_UNIX) return ConnectionUser(peer, own);
  ucred user{};
  socklen_t size = sizeof user;
  if (::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &user, &size) != 0) return std::nullopt;
  return user.uid;
}

}  // namespace mr::http
