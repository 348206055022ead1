// The one place where a program waits.
#pragma once

#include <memory>
#include <vector>

#include "common/base/clock.h"
#include "common/base/result.h"

namespace mr::net {

class DataChannel;
class DataServer;
class RequestChannel;
class RequestServer;

// Waits for any of several channels, servers and file descriptors. Level-triggered: after a report,
// call Receive until it returns nothing. If the last Send of a channel was kUnavailable, the
// channel is also reported, once, when it can send again. Remove each object that is destroyed
// before the Poller.
class Poller {
 public:
  Poller();
  ~Poller();
  void Add(RequestChannel& channel, int key);
  void Add(RequestServer& server, int key);
  void Add(DataServer& server, int key);
  void Add(DataChannel& channel, int key);
  void AddFd(int descriptor, int key);
  void Remove(int key);
  // While a key is held, it is not reported and does not end a wait.
  void Hold(int key, bool held);
  // Returns the keys that are ready; none after a timeout. EINTR counts as a timeout. kCancelled
  // once the context is being destroyed.
  Result<std::vector<int>> Wait(Duration timeout);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace mr::net
