// What all clients asked about jobs, and what they heard. Whoever answers, and however often the
// coordinator changes, it must look as if one copy had answered one request after the other.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/wire/states.h"
#include "test/sim/linearizability.h"

namespace mr::sim {

// Times are numbers of events of the simulation (World::events).
class ClientHistory {
 public:
  // A submission is sent for the first time. `nonce`: of the job.
  void Submits(uint64_t nonce, uint64_t now);
  void Accepted(const JobId& job, uint64_t now);
  void Saw(const JobId& job, wire::JobState state, uint64_t asked_at, uint64_t now);

  // Explains which answers contradict each other; empty if none do.
  std::string FindContradiction() const;
  const std::vector<test::Operation>& operations() const { return operations_; }

 private:
  std::vector<test::Operation> operations_;
  std::map<uint64_t, size_t> submissions_;  // by nonce: index of the operation
};

}  // namespace mr::sim
