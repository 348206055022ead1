// What the coordinator knows about reading, restoring and evicting the copies of one job
// (docs/design/copies.md). Volatile; scheduling/map_outputs.h acts on it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "common/wire/map_copies.h"

namespace mr::coordinator {

// The bounds of how long a job waits for copies that no worker can read.
inline constexpr Duration kLeastCopyOutage = std::chrono::seconds(30);
inline constexpr Duration kMostCopyOutage = std::chrono::minutes(10);
// After this many bad files without a completed reduce, the place of the copies is not trusted.
inline constexpr uint32_t kMaxBadCopies = 8;

struct CopyState {
  struct Order {  // to restore or evict
    WorkerRef worker;
    wire::CopyOrder order;
    Time due;  // nothing waits for it any longer
  };
  struct Host {                   // a worker's session, as a place for map outputs
    uint64_t restored_bytes = 0;  // with open orders
    uint32_t failures = 0;        // of restores, in a row
    Time retry_at{};
    std::optional<Time> freed_at;     // its scratch space was full, and files were removed then
    bool was_asked_to_evict = false;  // for its scratch space
    bool is_bypassed = false;  // it is slow or silent, so other workers take its copied outputs
  };
  struct FailedReader {  // a worker whose reduces cannot read a copy
    Time first{};
    Time last{};
    bool is_paused = false;  // it gets no tasks of the job
    std::string error = {};
  };
  struct SlowServer {
    uint32_t reduces = 0;
    int64_t waited_ms = 0;
    uint32_t score = 0;  // rises with each reduce that reports it, and falls with each other one
  };
  using MapsByCopy = std::map<std::string, std::set<uint32_t>>;

  bool Pauses(WorkerId worker) const {
    const auto found = failed_readers.find(worker);
    return found != failed_readers.end() && found->second.is_paused;
  }

  size_t feed_position = 0;  // up to which SourceFeed's changes have been reviewed
  uint64_t supply = 0;       // CoreContext::supply at the last review
  Time review_at{};

  std::vector<Order> orders;
  std::map<SessionId, Host> hosts;
  MapsByCopy unserved;                    // may include maps that no longer need a restore
  MapsByCopy postponed;                   // until the next reduce is completed
  std::map<std::string, uint32_t> tries;  // restores of each copy since then
  std::set<std::string> restored;
  std::set<std::string> suspect;  // a restored file was damaged, so only a direct read can tell
  std::set<std::string> damaged;  // one of its outputs has been dropped
  bool restores_all = false;      // the copies may soon be evicted
  bool restoring = false;         // as in wire::ReduceWork

  std::map<WorkerId, FailedReader> failed_readers;
  std::optional<Time> outage_since;  // when the last worker that can run the job joined them
  std::optional<Time> given_up_at;   // when the outage last cost a copy
  uint32_t bad_files = 0;            // dropped since a reduce was last completed
  bool evicted = false;              // their space is needed, so no more are made

  std::map<std::string, SlowServer> slow_servers;  // by the worker's name
};

}  // namespace mr::coordinator
