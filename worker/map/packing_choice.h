// Decides whether a map packs its records or sorts them (docs/design/sorting.md). The choice costs
// or saves only time. It depends on nothing but the assignment and the first windows of records, so
// that all attempts of a map write the same output. Pure; one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "worker/map/map_output.h"

namespace mr::worker {

enum class RunLayout : uint8_t { kSorted, kPacked, kPackedLists };

class PackingChoice {
 public:
  // `job` must outlive the choice.
  PackingChoice(const wire::Assignment& assignment, const wire::MapWork& work, const UserJob& job,
                CombineMode mode);

  // The layout, if it does not depend on the records.
  std::optional<RunLayout> known() const { return known_; }
  // Keeps a copy of the window, or returns false if it is time to decide.
  bool Keep(std::string_view frames);
  // Chooses the layout from the kept windows and `last`.
  RunLayout Decide(std::string_view last) const;
  // Passes the kept windows on, and frees them. They are readable 16 bytes past their ends.
  Attempted<void> Replay(const WindowSink::Consumer& consumer);

 private:
  struct Sample {
    double records = 0;
    double payload = 0;  // bytes of keys and values
    double key_bytes = 0;
    double keys = 0;  // distinct ones; counted only for a combiner or for lists

    // The expected number of distinct keys in a uniform sample of this size from `all` keys.
    double ExpectedKeys(double all) const;
  };

  Sample SampleWith(std::string_view last) const;
  bool HasManyKeys(const Sample& sample, double margin) const;

  const UserJob& job_;
  const CombineMode mode_;
  const uint64_t sample_bytes_max_;
  bool may_gather_lists_ = false;
  uint64_t input_bytes_ = 0;
  std::optional<RunLayout> known_;
  std::vector<std::string> windows_;  // each is followed by its slack
  uint64_t sample_bytes_ = 0;
};

}  // namespace mr::worker
