#include "common/net/zmq_doorkeeper.h"

#include <fcntl.h>
#include <linux/tcp.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/net/zmq_socket.h"

namespace mr::net::zmq_internal {
namespace {

// A peer can send some 10 MB in this time over loopback.
constexpr long kLookEveryMs = 5;
constexpr Duration kRecently = std::chrono::seconds(1);

// Fills in host and port. False if this is no TCP connection, or none any more.
bool FindPeer(int connection, Handshake& handshake) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  if (::getpeername(connection, generic, &size) != 0) return false;
  if (address.ss_family != AF_INET && address.ss_family != AF_INET6) return false;
  char host[NI_MAXHOST] = {};
  char port[NI_MAXSERV] = {};
  if (::getnameinfo(generic, size, host, sizeof host, port, sizeof port,
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0)
    return false;
  handshake.host = host;
  handshake.port = port;
  return true;
}

Traffic TrafficOf(int connection) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(connection, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  return {info.tcpi_bytes_received, info.tcpi_bytes_acked};
}

// Another descriptor of the handshake's connection, or -1 if that has ended. The library may close
// its own at any time, and the number may then name another file: so this checks the peer.
class Duplicate {
 public:
  explicit Duplicate(const Handshake& handshake)
      : descriptor_(::fcntl(handshake.descriptor, F_DUPFD_CLOEXEC, 0)) {
    Handshake found;
    if (!FindPeer(descriptor_, found) || found.host != handshake.host ||
        found.port != handshake.port)
      Close();
  }
  ~Duplicate() { Close(); }
  Duplicate(const Duplicate&) = delete;
  Duplicate& operator=(const Duplicate&) = delete;
  int get() const { return descriptor_; }

 private:
  void Close() {
    if (descriptor_ >= 0) ::close(std::exchange(descriptor_, -1));
  }
  int descriptor_;
};

}  // namespace

Result<std::unique_ptr<Doorkeeper>> Doorkeeper::Start(NetContext& context, zmq::socket_t& socket,
                                                      size_t max_of_host, Domain domain) {
  const bool has_keys = context.impl().security.own.has_value();
  const int events = ZMQ_EVENT_ACCEPT_FAILED |
                     (has_keys ? ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_DISCONNECTED : 0) |
                     (domain == Domain::kPeer ? ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL : 0);
  MR_ASSIGN_OR_RETURN(auto waker, Waker::Create());
  MR_ASSIGN_OR_RETURN(zmq::socket_t monitor, Monitor(context, socket, events));
  return std::make_unique<Doorkeeper>(socket, std::move(monitor), std::move(waker), max_of_host);
}

Doorkeeper::Doorkeeper(zmq::socket_t& socket, zmq::socket_t monitor, std::unique_ptr<Waker> waker,
                       size_t max_of_host)
    : socket_(socket), waker_(std::move(waker)), monitor_(std::move(monitor)), hosts_(max_of_host) {
  const BlockedSignals blocked;
  thread_ = std::thread([this] { Run(); });
}

Doorkeeper::~Doorkeeper() {
  EndMonitor(socket_);
  waker_->Wake();
  thread_.join();
}

std::optional<std::string> Doorkeeper::AcceptFailure() const {
  const MutexLock lock(mutex_);
  if (accept_error_ == 0 || SystemClock().Read().mono - accept_failed_ > kRecently)
    return std::nullopt;
  return std::string(std::strerror(accept_error_));
}

void Doorkeeper::Run() {
  while (Wait()) {
    HearEvents();
    std::erase_if(open_, [this](const Handshake& each) { return !IsOpen(each); });
    for (const Handshake& each : TakeExcess(open_, SystemClock().Read().mono))
      BreakOff(each, "too many handshakes are open");
  }
}

// False: the thread must end.
bool Doorkeeper::Wait() {
  zmq_pollitem_t items[] = {{nullptr, waker_->descriptor(), ZMQ_POLLIN, 0},
                            {monitor_.handle(), 0, ZMQ_POLLIN, 0}};
  // While no connection can be accepted, the library sends thousands of events a second. So take
  // them in batches.
  const int count = fails_ ? 1 : 2;
  const long timeout_ms = fails_ || !open_.empty() ? kLookEveryMs : -1;
  fails_ = false;
  int ready = 0;
  do {
    ready = ::zmq_poll(items, count, timeout_ms);
  } while (ready < 0 && zmq_errno() == EINTR);
  return ready >= 0 && items[0].revents == 0;
}

void Doorkeeper::HearEvents() {
  const Time now = SystemClock().Read().mono;
  while (const auto event = NextEvent(monitor_)) {
    if (event->kind == ZMQ_EVENT_ACCEPT_FAILED) {
      fails_ = true;
      const MutexLock lock(mutex_);
      accept_error_ = static_cast<int>(event->value);
      accept_failed_ = now;
    } else if (event->kind == ZMQ_EVENT_DISCONNECTED) {
      for (ConnectionOwners* owners : {&users_, &workers_, &hosts_})
        owners->Close(static_cast<int>(event->value));
    } else if (event->kind == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL) {
      OnFailedHandshake(event->value);
    } else {
      Admit({static_cast<int>(event->value), "", "", now});
    }
  }
}

// The event does not say who the peer was.
void Doorkeeper::OnFailedHandshake(uint32_t protocol_error) {
  if (protocol_error != ZMQ_PROTOCOL_ERROR_ZMTP_CRYPTOGRAPHIC &&
      protocol_error != ZMQ_PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH)
    return;
  if (const auto more = log_pace_.Next("keys")) {
    LOG(WARNING) << "a handshake on the port for members has failed, probably because this member "
                    "and another one have different keys, or one has none: check --key-file and "
                    "--auth on all members"
                 << *more;
  }
}

void Doorkeeper::Admit(Handshake handshake) {
  if (!FindPeer(handshake.descriptor, handshake)) return;
  if (hosts_.Use(handshake.descriptor, handshake.host)) {
    open_.push_back(std::move(handshake));
  } else {
    BreakOff(handshake, StrCat("this address has ", hosts_.max_of_one(),
                               " other connections, which is the limit"));
  }
}

// Breaks the handshake off if the peer has sent too much.
bool Doorkeeper::IsOpen(const Handshake& handshake) {
  const Duplicate connection(handshake);
  if (connection.get() < 0) return false;
  const HandshakeState state = StateOf(TrafficOf(connection.get()));
  if (state == HandshakeState::kTooLarge) BreakOff(handshake, "it sent too much without a key");
  return state == HandshakeState::kOpen;
}

void Doorkeeper::BreakOff(const Handshake& handshake, std::string_view why) {
  if (const auto more = log_pace_.Next(StrCat(handshake.host, " ", why)))
    LOG(WARNING) << "refused a connection from " << handshake.host << ": " << why << *more;
  ::shutdown(Duplicate(handshake).get(), SHUT_RDWR);  // the library then closes it
}

}  // namespace mr::net::zmq_internal
