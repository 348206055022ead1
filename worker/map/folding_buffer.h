// An EmitBuffer with a hash index, which folds the records of equal keys as they arrive. It takes
// keys of any length and every fold.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string_view>

#include "worker/group/fold.h"
#include "worker/map/emit_buffer.h"
#include "worker/map/value_block.h"

namespace mr::worker {

// Combines a block of one key's values. The result is a block that is valid until the next call.
using CombineBlock =
    std::function<Attempted<std::string_view>(std::string_view key, std::string_view block)>;

// A key has one frame in the buffer. The engine's own folds change its value. For the plugin's
// folds, the value is a block: values are appended to it, and combined in their order when it is
// full.
//
// If hardly any key repeats, the index is dropped until the next spill. That costs nothing, because
// the frames are where the buffer would have put them. One thread.
class FoldingBuffer {
 public:
  // New keys per record. Above this ratio, hashing does not pay.
  static constexpr double kWorstRatio = 0.9;

  // Uses `combine` if fold.kind is MR_FOLD_NONE. `kept`: see EmitBuffer.
  FoldingBuffer(uint64_t budget_bytes, const FoldSpec& fold, CombineBlock combine,
                Partitioner& partitioner, Arena* kept = nullptr);

  // `frames` must be readable 16 bytes past its end.
  Attempted<void> Consume(std::string_view frames, const Spill& spill);
  Attempted<void> Sort() { return buffer_.Sort(); }
  void Clear();
  void Release() { buffer_.Release(); }
  bool empty() const { return buffer_.empty(); }
  EmitStats stats() const;
  // Whether the index was dropped at least once.
  bool gave_up() const { return gave_up_; }

  // A key may have several records, in the order of their values.
  class Source {
   public:
    explicit Source(EmitBuffer::Source frames) : frames_(frames) {}
    Step Next() {
      while (rest_.empty()) {
        if (frames_.Next() == Step::kEnd) return Step::kEnd;
        const uint32_t size = frames_.frame().value_size;
        value_ = {frames_.key().data() + frames_.key().size(), size & ~kBlockMark};
        if ((size & kBlockMark) == 0) return Step::kRecord;
        rest_ = value_;
      }
      value_ = TakeFromBlock(rest_);
      return Step::kRecord;
    }
    std::string_view key() const { return frames_.key(); }
    std::string_view value() const { return value_; }

   private:
    EmitBuffer::Source frames_;
    std::string_view value_;
    std::string_view rest_;  // of the current block
  };
  Source Records(uint32_t partition) const { return Source(buffer_.Records(partition)); }

 private:
  static constexpr uint32_t kBlockMark = uint32_t{1} << 31;  // in a frame's value size
  static constexpr size_t kBatch = 64;

  struct Slot {
    uint32_t hash;
    uint32_t offset;  // of the frame; 0: the slot is free
  };
  struct Incoming {
    Frame frame;
    uint64_t hash;
    uint32_t guess;  // a slot that may have the key
  };
  // Precedes the frame of a block.
  struct BlockHead {
    uint32_t entry;     // see EmitBuffer::AddEntry
    uint32_t capacity;  // bytes
  };
  enum class Outcome : uint8_t { kDone, kNoRoom, kFailed };

  Attempted<size_t> Parse(std::string_view frames, size_t& offset);
  void GuessSlots(size_t count);
  Attempted<void> InsertAll(size_t count, const Spill& spill);
  Attempted<void> InsertAfterSpill(const Incoming& incoming, const Spill& spill);
  Outcome Insert(const Incoming& incoming);
  Slot* Find(const Incoming& incoming);
  Outcome AddKey(const Incoming& incoming, Slot* slot);
  Outcome AddFrame(const Incoming& incoming, Slot& slot);
  Outcome AddToFullBlock(const Incoming& incoming, Slot& slot);
  char* NewBlock(std::string_view key, uint64_t capacity, uint32_t entry);
  char* Allocate(uint64_t bytes);
  bool Grow();
  void DropIndex();
  void DropIndexIfFewHits(size_t records);

  const FoldSpec fold_;
  const CombineBlock combine_;
  Partitioner& partitioner_;
  EmitBuffer buffer_;
  const uint64_t sample_;  // records per measurement of the hit rate
  bool is_hashing_ = true;
  bool gave_up_ = false;
  Slot no_slot_{};  // the index until the first key arrives
  Slot* slots_ = &no_slot_;
  uint64_t mask_ = 0;          // the number of slots, less 1
  uint64_t next_slots_;        // the initial size of the next index
  uint64_t keys_ = 0;          // in the index
  uint64_t seen_records_ = 0;  // of the current sample
  uint64_t new_frames_ = 0;    // of the current sample
  wire::Failure failure_;      // of Outcome::kFailed
  std::array<Incoming, kBatch> batch_{};
  EmitStats stats_;  // without the records that the buffer has counted
};

}  // namespace mr::worker
