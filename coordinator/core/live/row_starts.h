// Where the maps of a split CSV file must begin (PlanResults::split_csv).
//
// A map that begins within a file guesses its first row. The map is *confirmed* once that row is
// known: the map before it is confirmed, has begun at the right row, and has reported where its
// last row ends. All other maps, also those of other formats, are confirmed from the start.
//
// This is derived from the durable state, and is rebuilt after a restart. Pure; one thread.
#pragma once

#include <cstdint>
#include <vector>

#include "common/wire/job.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

class RowStarts {
 public:
  RowStarts() = default;
  explicit RowStarts(const JobEntry& job);

  // True for an index that the job does not have.
  bool IsConfirmed(uint32_t map) const { return map >= starts_.size() || starts_[map].confirmed; }
  // Reduces and the finish task count as confirmed.
  bool IsConfirmed(const TaskId& task) const {
    return task.phase != Phase::kMap || IsConfirmed(task.index);
  }
  // The value for Split::first_row: 0 if it is unknown, or the map begins with its file.
  uint64_t FirstRowOf(uint32_t map) const { return map < starts_.size() ? starts_[map].row : 0; }
  // Whether the map is confirmed, and guessing gives a wrong first row.
  bool IsMisguessed(uint32_t map) const { return map < starts_.size() && starts_[map].misguessed; }
  // Whether the map is confirmed, and `result` begins at a wrong row.
  bool Refutes(uint32_t map, const wire::RowBounds& result) const {
    return FirstRowOf(map) != 0 && FirstRowOf(map) != result.first;
  }

  // `before` is a correct result of the preceding map.
  void Confirm(uint32_t map, const wire::RowBounds& before) {
    starts_.at(map) = {before.next, true, before.next != before.next_guess};
  }

 private:
  struct Start {
    uint64_t row = 0;
    bool confirmed = false;
    bool misguessed = false;
  };
  std::vector<Start> starts_;  // by map; empty unless the job splits CSV files
};

// Whether the map's input begins, or ends, at a cut within a CSV file.
bool BeginsAtCsvCut(const JobEntry& job, uint32_t map);
bool EndsAtCsvCut(const JobEntry& job, uint32_t map);

}  // namespace mr::coordinator
