#include "common/net/context.h"

#include <cstring>
#include <functional>
#include <utility>

#include "common/base/log_pace.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/net/zmq_socket.h"

namespace mr::net {
namespace {

constexpr const char* kZapEndpoint = "inproc://zeromq.zap.01";
constexpr size_t kMaxZapFrames = 16;
constexpr int kMaxSockets = 16'000;

// All parts of one ZAP request; empty if the context is shut down.
std::vector<std::string> ReceiveZapRequest(zmq::socket_t& socket) {
  std::vector<std::string> frames;
  zmq::message_t frame;
  for (bool more = true; more;) {
    try {
      if (!socket.recv(frame)) return {};
    } catch (const zmq::error_t& error) {
      if (error.num() == EINTR) continue;
      return {};
    }
    more = frame.more();
    if (frames.size() < kMaxZapFrames) frames.emplace_back(zmq_internal::View(frame));
  }
  return frames;
}

std::string KeyOf(const std::vector<std::string>& frames) {
  if (frames.size() != 7 || frames[0] != "1.0" || frames[5] != "CURVE" || frames[6].size() != 32)
    return "";
  char text[41] = {};
  if (zmq_z85_encode(text, reinterpret_cast<const uint8_t*>(frames[6].data()), 32) == nullptr)
    return "";
  return text;
}

std::optional<Domain> DomainOf(const std::vector<std::string>& frames) {
  for (const Domain domain : {Domain::kControl, Domain::kPeer}) {
    if (frames.size() > 2 && frames[2] == zmq_internal::NameOf(domain)) return domain;
  }
  return std::nullopt;
}

void SendZapAnswer(zmq::socket_t& socket, const std::string& request_id, const std::string& key,
                   bool allowed) {
  const std::string parts[] = {"1.0",
                               request_id,
                               allowed ? "200" : "400",
                               allowed ? "OK" : "key not allowed",
                               allowed ? key : "",
                               ""};
  for (const std::string& part : parts) {
    const auto flags =
        &part == std::end(parts) - 1 ? zmq::send_flags::none : zmq::send_flags::sndmore;
    try {
      socket.send(zmq::buffer(part), flags);
    } catch (const zmq::error_t&) {
      return;  // shutting down
    }
  }
}

void ReportRefusal(const Refusal& refusal, const TellRefusal& tell) {
  LOG(WARNING) << "refused a connection from " << Printable(refusal.address, 64)
               << ": its public key "
               << (refusal.public_key.empty() ? "(none)" : refusal.public_key) << " is not allowed"
               << refusal.more;
  if (tell) tell(refusal);
}

// Runs until the context is shut down. Without it, CURVE would admit every client that knows the
// server's public key.
void AnswerZap(zmq::socket_t socket, NetContext::Impl& context, const TellRefusal& tell) {
  LogPace pace;
  for (;;) {
    const std::vector<std::string> frames = ReceiveZapRequest(socket);
    if (frames.empty()) return;
    const std::string key = KeyOf(frames);
    const std::optional<Domain> domain = DomainOf(frames);
    const bool fits = !key.empty() && domain && context.keys.Find(*domain, key).has_value();
    if (!fits) {
      ++context.refusals;
      const std::string address = frames.size() > 3 ? frames[3] : "?";
      if (const auto more = pace.Next(address)) ReportRefusal({address, key, *more}, tell);
    }
    SendZapAnswer(socket, frames.size() > 1 ? frames[1] : "", key, fits);
  }
}

}  // namespace

std::string ZmqVersion() {
  const auto [major, minor, patch] = zmq::version();
  return StrCat(major, ".", minor, ".", patch);
}

NetContext::NetContext(Security security, TellRefusal tell_refusal)
    : impl_(std::make_unique<Impl>()) {
  // Otherwise an unsent message could keep the process from ending.
  impl_->context.set(zmq::ctxopt::blocky, 0);
  // The library's default of 1023 is too low: a request channel takes three.
  impl_->context.set(zmq::ctxopt::max_sockets, kMaxSockets);
  impl_->security = std::move(security);
  if (!impl_->security.own) return;
  auto owners = impl_->security.allowed.owners();
  owners[impl_->security.own->public_key] = {wire::Principal::Owner(), 0};
  for (const Domain domain : {Domain::kControl, Domain::kPeer}) SetKeys(domain, KeyTable(owners));
  zmq::socket_t socket(impl_->context, zmq::socket_type::rep);
  socket.set(zmq::sockopt::linger, 0);
  socket.bind(kZapEndpoint);
  const zmq_internal::BlockedSignals blocked;
  impl_->zap_thread =
      std::thread(AnswerZap, std::move(socket), std::ref(*impl_), std::move(tell_refusal));
}

NetContext::~NetContext() {
  impl_->context.shutdown();
  if (impl_->zap_thread.joinable()) impl_->zap_thread.join();
  impl_->context.close();
}

void NetContext::SetKeys(Domain domain, KeyTable keys) { impl_->keys.Set(domain, std::move(keys)); }

Result<KeyPair> MakeKeyPair() {
  char public_key[41] = {};
  char secret_key[41] = {};
  if (zmq_curve_keypair(public_key, secret_key) != 0) {
    return Fail(ErrorCode::kUnsupported, StrCat("cannot create keys: ", zmq_strerror(zmq_errno())));
  }
  KeyPair keys{public_key, Secret(secret_key)};
  ::explicit_bzero(secret_key, sizeof secret_key);
  return keys;
}

}  // namespace mr::net
