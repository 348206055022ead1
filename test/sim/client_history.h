// What all clients asked about jobs and workers, and what they heard. Whoever answers, and however
// often the coordinator changes, it must look as if one copy had answered one request after the
// other. The objects are: each job, its owner, each of its settings, and whether a worker is
// drained.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/wire/control.h"
#include "test/sim/linearizability.h"

namespace mr::sim {

// Times are numbers of events of the simulation (World::events).
class ClientHistory {
 public:
  // A request is sent. Only its first copy counts. `sender`: a principal's name; empty: the owner.
  void Asks(const wire::Request& request, const std::string& sender, uint64_t now);
  // The copy that was sent at `asked_at` is answered. After an error, it stays unknown whether the
  // request has an effect: another copy may be on its way.
  void Hears(const wire::Request& request, const wire::ResponseBody& answer, uint64_t asked_at,
             uint64_t now);

  // Explains which answers contradict each other; empty if none do.
  std::string FindContradiction() const;
  const std::vector<test::Operation>& operations() const { return operations_; }

 private:
  void Write(uint64_t request_id, std::string key, uint64_t value);
  void Read(std::string key, uint64_t value);
  void See(const JobId& job, wire::JobState state);
  void See(const wire::JobView& job);
  void See(const wire::WorkerView& worker);
  void SeeAll(const std::vector<wire::JobView>& jobs);

  std::vector<test::Operation> operations_;
  std::map<uint64_t, std::vector<size_t>> changes_;  // by request id: indexes of the operations
  std::set<uint64_t> nonces_;                        // of all submissions
  uint64_t asked_at_ = 0;                            // of the request that is being recorded
  uint64_t answered_at_ = 0;
};

}  // namespace mr::sim
