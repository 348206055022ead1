#include "coordinator/core/live/hot_groups.h"

#include <algorithm>
#include <utility>

namespace mr::coordinator {
namespace {

// A group that was replaced and has come back may lack what is taken away now.
void TakeAway(uint64_t& from, uint64_t amount) { from -= std::min(from, amount); }

}  // namespace

void HotGroups::Add(const wire::GroupSummary& map) {
  others_ += map.other_records_max;
  block_records_ += map.block_records;
  block_groups_ += map.block_groups;
  for (const wire::HeavyGroup& group : map.heavy) {
    auto entry = entries_.find(group.hash);
    if (entry == entries_.end()) {
      if (entries_.size() == kMaxGroups) {
        Remove(std::min_element(entries_.begin(), entries_.end(), [](const auto& a, const auto& b) {
          return a.second.weight() < b.second.weight();
        }));
      }
      entry = entries_.emplace(group.hash, Entry{}).first;
      entry->second.sum.head = group.head;
      entry->second.sum.hash = group.hash;
      entry->second.sum.partition = group.partition;
      entry->second.inherited = removed_;
    }
    Entry& known = entry->second;
    known.sum.records += group.records;
    known.sum.bytes += group.bytes;
    known.sum.error += group.error;
    known.others += map.other_records_max;
  }
}

void HotGroups::Subtract(const wire::GroupSummary& map) {
  others_ -= map.other_records_max;
  block_records_ -= map.block_records;
  block_groups_ -= map.block_groups;
  for (const wire::HeavyGroup& group : map.heavy) {
    auto entry = entries_.find(group.hash);
    if (entry == entries_.end()) continue;
    Entry& known = entry->second;
    TakeAway(known.sum.records, group.records);
    TakeAway(known.sum.bytes, group.bytes);
    TakeAway(known.sum.error, group.error);
    TakeAway(known.others, map.other_records_max);
    if (known.sum.records == 0) Remove(entry);
  }
}

void HotGroups::Remove(Entries::iterator entry) {
  removed_ = std::max(removed_, entry->second.weight());
  entries_.erase(entry);
}

std::vector<wire::HeavyGroup> HotGroups::Heaviest(size_t count) const {
  std::vector<wire::HeavyGroup> groups;
  for (const auto& [hash, entry] : entries_) {
    groups.push_back(entry.sum);
    groups.back().error += others_ - entry.others + entry.inherited;
  }
  std::sort(groups.begin(), groups.end(), [](const auto& a, const auto& b) {
    return a.records != b.records ? a.records > b.records : a.hash < b.hash;
  });
  if (groups.size() > count) groups.resize(count);
  return groups;
}

double HotGroups::RecordsPerGroup() const {
  if (block_groups_ == 0) return 0;
  return static_cast<double>(block_records_) / static_cast<double>(block_groups_);
}

}  // namespace mr::coordinator
