// Counts which faults have struck during which transitions. Transitions are short, so faults at
// random times would seldom meet them; the nemesis also aims faults at them.
#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace mr::sim {

enum Transition : uint8_t {
  kWorkerRestart,  // from the end of a worker's process until the next one has registered
  kRecovery,       // from the loss of the coordinator or leader until a new one has all workers
  kDrain,          // a worker is stopping, or an operator has drained it
  kTaskCommit,     // from a task's grant to its result
  kJobCommit,      // a finish task runs
  kTransitionCount,
};
using Transitions = std::bitset<kTransitionCount>;

class FaultPairs {
 public:
  // `fault` must outlive this object.
  void Count(std::string_view fault, Transitions during);
  void Add(const FaultPairs& other);

  // The pairs that never occurred, although their fault did.
  std::vector<std::string> Missing() const;
  // One row for each fault, and one column for each transition.
  std::string Table() const;

 private:
  std::map<std::string_view, std::array<uint64_t, kTransitionCount>> counts_;
};

}  // namespace mr::sim
