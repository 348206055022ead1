// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Keeps the best groups of a reduce task, for mr::Aggregates<…>::TopGroups.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include <mr/codec.hpp>

namespace mr::detail {

// A greater rank is better. Among equal ranks, the lesser group wins.
template <std::size_t N, class Group, class Results>
class BestGroups {
 public:
  template <class Rank>
  void Offer(const Rank& rank, const Group& group, const Results& results) {
    Encode(rank, next_.rank);
    Encode(group, next_.group);
    if (heap_.size() == N) {
      if (!IsBetter(next_, heap_.front())) return;
      std::pop_heap(heap_.begin(), heap_.end(), IsBetter);
      heap_.pop_back();
    }
    next_.results = results;
    heap_.push_back(next_);
    std::push_heap(heap_.begin(), heap_.end(), IsBetter);
  }

  // Calls visit(group, results) for each kept group, the best first. No Offer() may follow.
  void Each(auto visit) {
    std::sort_heap(heap_.begin(), heap_.end(), IsBetter);
    for (const Entry& entry : heap_) {
      Arena arena;
      visit(decode<Group>(entry.group, arena), entry.results);
    }
  }

 private:
  struct Entry {
    std::string rank, group;  // encoded
    Results results;
  };

  template <class T>
  static void Encode(const T& value, std::string& to) {
    to.resize(Codec<T>::size(value, true));
    Codec<T>::put(to.data(), value, true);
  }
  static bool IsBetter(const Entry& a, const Entry& b) {
    const int order = a.rank.compare(b.rank);
    return order != 0 ? order > 0 : a.group < b.group;
  }

  std::vector<Entry> heap_;  // the worst is on top
  Entry next_;
};

}  // namespace mr::detail
