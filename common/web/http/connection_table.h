// Which connections a server keeps, and until when. Pure.
//
// Health checks must be answered even while slow clients hold all connections. So there is a
// reserve of a few more, on which only health checks are answered. The newest client always gets a
// place.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "common/base/clock.h"

namespace mr::http {

using ConnectionId = uint64_t;  // never used twice

enum class ConnectionPhase : uint8_t {
  kReading,  // the head of a request
  kServing,  // the answer is not ready yet
  kWriting,  // the answer
  kIdle,     // between two requests
  kClosing,  // the answer is sent, and the client has not closed the connection yet
};

struct ConnectionLimits {
  size_t connections = 64;
  size_t reserve = 4;
  size_t waiting = 32;  // requests whose answer comes later
  Duration read = std::chrono::seconds(5);
  Duration answer = std::chrono::seconds(10);  // from the end of the request to that of the answer
  Duration idle = std::chrono::seconds(5);
  Duration close = std::chrono::seconds(1);
};

class ConnectionTable {
 public:
  explicit ConnectionTable(const ConnectionLimits& limits = {}) : limits_(limits) {}

  // Adds a connection, which starts with kReading. Returns the one to close in its favour, if any.
  std::optional<ConnectionId> Add(ConnectionId id, Time now);
  void Remove(ConnectionId id);

  // The functions below need a connection that is in the table.
  void Enter(ConnectionId id, ConnectionPhase phase, Time now);
  ConnectionPhase PhaseOf(ConnectionId id) const { return entries_.at(id).phase; }
  bool IsReserve(ConnectionId id) const { return entries_.at(id).is_reserve; }

  // Whether one more request may wait for its answer.
  bool MayWait() const;
  std::vector<ConnectionId> Expired(Time now) const;
  std::optional<Time> NextDeadline() const;

 private:
  struct Entry {
    ConnectionPhase phase = ConnectionPhase::kReading;
    bool is_reserve = false;
    Time since;  // the start of the phase
    Time deadline;
  };
  Duration LimitOf(ConnectionPhase phase) const;
  // The one that has been in its phase for the longest time; with only_unused, of those without a
  // request.
  std::optional<ConnectionId> Oldest(bool is_reserve, bool only_unused) const;

  const ConnectionLimits limits_;
  std::map<ConnectionId, Entry> entries_;
};

}  // namespace mr::http
