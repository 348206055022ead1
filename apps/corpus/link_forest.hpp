// Joins links between nodes in a bounded amount of memory (union-find).
#pragma once

#include <algorithm>
#include <bit>
#include <cassert>
#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

namespace corpus {

// Nodes are hashes. The output links connect the same nodes as the input links, but each leads
// straight to the smallest node of its component in the forest.
class LinkForest {
 public:
  void SetBudget(std::uint64_t bytes) {
    nodes_max_ = std::bit_floor(std::clamp<std::uint64_t>(bytes / kNodeBytes, 2, 1u << 30));
  }

  // Calls Flush(write) first if the forest is full. The two nodes may be the same.
  template <class Write>
  void Link(std::uint64_t a, std::uint64_t b, Write write) {
    if (nodes_.size() + 2 > nodes_max_) Flush(write);
    const std::uint32_t x = Root(IndexOf(a)), y = Root(IndexOf(b));
    if (nodes_[x] < nodes_[y]) {
      parents_[y] = x;
    } else {
      parents_[x] = y;
    }
  }

  // Calls write(node, root) for each node, also for the roots, and empties the forest. The nodes
  // ascend, so the output does not depend on the order of the links.
  template <class Write>
  void Flush(Write write) {
    assert(nodes_.size() <= slots_.size());  // `order` reuses slots_, which is cleared anyway
    const std::span<std::uint32_t> order(slots_.data(), nodes_.size());
    std::iota(order.begin(), order.end(), 0);
    std::sort(order.begin(), order.end(),
              [&](std::uint32_t a, std::uint32_t b) { return nodes_[a] < nodes_[b]; });
    for (const std::uint32_t i : order) write(nodes_[i], nodes_[Root(i)]);
    nodes_.clear();
    parents_.clear();
    std::fill(slots_.begin(), slots_.end(), kFree);
  }

 private:
  static constexpr std::uint32_t kFree = UINT32_MAX;
  static constexpr std::uint64_t kNodeBytes = 24;  // also while the vectors grow

  std::uint32_t& SlotOf(std::uint64_t node) {
    const std::size_t mask = slots_.size() - 1;
    std::size_t at = node & mask;
    while (slots_[at] != kFree && nodes_[slots_[at]] != node) at = (at + 1) & mask;
    return slots_[at];
  }

  std::uint32_t IndexOf(std::uint64_t node) {
    if (2 * nodes_.size() == slots_.size()) {
      slots_.assign(std::max<std::size_t>(2 * slots_.size(), 4), kFree);
      for (std::uint32_t i = 0; i < nodes_.size(); ++i) SlotOf(nodes_[i]) = i;
    }
    std::uint32_t& slot = SlotOf(node);
    if (slot == kFree) {
      slot = static_cast<std::uint32_t>(nodes_.size());
      nodes_.push_back(node);
      parents_.push_back(slot);
    }
    return slot;
  }

  std::uint32_t Root(std::uint32_t index) {
    while (parents_[index] != index) index = parents_[index] = parents_[parents_[index]];
    return index;
  }

  std::size_t nodes_max_ = 2;
  std::vector<std::uint64_t> nodes_;
  std::vector<std::uint32_t> parents_;
  std::vector<std::uint32_t> slots_;  // indexes by node: linear probing, at most half full
};

}  // namespace corpus
