// link_proxy LISTEN TARGET RATE_FILE: forwards connections from one Unix socket to another, until
// it is killed. While RATE_FILE exists, it holds the bytes per second that all connections together
// may send to TARGET. At 0, the link is cut: bytes wait, as in TCP, until it is repaired.
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

namespace {

using Clock = std::chrono::steady_clock;

// Connections take turns in pieces of this size, like packets on a wire.
constexpr size_t kPacketBytes = 1500;

class Link {
 public:
  explicit Link(std::string rate_file) : rate_file_(std::move(rate_file)) {}

  // Returns when the link has carried `bytes`. Any thread.
  void Carry(size_t bytes) {
    std::optional<size_t> rate;
    while ((rate = ReadRate()) == 0u) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    if (rate) std::this_thread::sleep_until(Reserve(bytes * 1'000'000 / *rate));
  }

 private:
  std::optional<size_t> ReadRate() const {
    size_t rate = 0;
    if (std::ifstream(rate_file_) >> rate) return rate;
    return std::nullopt;
  }

  Clock::time_point Reserve(size_t microseconds) {
    const std::lock_guard lock(mutex_);
    busy_until_ = std::max(busy_until_, Clock::now()) + std::chrono::microseconds(microseconds);
    return busy_until_;
  }

  const std::string rate_file_;
  std::mutex mutex_;
  Clock::time_point busy_until_;
};

// Calls bind or connect for a new socket. Returns the socket, or -1.
int OpenSocket(const std::string& path, int (*attach)(int, const sockaddr*, socklen_t)) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const int socket = ::socket(AF_UNIX, SOCK_STREAM, 0);
  if (attach(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
    return socket;
  ::close(socket);
  return -1;
}

// Copies until either side closes. Without a link, there is no limit.
void Copy(int from, int to, Link* link) {
  char packet[kPacketBytes];
  ssize_t bytes = 0;
  while ((bytes = ::read(from, packet, sizeof packet)) > 0) {
    if (link != nullptr) link->Carry(static_cast<size_t>(bytes));
    if (::send(to, packet, static_cast<size_t>(bytes), MSG_NOSIGNAL) != bytes) break;
  }
  ::shutdown(from, SHUT_RDWR);
  ::shutdown(to, SHUT_RDWR);
}

void Forward(int client, const std::string& target, Link* link) {
  if (const int server = OpenSocket(target, ::connect); server >= 0) {
    std::thread back(Copy, server, client, nullptr);
    Copy(client, server, link);
    back.join();
    ::close(server);
  }
  ::close(client);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) {
    std::fputs("usage: link_proxy LISTEN TARGET RATE_FILE\n", stderr);
    return 2;
  }
  const int listener = OpenSocket(argv[1], ::bind);
  if (listener < 0 || ::listen(listener, SOMAXCONN) != 0) {
    std::perror(argv[1]);
    return 1;
  }

  Link link(argv[3]);
  for (;;) {
    const int client = ::accept(listener, nullptr, nullptr);
    if (client >= 0) std::thread(Forward, client, std::string(argv[2]), &link).detach();
  }
}
