// The hash table of SumTable, GroupTable and FoldTable. It numbers keys in the order of their
// arrival; the caller stores them.
#pragma once

#include <cassert>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace python {

class KeyIndex {
 public:
  static constexpr std::uint32_t kFree = ~std::uint32_t{0};

  // Makes room for a batch of keys, each of which has a member `hash`. `address_of` gets the number
  // in a key's first slot, or kFree, and returns the memory that a comparison will read.
  template <class Key, class AddressOf>
  [[gnu::always_inline]] void Prepare(const std::vector<Key>& keys, AddressOf address_of) {
    while (2 * (count_ + keys.size()) >= slots_.size()) Grow();
    // The child has evicted the table from the cache. Separate prefetch loops overlap the misses.
    const std::size_t mask = slots_.size() - 1;
    for (const Key& key : keys) __builtin_prefetch(&slots_[key.hash & mask]);
    for (const Key& key : keys) __builtin_prefetch(address_of(slots_[key.hash & mask].number));
  }

  // Returns the number for which is_key() is true. A new key gets the count of earlier keys, after
  // add() has stored it. The key must be in the prepared batch.
  template <class IsKey, class Add>
  [[gnu::always_inline]] std::uint32_t FindOrAdd(std::uint32_t hash, IsKey is_key, Add add) {
    const std::size_t mask = slots_.size() - 1;
    std::size_t at = hash & mask;
    for (; slots_[at].number != kFree; at = (at + 1) & mask) {
      if (slots_[at].hash == hash && is_key(slots_[at].number)) return slots_[at].number;
    }
    assert(2 * std::size_t{count_} < slots_.size());  // so every search ends at a free slot
    add();
    slots_[at] = {hash, count_};
    return count_++;
  }

  // The table's peak memory per key, which it reaches just after it has grown.
  static constexpr std::size_t BytesPerKey() { return 4 * sizeof(Slot); }

 private:
  struct Slot {
    std::uint32_t hash = 0;
    std::uint32_t number = kFree;
  };

  void Grow() {
    std::vector<Slot> larger(slots_.empty() ? 1024 : 2 * slots_.size());
    for (const Slot& slot : slots_) {
      if (slot.number == kFree) continue;
      std::size_t at = slot.hash & (larger.size() - 1);
      while (larger[at].number != kFree) at = (at + 1) & (larger.size() - 1);
      larger[at] = slot;
    }
    slots_.swap(larger);
  }

  std::vector<Slot> slots_;  // a power of two, at most half full
  std::uint32_t count_ = 0;
};

}  // namespace python
