// The process's network context and its keys. Only the .cc files of this directory, and their
// private zmq_socket.h, include ZeroMQ.
//
// In all of this directory: use each object from one thread only, except for the functions that say
// otherwise. Only Poller::Wait blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/base/result.h"
#include "common/net/key_table.h"
#include "common/wire/key_pair.h"

namespace mr::net {

using wire::KeyPair;

struct Security {
  std::optional<KeyPair> own;  // of this process; none: no encryption
  std::string server_key;      // clients: the coordinator's public key
  KeyTable allowed;            // servers: who may connect, besides programs with the same keys
};

// What the sockets of a server are for. Each kind has its own table of keys.
enum class Domain : uint8_t {
  kControl,  // RequestServer
  kPeer,     // DataServer: messages between coordinators
};

// A connection whose key is not allowed, or that has none.
struct Refusal {
  std::string address;
  std::string public_key;  // may be empty
  std::string more;        // " (12 more …)", or empty: how many from there no call has reported
};
// Called by a thread of the context, at most once a minute for each address.
using TellRefusal = std::function<void(const Refusal&)>;

// Creates a CURVE key pair.
Result<KeyPair> MakeKeyPair();

// The version of the loaded libzmq: "4.3.4".
std::string ZmqVersion();

// One per process. Create it after all forks and after signals have been blocked. It must outlive
// everything created from it. With Security::own, servers encrypt all connections and accept only
// known keys: at first, their own and those in Security::allowed.
class NetContext {
 public:
  explicit NetContext(Security security = {}, TellRefusal tell_refusal = nullptr);
  ~NetContext();
  NetContext(const NetContext&) = delete;
  NetContext& operator=(const NetContext&) = delete;
  // From now on, servers of this kind accept exactly these keys. An open connection with another
  // key remains, but its messages no longer have a principal. Callable from any thread.
  void SetKeys(Domain domain, KeyTable keys);

  struct Impl;
  Impl& impl() { return *impl_; }

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace mr::net
