#include "worker/map/list_buffer.h"

#include <algorithm>
#include <bit>
#include <new>
#include <utility>

#include "worker/group/key_words.h"
#include "worker/run/record_batch.h"
#include "worker/run/value_list.h"

namespace mr::worker {
namespace {

constexpr uint64_t kListCapacityBytes = 376;
constexpr uint64_t kFewestValuesPerKey = 8;  // with fewer, the table costs more than it saves

uint64_t ListTableBytes(uint64_t budget_bytes) {
  return std::clamp<uint64_t>(budget_bytes / 8, 4096, 512 * ListBuffer::kKeysMax);
}

uint64_t BytesBehindList(uint64_t key_size) { return (key_size + kListCapacityBytes + 7) / 8 * 8; }

}  // namespace

ListBuffer::ListBuffer(uint64_t budget_bytes, Partitioner& partitioner, Arena* kept)
    : PackBuffer(budget_bytes - std::min(budget_bytes, ListTableBytes(budget_bytes) / 8 * 9),
                 partitioner, kept),
      table_(ListTableBytes(budget_bytes)),
      slots_(std::bit_ceil(2 * table_.size() / kListCapacityBytes)) {}

// Returns null if the key is new and the table is full.
[[gnu::always_inline]] inline ListBuffer::List* ListBuffer::FindOrAdd(const Frame& frame,
                                                                      uint32_t hash) {
  const char* const key = frame.key().data();
  const size_t mask = slots_.size() - 1;
  size_t at = hash & mask;
  for (; slots_[at].offset != 0; at = (at + 1) & mask) {
    List& list = ListAt(slots_[at].offset);
    if (slots_[at].hash == hash && list.key_size == frame.key_size &&
        SameKey(list.key(), key, frame.key_size))
      return &list;
  }
  const uint64_t end = end_ + sizeof(List) + BytesBehindList(frame.key_size);
  if (end > table_.size()) return nullptr;
  slots_[at] = {hash, static_cast<uint32_t>(end_)};
  auto* const list = new (table_.data() + std::exchange(end_, end)) List{frame.key_size};
  CopyBytes(list->key(), key, frame.key_size);
  ++keys_;
  return list;
}

// Works on batches, so that the cache misses of the slots overlap, and then those of the lists.
Attempted<void> ListBuffer::Consume(std::string_view frames, const Spill& spill) {
  const char* at = frames.data();
  const char* const end = at + frames.size();
  const size_t mask = slots_.size() - 1;
  while (!is_bypassed_ && at != end) {
    HashedFrame batch[kBatchRecordsMax];
    size_t count = 0;
    for (Frame frame; count < kBatchRecordsMax && at != end; at += frame.size()) {
      if (!ReadFrame(at, end, frame))
        return tl::unexpected(TornFrame(static_cast<size_t>(at - frames.data()), frames.size()));
      const auto hash = static_cast<uint32_t>(HashOfKey(frame.key().data(), frame.key_size) >> 32);
      __builtin_prefetch(&slots_[hash & mask]);
      batch[count++] = {frame, hash};
    }
    for (const auto& [frame, hash] : std::span(batch, count)) {
      const char* const list = table_.data() + slots_[hash & mask].offset;
      __builtin_prefetch(list);
      __builtin_prefetch(list + sizeof(List) + std::min(frame.key_size, kLongSize));
    }
    if (auto gathered = Gather({batch, count}, spill); !gathered) return gathered;
  }
  return PackBuffer::Consume({at, end}, spill);
}

Attempted<void> ListBuffer::Gather(std::span<const HashedFrame> batch, const Spill& spill) {
  records_ += batch.size();
  for (const auto& [frame, hash] : batch) {
    const size_t bytes = BytesInList(frame.value_size);
    const bool uses_table = frame.key_size < kLongSize && !is_bypassed_;
    List* const list = uses_table ? FindOrAdd(frame, hash) : nullptr;
    if (list == nullptr && uses_table) [[unlikely]] {
      is_bypassed_ = records_ < kFewestValuesPerKey * keys_;
      if (auto flushed = Flush(spill); !flushed) return flushed;
    } else if (list != nullptr && list->bytes + bytes > kListCapacityBytes) [[unlikely]] {
      if (auto evicted = Evict(*list, spill); !evicted) return evicted;
    }
    if (list != nullptr && bytes <= kListCapacityBytes) [[likely]] {
      char* const to = list->key() + frame.key_size + list->bytes;
      list->bytes += static_cast<uint32_t>(bytes);
      __builtin_prefetch(to + bytes, 1);
      PutInList(to, frame.value());
    } else if (auto packed = PackBuffer::Consume(frame.bytes(), spill); !packed) {
      return packed;
    }
  }
  return Succeeded();
}

Attempted<void> ListBuffer::Evict(List& list, const Spill& spill) {
  if (list.bytes == 0) return Succeeded();
  return AddList({list.key(), list.key_size, std::exchange(list.bytes, 0)}, spill);
}

Attempted<void> ListBuffer::Flush(const Spill& spill) {
  for (uint64_t offset = sizeof(List); offset != end_;) {
    List& list = ListAt(offset);
    if (auto evicted = Evict(list, spill); !evicted) return evicted;
    offset += sizeof(List) + BytesBehindList(list.key_size);
  }
  std::ranges::fill(slots_, Slot{});
  end_ = sizeof(List);
  keys_ = records_ = 0;
  return Succeeded();
}

}  // namespace mr::worker
