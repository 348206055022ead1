#include "common/daemon/service_notify.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "common/base/strings.h"
#include "common/base/user_name.h"

namespace mr {
namespace {

constexpr Duration kReportEvery = std::chrono::seconds(2);  // `systemctl status` is as old as this

std::string TakeVariable(const char* name) {
  std::string taken = VariableOr(name);
  ::unsetenv(name);
  return taken;
}

}  // namespace

ServiceNotify ServiceNotify::FromEnvironment() {
  std::string socket = TakeVariable("NOTIFY_SOCKET");
  const std::string limit = TakeVariable("WATCHDOG_USEC");
  TakeVariable("WATCHDOG_PID");
  int64_t limit_us = 0;  // stays 0 if there is no number
  std::from_chars(limit.data(), limit.data() + limit.size(), limit_us);
  return {std::move(socket), std::chrono::microseconds(limit_us)};
}

void ServiceNotify::Tick(Time now, const std::function<Report()>& look) {
  if (now < next_tick()) return;
  next_tick_ =
      now + (watchdog_ > Duration() ? std::min(kReportEvery, watchdog_ / 3) : kReportEvery);
  const Report report = look();
  std::string message;
  if (report.is_healthy && !is_ready_) message += "READY=1\n";
  if (report.is_healthy && watchdog_ > Duration()) message += "WATCHDOG=1\n";
  if (report.status != status_) message += StrCat("STATUS=", Printable(report.status), "\n");
  if (message.empty() || !Send(message)) return;
  is_ready_ |= report.is_healthy;
  status_ = report.status;
}

bool ServiceNotify::Send(const std::string& message) const {
  sockaddr_un address{};
  if (socket_.empty() || socket_.size() >= sizeof address.sun_path) return false;
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, socket_.data(), socket_.size());
  if (socket_.front() == '@') address.sun_path[0] = '\0';
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_.size());
  // A socket for each message: a child process could inherit one that stays open.
  const int sender = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (sender < 0) return false;
  // Never waits: a busy manager hears from this process again soon.
  const ssize_t sent = ::sendto(sender, message.data(), message.size(), MSG_NOSIGNAL | MSG_DONTWAIT,
                                reinterpret_cast<const sockaddr*>(&address), size);
  ::close(sender);
  return sent == static_cast<ssize_t>(message.size());
}

}  // namespace mr
