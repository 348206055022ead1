// Encodes and decodes the messages between members. Each message is checked on its own,
// because any may be lost, duplicated, delayed, or come from another group or a replaced disk.
// Fields are only added at the end of a body. Missing ones have their defaults, and unknown ones
// are skipped. Layout: FORMAT.md.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <variant>

#include "common/base/result.h"
#include "common/wire/protocol.h"
#include "coordinator/raft/core/messages.h"
#include "coordinator/replica/group.h"

namespace mr::coordinator {

// A random id, generated with the member's directory. Reveals a member whose disk was replaced.
using DiskId = std::array<char, 16>;

// The number of live workers, and the term of the leader that counted them. Term 0: unknown.
struct WorkerCount {
  raft::Term counted_in{};
  uint32_t alive = 0;
  friend bool operator==(const WorkerCount&, const WorkerCount&) = default;
};
// Announces the sender to the other members. Sent periodically.
struct PeerHello {
  std::string client_endpoint;         // for workers and clients; without a key
  WorkerCount workers;                 // the newest count known to the sender
  std::string http{};                  // the sender's status page; empty if it has none
  std::set<raft::NodeId> strangers{};  // members that the sender ignores, because of their disks
};
// The sender has been waiting for its disk. Its next hello says that the disk answers again.
struct DiskSilence {
  uint64_t milliseconds = 0;
};
// Says that the sender has this plugin, and asks whether the receiver has it.
struct PluginOffer {
  std::string sha256;
  bool answer = false;  // only says that the sender has it; expects no answer
};
// Requests the plugin from byte `offset` on.
struct PluginAsk {
  std::string sha256;
  uint64_t offset = 0;
};
struct PluginPart {
  std::string sha256;
  uint64_t total_bytes = 0;
  uint64_t offset = 0;
  std::string bytes;
};
using PluginMessage = std::variant<PluginOffer, PluginAsk, PluginPart>;

// raft::Message must be first. Its `from` and `to` are those of the envelope.
using PeerBody =
    std::variant<raft::Message, PeerHello, PluginOffer, PluginAsk, PluginPart, DiskSilence>;

struct PeerMessage {
  GroupId group{};
  DiskId disk{};  // the sender's
  raft::NodeId from;
  raft::NodeId to;
  PeerBody body;
  uint8_t minor = static_cast<uint8_t>(wire::OwnMinor());  // the sender's protocol version
  // Set by decoding a hello that ends before `http`: its sender writes records of layout 1.
  bool is_old_hello = false;
};

std::string EncodePeerMessage(const PeerMessage& message);
// Errors: kInvalidArgument (says what is wrong), kUnsupported for another version.
Result<PeerMessage> DecodePeerMessage(std::string_view bytes);

}  // namespace mr::coordinator
