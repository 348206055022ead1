// The coordinator as the rest of the simulated cluster sees it: one process (CoordinatorNode), or
// several that replicate their log (CoordinatorGroup).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "coordinator/core/coordinator_core.h"
#include "test/sim/network.h"

namespace mr::sim {

class Coordinator {
 public:
  // Gets an encoded response.
  using Answer = std::function<void(std::string bytes)>;
  struct Fault {
    uint32_t Options::*weight;  // compared with that of other faults; 0 = never in this run
    std::function<void()> happen;
  };

  virtual ~Coordinator() = default;

  // Sends a request over the network, which may lose it or its answer.
  virtual void Ask(HostId from, std::string bytes, Answer answer) = 0;
  // The name under which the coordinator knows the programs of this host; empty: its owner.
  virtual std::string NameOf(HostId host) const = 0;
  // The core that decides at the moment; null: there is none.
  virtual const coordinator::CoordinatorCore* core() const = 0;
  // How fast leases run out, in percent of true time; 0 while no core runs.
  virtual int64_t ClockSpeed() const = 0;
  // The newest known state, also while no core runs.
  virtual const coordinator::State& state() const = 0;
  // Whether the attempt was ever durably granted its commit.
  virtual bool WasGranted(const AttemptId& attempt) const = 0;

  // Each of these ends by itself after a while.
  virtual std::vector<Fault> Faults() = 0;
  virtual void CrashForAWhile() = 0;
  virtual HostId AnyHost() = 0;  // of its hosts, at random
  // Ends all faults at once.
  virtual void Mend() = 0;
  // Checks the rules that need the whole run.
  virtual void CheckAtEnd() = 0;
};

}  // namespace mr::sim
