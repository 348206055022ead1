// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The small side of a broadcast join: encoded rows by the hashes of their keys.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>

#include <mr/job.hpp>
#include <mr/key_parts.hpp>

namespace mr::detail {

// Entries lie one after the other, and are followed by an index with linear probing. An entry is
// known by its offset, which is never 0. Entries with the same hash form a list, so the caller must
// compare keys.
class JoinTable {
 public:
  // The memory for an empty table, and for each row that has `size` bytes when it is encoded.
  static constexpr std::uint64_t kEmptyBytes = 16;
  static std::uint64_t BytesFor(std::size_t size) { return EntryBytes(size) + 2 * sizeof(Slot); }

  // `bytes` is at least kEmptyBytes, and less than 4 GiB.
  void SetMemory(void* memory, std::uint64_t bytes) {
    memory_ = static_cast<char*>(memory);
    capacity_ = bytes;
  }

  // Returns the place for the row. No row may be added after FindAll().
  char* Add(std::uint32_t hash, std::size_t size) {
    if (end_ + slot_count_ * sizeof(Slot) + BytesFor(size) > capacity_) {
      throw Fatal(
          "the small side of the join needs more memory than it did at submission, because its "
          "files or the plugin have changed: submit the job again");
    }
    Head& head = HeadAt(end_);
    head = {hash, static_cast<std::uint32_t>(size)};
    end_ += static_cast<std::uint32_t>(EntryBytes(size));
    slot_count_ += 2;
    return reinterpret_cast<char*>(&head + 1);
  }

  // Replaces each hash with the first entry of its list, or with 0.
  [[gnu::noinline]] void FindAll(std::uint32_t* hashes, std::size_t count) {
    if (slots_ == nullptr) BuildIndex();
    for (std::size_t i = 0; i < count; ++i) {
      if (i + kLookahead < count) __builtin_prefetch(&slots_[HomeOf(hashes[i + kLookahead])]);
      hashes[i] = SlotOf(hashes[i]).entry;
    }
  }
  void Prefetch(std::uint32_t entry) const {
    __builtin_prefetch(memory_ + entry);
    __builtin_prefetch(memory_ + entry + mean_entry_bytes_);
  }
  View RowAt(std::uint32_t entry) const {
    return {memory_ + entry + sizeof(Head), HeadAt(entry).size};
  }
  std::uint32_t NextOf(std::uint32_t entry) const { return HeadAt(entry).link; }

  static constexpr std::size_t kLookahead = 16;  // this many cache misses overlap

 private:
  static constexpr std::uint32_t kFirstEntry = 8;

  struct Head {
    std::uint32_t link;  // the hash until the index is built; then the next entry, or 0
    std::uint32_t size;
  };
  struct Slot {
    std::uint32_t hash;
    std::uint32_t entry;  // 0: the slot is free
  };
  static_assert(kEmptyBytes == kFirstEntry + sizeof(Slot));

  static std::uint64_t EntryBytes(std::size_t size) {
    return sizeof(Head) + (size + alignof(Head) - 1) / alignof(Head) * alignof(Head);
  }
  Head& HeadAt(std::uint32_t entry) const { return *reinterpret_cast<Head*>(memory_ + entry); }
  std::uint32_t HomeOf(std::uint32_t hash) const {
    return Scale(std::uint64_t{hash} << 32, slot_count_);
  }
  // The slot that has this hash, or else a free one.
  Slot& SlotOf(std::uint32_t hash) const {
    std::uint32_t at = HomeOf(hash);
    while (slots_[at].hash != hash && slots_[at].entry != 0) at = at + 1 < slot_count_ ? at + 1 : 0;
    return slots_[at];
  }

  void BuildIndex() {
    slots_ = reinterpret_cast<Slot*>(memory_ + end_);
    std::memset(slots_, 0, slot_count_ * sizeof(Slot));
    // Without this limit, Prefetch() could form a pointer beyond the memory.
    mean_entry_bytes_ = std::min(end_ / (slot_count_ / 2 + 1), slot_count_);
    for (std::uint32_t entry = kFirstEntry; entry < end_;) {
      Slot batch[2 * kLookahead];
      std::size_t count = 0;
      for (; count < std::size(batch) && entry < end_; ++count) {
        batch[count] = {HeadAt(entry).link, entry};
        __builtin_prefetch(&slots_[HomeOf(batch[count].hash)]);
        entry += static_cast<std::uint32_t>(EntryBytes(HeadAt(entry).size));
      }
      for (std::size_t i = 0; i < count; ++i)
        HeadAt(batch[i].entry).link = std::exchange(SlotOf(batch[i].hash), batch[i]).entry;
    }
  }

  char* memory_ = nullptr;
  Slot* slots_ = nullptr;
  std::uint64_t capacity_ = 0;
  std::uint32_t end_ = kFirstEntry;
  std::uint32_t slot_count_ = 1;
  std::uint32_t mean_entry_bytes_ = 0;
};

}  // namespace mr::detail
