// A PackBuffer for keys that repeat: it first gathers the values of each key in a short list, so
// that the key is shuffled once for each list instead of once for each value.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "worker/map/pack_buffer.h"

namespace mr::worker {

// The values of a key keep their order. If the table fills up with keys that hardly repeat, all
// further records bypass it. One thread.
class ListBuffer : public PackBuffer {
 public:
  static constexpr size_t kKeysMax = 16'384;

  ListBuffer(uint64_t budget_bytes, Partitioner& partitioner, Arena* kept = nullptr);

  // `frames` must be readable 16 bytes past its end.
  Attempted<void> Consume(std::string_view frames, const Spill& spill);
  // Moves all lists to the packs. Call it after the last record.
  Attempted<void> Flush(const Spill& spill);

 private:
  // In the table, a List is followed by its key and by the room for its values.
  struct List {
    char* key() { return reinterpret_cast<char*>(this + 1); }

    uint32_t key_size;
    uint32_t bytes = 0;  // of the values, with their sizes
  };
  struct HashedFrame {
    Frame frame;
    uint32_t hash = 0;
  };
  struct Slot {
    uint32_t hash;
    uint32_t offset;  // of the list; 0 if the slot is free
  };

  List& ListAt(uint64_t offset) const { return *reinterpret_cast<List*>(table_.data() + offset); }
  List* FindOrAdd(const Frame& frame, uint32_t hash);
  Attempted<void> Gather(std::span<const HashedFrame> batch, const Spill& spill);
  Attempted<void> Evict(List& list, const Spill& spill);

  Arena table_;
  std::vector<Slot> slots_;
  uint64_t end_ = sizeof(List);  // the offset of the next list
  uint64_t keys_ = 0;
  uint64_t records_ = 0;  // since the last Flush()
  bool is_bypassed_ = false;
};

}  // namespace mr::worker
