// Black-box linearizability checker: could a single copy that runs one operation at a time have
// produced this history of concurrent operations? Implements the search of Wing and Gong (1993)
// with Lowe's cache of visited configurations (2017). Each key (a request, task or register) is
// independent and is searched separately.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace mr::test {

enum class OpKind : uint8_t {
  kSubmit,  // submits request `key`; returns its job, which the first submission chooses
  kKill,    // kills the job of request `key`; returns 1, or 0 if there is none
  kCommit,  // commits attempt `argument` of task `key`; returns the winner: the first to commit
  kStatus,  // returns the value, with kKilledBit if the job was killed
  // Returns how far the job of request `key` has come, which only grows. `argument` 1: it has
  // ended, and nothing changes any more.
  kFollow,
  kSwap,  // sets register `key` to `argument`; returns the old value
};
inline constexpr std::string_view kOpNames[] = {"submit", "kill",   "commit",
                                                "status", "follow", "swap"};

inline constexpr uint64_t kNever = std::numeric_limits<uint64_t>::max();
inline constexpr uint64_t kKilledBit = uint64_t{1} << 63;

struct Operation {
  OpKind kind = OpKind::kStatus;
  std::string key;
  uint64_t argument = 0;
  uint64_t called_at = 0;
  uint64_t returned_at = kNever;        // kNever: it may or may not have taken effect
  std::optional<uint64_t> result = {};  // empty: unknown
};

enum class Verdict : uint8_t { kLinearizable, kNot, kTooHard };
struct Judgement {
  Verdict verdict = Verdict::kLinearizable;
  std::string reason;  // names the key; empty if linearizable
};
// Gives up on a key after `steps_max` steps.
Judgement Judge(const std::vector<Operation>& history, uint64_t steps_max = 2'000'000);

std::string ToString(const Operation& operation);

}  // namespace mr::test
