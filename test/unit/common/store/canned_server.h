// A web server on loopback that sends exactly the given bytes, including wrong ones.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cctype>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "common/base/mutex.h"
#include "common/base/strings.h"

namespace mr::test {

struct SeenRequest {
  std::string head;  // request line and headers, with their line ends
  std::string body;  // chunked bodies are decoded
  int socket = -1;   // for a handler that sends its answer in several parts
  std::string Line() const { return head.substr(0, head.find('\r')); }
  // Empty if there is no such header. `name` is in lower case.
  std::string Header(const std::string& name) const {
    for (std::string_view line : Split(std::string_view(head), '\n')) {
      const size_t colon = line.find(':');
      std::string found(line.substr(0, colon));
      std::transform(found.begin(), found.end(), found.begin(), ::tolower);
      if (colon != std::string_view::npos && found == name)
        return std::string(Trim(line.substr(colon + 1)));
    }
    return "";
  }
};

class CannedServer {
 public:
  // Returns the raw answer. If it lacks a Content-Length, or is shorter than that says, the server
  // closes the connection behind it. An empty answer closes it at once. Called on several threads.
  using Handler = std::function<std::string(const SeenRequest&)>;

  explicit CannedServer(Handler handler)
      : handler_(std::move(handler)), listener_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    if (::bind(listener_, reinterpret_cast<sockaddr*>(&address), size) != 0 ||
        ::listen(listener_, SOMAXCONN) != 0 ||
        ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size) != 0)
      std::abort();
    port_ = ntohs(address.sin_port);
    acceptor_ = std::thread([this] { Accept(); });
  }
  ~CannedServer() {
    ::shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    {
      const MutexLock lock(mutex_);
      for (const int socket : sockets_) ::shutdown(socket, SHUT_RDWR);
    }
    for (std::thread& thread : threads_) thread.join();
    for (const int socket : sockets_) ::close(socket);
    ::close(listener_);
  }

  std::string url() const { return StrCat("http://127.0.0.1:", port_); }
  int connections() const { return connections_; }
  std::vector<SeenRequest> requests() {
    const MutexLock lock(mutex_);
    return requests_;
  }

  // A complete answer.
  static std::string Answer(int status, std::string_view body, std::string_view headers = "") {
    return StrCat("HTTP/1.1 ", status, " Canned\r\nContent-Length: ", body.size(), "\r\n", headers,
                  "\r\n", body);
  }

 private:
  void Accept() {
    for (;;) {
      const int socket = ::accept(listener_, nullptr, nullptr);
      if (socket < 0) return;
      ++connections_;
      const MutexLock lock(mutex_);
      sockets_.push_back(socket);
      threads_.emplace_back([this, socket] {
        std::string buffer;
        while (ServeOne(socket, buffer)) {
        }
        ::shutdown(socket, SHUT_RDWR);
      });
    }
  }

  static bool ReadMore(int socket, std::string& buffer) {
    char bytes[64 << 10];
    const ssize_t got = ::recv(socket, bytes, sizeof bytes, 0);
    if (got > 0) buffer.append(bytes, static_cast<size_t>(got));
    return got > 0;
  }
  // Moves the first `size` bytes from `buffer` to `to`.
  static bool TakeBytes(int socket, std::string& buffer, size_t size, std::string& to) {
    while (buffer.size() < size) {
      if (!ReadMore(socket, buffer)) return false;
    }
    to += buffer.substr(0, size);
    buffer.erase(0, size);
    return true;
  }
  static bool TakeThrough(int socket, std::string& buffer, std::string_view end, std::string& to) {
    size_t at = 0;
    while ((at = buffer.find(end)) == std::string::npos) {
      if (!ReadMore(socket, buffer)) return false;
    }
    return TakeBytes(socket, buffer, at + end.size(), to);
  }
  static bool TakeChunks(int socket, std::string& buffer, std::string& to) {
    for (;;) {
      std::string line, end;
      if (!TakeThrough(socket, buffer, "\r\n", line)) return false;
      const size_t size = std::stoul(line, nullptr, 16);
      if (!TakeBytes(socket, buffer, size, to) || !TakeBytes(socket, buffer, 2, end)) return false;
      if (size == 0) return true;
    }
  }

  bool ServeOne(int socket, std::string& buffer) {
    SeenRequest request;
    request.socket = socket;
    if (!TakeThrough(socket, buffer, "\r\n\r\n", request.head)) return false;
    const std::string size = request.Header("content-length");
    if (!size.empty() && !TakeBytes(socket, buffer, std::stoul(size), request.body)) return false;
    if (request.Header("transfer-encoding") == "chunked" &&
        !TakeChunks(socket, buffer, request.body))
      return false;
    {
      const MutexLock lock(mutex_);
      requests_.push_back(request);
    }
    std::string answer = handler_(request);
    if (request.head.starts_with("HEAD ")) answer.resize(answer.find("\r\n\r\n") + 4);
    for (size_t sent = 0; sent < answer.size();) {
      const ssize_t step = ::send(socket, answer.data() + sent, answer.size() - sent, MSG_NOSIGNAL);
      if (step <= 0) return false;
      sent += static_cast<size_t>(step);
    }
    return IsWhole(answer, request.head.starts_with("HEAD "));
  }

  static bool IsWhole(const std::string& answer, bool is_head) {
    const size_t body = answer.find("\r\n\r\n") + 4;
    const std::string size = SeenRequest{answer.substr(0, body), ""}.Header("content-length");
    return !size.empty() && (is_head || std::stoul(size) <= answer.size() - body);
  }

  const Handler handler_;
  const int listener_;
  int port_ = 0;
  std::atomic<int> connections_ = 0;
  Mutex mutex_;
  std::vector<int> sockets_;
  std::vector<std::thread> threads_;
  std::vector<SeenRequest> requests_;
  std::thread acceptor_;
};

}  // namespace mr::test
