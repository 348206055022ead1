// The connections to segment servers that a task process keeps from one reduce to the next, because
// a TLS handshake costs more than thousands of small segments. One thread.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "common/base/clock.h"
#include "common/socket/byte_stream.h"

namespace mr::worker {

class ConnectionPool {
 public:
  ConnectionPool();  // as large as the limit on open files allows
  explicit ConnectionPool(size_t max_kept) : max_kept_(max_kept) {}

  // `key` names the server and the job's key. Returns null if no such connection is kept. The
  // server may have closed the one that is returned.
  std::unique_ptr<net::ByteStream> Take(const std::string& key, Time now);
  // `stream` must have no outstanding request. It is closed if the pool is full.
  void Keep(const std::string& key, std::unique_ptr<net::ByteStream> stream, Time now);
  size_t size() const { return kept_.size(); }

 private:
  struct Kept {
    std::unique_ptr<net::ByteStream> stream;
    Time since;
  };
  void CloseExpired(Time now);

  size_t max_kept_;
  std::map<std::string, Kept> kept_;
  Time next_sweep_{};
};

}  // namespace mr::worker
