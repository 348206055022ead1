// Private to common/net: watches who connects to a server's socket.
//
// libzmq limits how long a handshake may take, but not how much the peer may send in it: each
// message may be as large as any other. So a thread looks at the connections that were accepted,
// and breaks off the handshakes that exceed the limits of handshakes.h. It does the same with
// connections from hosts that have too many. On the port for members, it also logs handshakes that
// fail because of the keys: such a peer never gets as far as the check of its public key.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>
#include <zmq.hpp>

#include "common/base/clock.h"
#include "common/base/log_pace.h"
#include "common/base/mutex.h"
#include "common/base/result.h"
#include "common/net/connection_owners.h"
#include "common/net/context.h"
#include "common/net/waker.h"
#include "common/socket/handshakes.h"

namespace mr::net::zmq_internal {

class Doorkeeper {
 public:
  // The limits apply only if the context has keys, and only to TCP. Errors: of the system.
  static Result<std::unique_ptr<Doorkeeper>> Start(NetContext& context, zmq::socket_t& socket,
                                                   size_t max_of_host = kMaxConnectionsOfHost,
                                                   Domain domain = Domain::kControl);
  // Call it before the socket is closed.
  ~Doorkeeper();

  // The system's reason, if a connection could not be accepted within the last second.
  std::optional<std::string> AcceptFailure() const;

  // These forget connections that have ended.
  ConnectionOwners& users() { return users_; }
  ConnectionOwners& workers() { return workers_; }

  // for Start
  Doorkeeper(zmq::socket_t& socket, zmq::socket_t monitor, std::unique_ptr<Waker> waker,
             size_t max_of_host);

 private:
  // On the thread.
  void Run();
  bool Wait();
  void HearEvents();
  void OnFailedHandshake(uint32_t protocol_error);
  void Admit(Handshake handshake);
  bool IsOpen(const Handshake& handshake);
  void BreakOff(const Handshake& handshake, std::string_view why);

  zmq::socket_t& socket_;
  const std::unique_ptr<Waker> waker_;  // wakes the thread, to end it

  ConnectionOwners users_{kMaxConnectionsOfUser};
  ConnectionOwners workers_{kMaxConnectionsOfWorker};
  mutable Mutex mutex_;
  int accept_error_ MR_GUARDED_BY(mutex_) = 0;
  Time accept_failed_ MR_GUARDED_BY(mutex_);

  // Used by the thread only.
  zmq::socket_t monitor_;
  ConnectionOwners hosts_;
  LogPace log_pace_;
  std::vector<Handshake> open_;  // oldest first
  bool fails_ = false;           // connections could not be accepted

  std::thread thread_;
};

}  // namespace mr::net::zmq_internal
