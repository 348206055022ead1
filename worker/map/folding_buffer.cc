#include "worker/map/folding_buffer.h"

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "common/base/logging.h"
#include "worker/group/key_words.h"

namespace mr::worker {
namespace {

constexpr uint64_t kFirstIndexSlots = 256;
// Slots hold offsets of 32 bits. A larger buffer is spilled when its frames reach this size.
constexpr uint64_t kIndexedBytesMax = UINT32_MAX;

// A call of combine() costs as much as several values, so a block grows until it holds this many.
constexpr uint64_t kUsualBlockValues = 8;
// While the buffer fits the processor's cache, blocks grow to a size at which calls cost nothing.
constexpr uint64_t kCachedBufferBytes = 512u << 10;
constexpr uint64_t kCachedBlockBytes = 2u << 10;
// If combining leaves more than half of this, the key continues in a new block.
constexpr uint64_t kValueBlockBytesMax = 64u << 10;

[[gnu::always_inline]] inline bool HasKeyOf(const char* frame, const Frame& other) {
  return LoadLittle<uint32_t>(frame) == other.key_size &&
         SameKey(frame + kFrameHeaderBytes, other.data + kFrameHeaderBytes, other.key_size);
}

}  // namespace

FoldingBuffer::FoldingBuffer(uint64_t budget_bytes, const FoldSpec& fold, CombineBlock combine,
                             Partitioner& partitioner, Arena* kept)
    : fold_(fold),
      combine_(std::move(combine)),
      partitioner_(partitioner),
      buffer_(budget_bytes, partitioner, kept),
      // Large enough for cyclic keys to repeat before the hit rate is first judged.
      sample_(std::clamp<uint64_t>(budget_bytes / 512, 40'000, 1'000'000)),
      next_slots_(kFirstIndexSlots) {}

// Most keys are in their home slot or in the next one. Choosing between them without a branch saves
// the search from most of its mispredictions.
[[gnu::noinline]] void FoldingBuffer::GuessSlots(size_t count) {
  const Slot* const slots = slots_;
  const uint64_t mask = mask_;
  const char* const data = buffer_.data();
  for (Incoming& incoming : std::span(batch_).first(count)) {
    const auto hash = static_cast<uint32_t>(incoming.hash >> 32);
    incoming.guess = hash + static_cast<uint32_t>(slots[hash & mask].hash != hash);
    const Slot slot = slots[incoming.guess & mask];
    const char* const frame = data + (slot.offset & -static_cast<uint32_t>(slot.hash == hash));
    __builtin_prefetch(frame);
    __builtin_prefetch(frame + incoming.frame.size() - 1);
  }
}

// Works on batches, so that their cache misses overlap: those of the slots, then those of the
// frames.
Attempted<void> FoldingBuffer::Consume(std::string_view frames, const Spill& spill) {
  size_t offset = 0;
  while (is_hashing_ && offset < frames.size()) {
    const auto count = Parse(frames, offset);
    if (!count) return tl::unexpected(count.error());
    GuessSlots(*count);
    if (auto inserted = InsertAll(*count, spill); !inserted) return inserted;
    DropIndexIfFewHits(*count);
  }
  return buffer_.Consume(frames.substr(offset), spill);
}

// Parses up to kBatch frames into batch_ and moves `offset` past them.
[[gnu::noinline]] Attempted<size_t> FoldingBuffer::Parse(std::string_view frames, size_t& offset) {
  const char* const begin = frames.data() + offset;
  const char* const end = frames.data() + frames.size();
  const char* at = begin;
  const Slot* const slots = slots_;
  const uint64_t mask = mask_;
  const bool has_width = fold_.kind != MR_FOLD_NONE;
  const uint32_t width = fold_.width;
  size_t count = 0;
  for (; count < kBatch && at != end; ++count) {
    Frame frame;
    if (!ReadFrame(at, end, frame))
      return tl::unexpected(TornFrame(static_cast<size_t>(at - frames.data()), frames.size()));
    if (has_width && frame.value_size != width)
      return tl::unexpected(WrongFoldWidth(frame.value_size, width));
    const uint64_t hash = HashOfKey(at + kFrameHeaderBytes, frame.key_size);
    batch_[count].frame = frame;
    batch_[count].hash = hash;
    __builtin_prefetch(&slots[hash >> 32 & mask]);
    at += frame.size();
  }
  const auto bytes = static_cast<size_t>(at - begin);
  offset += bytes;
  stats_.records += count;
  stats_.bytes += bytes - count * kFrameHeaderBytes;
  return count;
}

// Returns the slot of the key, or the free slot at which the search has ended.
[[gnu::always_inline]] inline FoldingBuffer::Slot* FoldingBuffer::Find(const Incoming& incoming) {
  const auto hash = static_cast<uint32_t>(incoming.hash >> 32);
  const auto has_key = [&](const Slot* slot) __attribute__((always_inline)) {
    return slot->hash == hash && slot->offset != 0 &&
           HasKeyOf(buffer_.data() + slot->offset, incoming.frame);
  };
  Slot* slot = &slots_[incoming.guess & mask_];
  if (has_key(slot)) [[likely]]
    return slot;
  for (uint64_t at = hash;; ++at) {
    slot = &slots_[at & mask_];
    if (slot->offset == 0 || has_key(slot)) return slot;
  }
}

// With kNoRoom, the record is not in the buffer, and all others are.
[[gnu::always_inline]] inline FoldingBuffer::Outcome FoldingBuffer::Insert(
    const Incoming& incoming) {
  Slot* const slot = Find(incoming);
  if (slot->offset == 0) return AddKey(incoming, slot);
  if (fold_.kind == MR_FOLD_DEDUP) return Outcome::kDone;
  char* const frame = buffer_.data() + slot->offset;
  char* const held = frame + kFrameHeaderBytes + incoming.frame.key_size;
  const std::string_view value = incoming.frame.value();
  if (fold_.kind != MR_FOLD_NONE) {
    uint64_t number = fold_.Load(held);
    if (!fold_.Apply(number, fold_.Load(value.data()))) [[unlikely]]
      return AddFrame(incoming, *slot);
    fold_.Overwrite(held, number);
    return Outcome::kDone;
  }
  const uint32_t used = LoadLittle<uint32_t>(frame + 4) & ~kBlockMark;
  const uint64_t needed = used + BytesInBlock(value);
  if (needed > LoadLittle<BlockHead>(frame - sizeof(BlockHead)).capacity)
    return AddToFullBlock(incoming, *slot);
  PutInBlock(held + used, value);
  StoreLittle(frame + 4, static_cast<uint32_t>(needed) | kBlockMark);
  return Outcome::kDone;
}

[[gnu::noinline]] Attempted<void> FoldingBuffer::InsertAll(size_t count, const Spill& spill) {
  for (size_t i = 0; i < count; ++i) {
    const Outcome outcome = Insert(batch_[i]);
    if (outcome == Outcome::kDone) [[likely]]
      continue;
    if (outcome == Outcome::kFailed) return tl::unexpected(std::move(failure_));
    if (auto inserted = InsertAfterSpill(batch_[i], spill); !inserted) return inserted;
  }
  return Succeeded();
}

[[gnu::noinline]] Attempted<void> FoldingBuffer::InsertAfterSpill(const Incoming& incoming,
                                                                  const Spill& spill) {
  if (!empty()) {
    if (auto spilled = spill(); !spilled) return spilled;
  }
  const Outcome outcome = Insert(incoming);
  if (outcome == Outcome::kFailed) return tl::unexpected(std::move(failure_));
  if (outcome == Outcome::kDone) return {};
  // The record does not fit beside an index. The buffer holds it whole, and counts it.
  Clear();
  --stats_.records;
  stats_.bytes -= incoming.frame.size() - kFrameHeaderBytes;
  return buffer_.Consume(incoming.frame.bytes(), spill);
}

// The index is at most half full, or three quarters full if there is no room for a larger one.
FoldingBuffer::Outcome FoldingBuffer::AddKey(const Incoming& incoming, Slot* slot) {
  if (keys_ >= mask_ / 2) [[unlikely]] {
    if (Grow()) {
      slot = Find(incoming);
    } else if (keys_ >= mask_ / 4 * 3) {
      return Outcome::kNoRoom;
    }
  }
  const Outcome outcome = AddFrame(incoming, *slot);
  if (outcome == Outcome::kDone) ++keys_;
  return outcome;
}

// Gives the record a frame, and points `slot` to it. An earlier frame of the key stays as it is.
FoldingBuffer::Outcome FoldingBuffer::AddFrame(const Incoming& incoming, Slot& slot) {
  const std::string_view key = incoming.frame.key(), value = incoming.frame.value();
  uint32_t partition = 0;
  if (!(key.size() > kShortBytes ? partitioner_.OfHashed(key, incoming.hash, partition)
                                 : partitioner_.Of(key, partition))) {
    failure_ = partitioner_.TakeFailure();
    return Outcome::kFailed;
  }
  char* frame = nullptr;
  if (fold_.kind != MR_FOLD_NONE) {
    frame = Allocate(incoming.frame.size());
    if (frame == nullptr) return Outcome::kNoRoom;
    CopyBytes(frame, incoming.frame.data, incoming.frame.size());
  } else {
    frame = NewBlock(key, BytesInBlock(value), static_cast<uint32_t>(buffer_.entries()));
    if (frame == nullptr) return Outcome::kNoRoom;
    PutInBlock(frame + kFrameHeaderBytes + key.size(), value);
    StoreLittle(frame + 4, static_cast<uint32_t>(BytesInBlock(value)) | kBlockMark);
  }
  const auto offset = static_cast<uint32_t>(frame - buffer_.data());
  buffer_.AddEntry(incoming.frame, partition, offset);
  slot = {static_cast<uint32_t>(incoming.hash >> 32), offset};
  ++new_frames_;
  return Outcome::kDone;
}

// Makes room in the key's block by combining its values, or moves them to a larger block.
[[gnu::noinline]] FoldingBuffer::Outcome FoldingBuffer::AddToFullBlock(const Incoming& incoming,
                                                                       Slot& slot) {
  const std::string_view key = incoming.frame.key(), value = incoming.frame.value();
  char* frame = buffer_.data() + slot.offset;
  const auto head = LoadLittle<BlockHead>(frame - sizeof(BlockHead));
  const size_t before_values = kFrameHeaderBytes + key.size();
  std::string_view values(frame + before_values, LoadLittle<uint32_t>(frame + 4) & ~kBlockMark);
  const auto store = [&] {
    CopyBytes(frame + before_values, values.data(), values.size());
    StoreLittle(frame + 4, static_cast<uint32_t>(values.size()) | kBlockMark);
  };
  const uint64_t added = BytesInBlock(value);
  const uint64_t wanted = buffer_.used_bytes() < kCachedBufferBytes
                              ? kCachedBlockBytes
                              : std::min(kUsualBlockValues * added, kCachedBlockBytes);
  uint64_t capacity = head.capacity;
  if (capacity < wanted) {
    capacity = std::min(3 * capacity, wanted);
  } else {
    auto combined = combine_(key, values);
    if (!combined) {
      failure_ = std::move(combined).error();
      return Outcome::kFailed;
    }
    values = *combined;
    if (values.size() <= capacity) store();
    // Half of the block stays free, so that no value is combined again and again.
    if (2 * values.size() > capacity) capacity *= 2;
  }
  const uint64_t used = values.size() + added;
  capacity = std::max(capacity, used);
  if (capacity != head.capacity) {
    // The old block is complete, so it can stay as it is.
    if (capacity > kValueBlockBytesMax) return AddFrame(incoming, slot);
    frame = NewBlock(key, capacity, head.entry);
    if (frame == nullptr) return Outcome::kNoRoom;
    slot.offset = static_cast<uint32_t>(frame - buffer_.data());
    buffer_.MoveEntry(head.entry, slot.offset);
    store();
  }
  PutInBlock(frame + before_values + values.size(), value);
  StoreLittle(frame + 4, static_cast<uint32_t>(used) | kBlockMark);
  return Outcome::kDone;
}

// Returns the frame, which lacks its value and that value's size, or null.
char* FoldingBuffer::NewBlock(std::string_view key, uint64_t capacity, uint32_t entry) {
  char* const head = Allocate(sizeof(BlockHead) + kFrameHeaderBytes + key.size() + capacity);
  if (head == nullptr) return nullptr;
  StoreLittle(head, BlockHead{entry, static_cast<uint32_t>(capacity)});
  char* const frame = head + sizeof(BlockHead);
  StoreLittle(frame, static_cast<uint32_t>(key.size()));
  CopyBytes(frame + kFrameHeaderBytes, key.data(), key.size());
  return frame;
}

char* FoldingBuffer::Allocate(uint64_t bytes) {
  return buffer_.used_bytes() + bytes <= kIndexedBytesMax ? buffer_.Allocate(bytes) : nullptr;
}

// The index is allocated among the frames, so the budget covers it. Outgrown indexes are not freed,
// which at most doubles the memory that it takes.
bool FoldingBuffer::Grow() {
  const uint64_t count = std::max(2 * (mask_ + 1), next_slots_);
  DCHECK_EQ(count & (count - 1), 0u) << "probing needs a power of two";
  const uint64_t padding = -buffer_.used_bytes() % sizeof(Slot);
  char* const memory = Allocate(padding + count * sizeof(Slot));
  if (memory == nullptr) return false;
  Slot* const slots = reinterpret_cast<Slot*>(memory + padding);
  std::fill_n(slots, count, Slot{});
  for (const Slot* old = slots_; old != slots_ + mask_ + 1; ++old) {
    if (old->offset == 0) continue;
    uint64_t at = old->hash & (count - 1);
    while (slots[at].offset != 0) at = (at + 1) & (count - 1);
    slots[at] = *old;
  }
  slots_ = slots;
  mask_ = count - 1;
  return true;
}

void FoldingBuffer::DropIndex() {
  slots_ = &no_slot_;
  mask_ = 0;
  keys_ = 0;
}

// Drops the index if too few keys repeat. The share of repeated keys at first grows linearly with
// the number of records, so a part of the sample predicts the whole.
void FoldingBuffer::DropIndexIfFewHits(size_t records) {
  seen_records_ += records;
  if (seen_records_ < sample_ / 4) return;
  const auto seen = static_cast<double>(seen_records_);
  const double repeated = 1 - static_cast<double>(new_frames_) / seen;
  if (repeated < (1 - kWorstRatio) * seen / static_cast<double>(sample_)) {
    is_hashing_ = false;
    gave_up_ = true;
    DropIndex();
  }
  if (!is_hashing_ || seen_records_ >= sample_) seen_records_ = new_frames_ = 0;
}

void FoldingBuffer::Clear() {
  next_slots_ = std::max(kFirstIndexSlots, mask_ + 1);
  DropIndex();
  buffer_.Clear();
  is_hashing_ = true;
}

EmitStats FoldingBuffer::stats() const {
  return {stats_.records + buffer_.stats().records, stats_.bytes + buffer_.stats().bytes};
}

}  // namespace mr::worker
