// What is known about the groups of a job: the summaries of its map outputs, merged. The memory is
// bounded by the Space-Saving algorithm (Metwally, Agrawal, El Abbadi 2005): a new group takes the
// place of the lightest one and inherits its weight as uncertainty, so a group with a large share
// of the records is never missing. Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "common/wire/job.h"

namespace mr::coordinator {

class HotGroups {
 public:
  static constexpr size_t kMaxGroups = 256;

  void Add(const wire::GroupSummary& map);
  // Takes back what Add() has counted for a map output that is lost.
  void Subtract(const wire::GroupSummary& map);

  // Heaviest first, at most `count`. `error` covers everything: the maps' estimates, maps that did
  // not list the group, and records that were counted before the group was replaced.
  std::vector<wire::HeavyGroup> Heaviest(size_t count) const;

  // How many records of one map output share a group, on average; 0 = unknown.
  double RecordsPerGroup() const;

 private:
  struct Entry {
    wire::HeavyGroup sum;    // of the maps that listed the group
    uint64_t others = 0;     // sum of other_records_max of these maps
    uint64_t inherited = 0;  // at most this many records are missing in `sum`

    uint64_t weight() const { return sum.records + sum.error + inherited; }
  };
  using Entries = std::map<uint64_t, Entry>;  // by the group's hash

  void Remove(Entries::iterator entry);

  Entries entries_;
  uint64_t others_ = 0;   // sum of other_records_max of all maps
  uint64_t removed_ = 0;  // the largest weight of an entry that was removed
  uint64_t block_records_ = 0;
  uint64_t block_groups_ = 0;
};

}  // namespace mr::coordinator
