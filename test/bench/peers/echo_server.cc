// The least that a server needs for many idle clients: the peer of the coordinator's heartbeats in
// docs/design/scale.md. One thread with epoll sends each message back, and does nothing else. For
// five seconds, a second process sends 100 bytes on each connection in turn, at an even pace.
//
//   usage: peer_echo_server CONNECTIONS MESSAGES_PER_SECOND
//   prints: messages per second, and microseconds of the server's processor time for each
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <thread>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;
constexpr long kSeconds = 5;
constexpr ssize_t kBytes = 100;

void Check(bool is_good, const char* what) {
  if (is_good) return;
  std::perror(what);
  std::exit(1);
}

void Ask(const sockaddr_in& address, long connections, long rate) {
  std::vector<int> sockets;
  for (long i = 0; i < connections; ++i) {
    sockets.push_back(::socket(AF_INET, SOCK_STREAM, 0));
    Check(
        ::connect(sockets.back(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
        "connect");
  }
  char message[kBytes] = {};
  const Clock::time_point begin = Clock::now();
  for (long i = 0; i < rate * kSeconds; ++i) {
    std::this_thread::sleep_until(begin + std::chrono::nanoseconds(1'000'000'000 * i / rate));
    const int socket = sockets[static_cast<size_t>(i % connections)];
    if (i >= connections) Check(::recv(socket, message, kBytes, MSG_WAITALL) == kBytes, "recv");
    Check(::send(socket, message, kBytes, 0) == kBytes, "send");
  }
}

void Serve(int listener, long connections, long messages) {
  const int poller = ::epoll_create1(0);
  for (long i = 0; i < connections; ++i) {
    epoll_event event{EPOLLIN, {.fd = ::accept(listener, nullptr, nullptr)}};
    Check(::epoll_ctl(poller, EPOLL_CTL_ADD, event.data.fd, &event) == 0, "accept");
  }
  const std::clock_t used = std::clock();
  const Clock::time_point begin = Clock::now();
  std::array<epoll_event, 256> events;
  char message[kBytes];
  long served = 0;
  // The client's last messages may be lost when it ends.
  for (bool is_open = true; is_open && served < messages;) {
    const int count = ::epoll_wait(poller, events.data(), events.size(), -1);
    for (int i = 0; i < count && is_open; ++i, ++served) {
      const int socket = events[static_cast<size_t>(i)].data.fd;
      is_open = ::recv(socket, message, kBytes, 0) == kBytes &&
                ::send(socket, message, kBytes, MSG_NOSIGNAL) == kBytes;
    }
  }
  const std::chrono::duration<double> took = Clock::now() - begin;
  std::printf("%.0f %.1f\n", static_cast<double>(served) / took.count(),
              1e6 * static_cast<double>(std::clock() - used) / CLOCKS_PER_SEC /
                  static_cast<double>(served));
}

}  // namespace

int main(int argc, char** argv) {
  const long connections = argc == 3 ? std::atol(argv[1]) : 0,
             rate = argc == 3 ? std::atol(argv[2]) : 0;
  if (connections < 1 || rate < 1)
    return std::fputs("usage: peer_echo_server CONNECTIONS MESSAGES_PER_SECOND\n", stderr), 2;
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  Check(static_cast<rlim_t>(connections) + 10 < files.rlim_max,
        "too few files may be open (ulimit -Hn)");
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof address;
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  Check(::bind(listener, reinterpret_cast<sockaddr*>(&address), size) == 0 &&
            ::listen(listener, SOMAXCONN) == 0 &&
            ::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size) == 0,
        "listen");
  if (::fork() == 0) return Ask(address, connections, rate), 0;
  Serve(listener, connections, rate * kSeconds);
  ::wait(nullptr);
}
