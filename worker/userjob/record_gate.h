// In a replay (mrtask replay), lets only some of an attempt's records or groups through to user
// code. Ordinary attempts have no gate.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/wire/capsule.h"
#include "common/wire/key_types.h"

// A breakpoint for debuggers. Called right before user code gets a record, or the group with this
// key; `number` counts from 1. Does nothing.
extern "C" void mr_replay_stop(const char* data, size_t size, uint64_t number);

namespace mr::worker {

// One thread.
class RecordGate {
 public:
  // Uses end, alone, stops and the type of the groups.
  explicit RecordGate(const wire::CapsuleOrder& order)
      : end_(order.end),
        alone_(order.end && order.alone),
        stops_(order.stops),
        group_type_(wire::GroupTypeOf(order.assignment.config.code)) {}

  // The number (from 0) of the target: the next record of this input for which Reach() must be
  // called, or the next group if the path is empty. nullopt if there is none.
  std::optional<uint64_t> Target(std::string_view input_path) const;
  // Whether user code must not get the records and groups before the target.
  bool alone() const { return alone_; }

  // Call it right before user code gets the target, and nothing but the target. `place`: "record
  // 151 of 04-job.txt line 152", only used if the gate `stops`.
  void Reach(std::string_view function, std::string_view place, std::string_view data,
             uint64_t number);
  bool stops() const { return stops_; }

  // Whether the target was the last record that user code must get.
  bool ended() const { return reached_ && end_; }
  // Ends the attempt after it. AttemptRunner takes this error for a success.
  static Error End();

  // Whether user code gets the group. Calls Reach() if it is the target.
  bool AdmitGroup(uint64_t number, std::string_view key);

 private:
  std::optional<wire::RecordPosition> end_;
  bool alone_;
  bool stops_;
  std::string group_type_;
  bool reached_ = false;
};

// Replaces the gate in ordinary attempts, at no cost.
struct NoGate {
  static constexpr bool ended() { return false; }
  static constexpr bool AdmitGroup(uint64_t, std::string_view) { return true; }
};

}  // namespace mr::worker
