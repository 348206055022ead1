#include "worker/map/pack_buffer.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

#include "common/base/hash_inline.h"
#include "common/base/logging.h"
#include "common/base/strings.h"

namespace mr::worker {
namespace {

constexpr uint64_t kMinPackBudget = 64u << 10;
constexpr uint64_t kFirstPackBytes = 96;
// A short record is copied as this many bytes, so each pack has them to spare.
constexpr size_t kPackSlackBytes = 16;
constexpr size_t kPackPrefetchBytes = 64;

wire::Failure TooLargeToPack(size_t bytes) {
  return BadMapOutput(StrCat("the plugin emitted a record of ", bytes,
                             " bytes, which is too close to the limit of ", kMaxFrameBytes,
                             ": emit smaller records"));
}

}  // namespace

PackBuffer::PackBuffer(uint64_t budget_bytes, Partitioner& partitioner, Arena* kept)
    : partitioner_(partitioner),
      buckets_(BucketsPerPartition(partitioner.count())),
      chains_(size_t{partitioner.count()} * buckets_),
      rooms_(chains_.size()),
      kept_(kept),
      arena_(Arena::Reuse(kept, std::max(budget_bytes, kMinPackBudget) / 16 * 16, kMinPackBudget)),
      budget_(arena_.size()),
      pack_bytes_max_(
          std::clamp<uint64_t>(budget_ / chains_.size() / 4, kFirstPackBytes, kPackBytes)) {
  CHECK_LE(partitioner.count(), kMaxPackedPartitions);
}

PackBuffer::~PackBuffer() { Arena::Keep(kept_, std::move(arena_), budget_); }

// Each step takes a batch of records, so that their cache misses overlap, and so that no load
// waits for the address of the store before it.
Attempted<void> PackBuffer::Consume(std::string_view frames, const Spill& spill) {
  for (size_t offset = 0; offset < frames.size();) {
    const auto count = Parse(frames, offset);
    if (!count) return tl::unexpected(count.error());
    for (std::span<Incoming> rest(batch_.data(), *count); !rest.empty();) {
      const size_t placed = Place(rest);
      Copy(rest.first(placed));
      rest = rest.subspan(placed);
      if (rest.empty()) break;
      if (auto made = MakeRoom(rest.front(), spill); !made) return made;
    }
  }
  return Succeeded();
}

// Parses up to kBatch frames into batch_ and moves `offset` behind them.
[[gnu::noinline, gnu::flatten]] Attempted<size_t> PackBuffer::Parse(std::string_view frames,
                                                                    size_t& offset) {
  const char* const begin = frames.data() + offset;
  const char* const end = frames.data() + frames.size();
  const char* at = begin;
  size_t count = 0;
  for (Frame frame; count < kBatch && at != end; at += frame.size()) {
    if (!ReadFrame(at, end, frame))
      return tl::unexpected(TornFrame(static_cast<size_t>(at - frames.data()), frames.size()));
    Incoming& incoming = batch_[count++];
    const std::string_view group = partitioner_.GroupOf(frame.key());
    incoming.frame = frame;
    incoming.group_size = static_cast<uint32_t>(group.size());
    incoming.hash = InlineHash64(group);
  }
  for (Incoming& incoming : std::span(batch_).first(count)) {
    const Frame& frame = incoming.frame;
    uint32_t partition = 0;
    if (!partitioner_.OfHashedGroup(frame.key(), incoming.hash, partition))
      return tl::unexpected(partitioner_.TakeFailure());
    incoming.chain = partition * buckets_ + static_cast<uint32_t>(incoming.hash & (buckets_ - 1));
    sampler_.Add({frame.key().data(), incoming.group_size}, incoming.hash, partition,
                 frame.size() - kFrameHeaderBytes);
  }
  const auto bytes = static_cast<size_t>(at - begin);
  offset += bytes;
  stats_.records += count;
  stats_.bytes += bytes - count * kFrameHeaderBytes;
  return count;
}

// Reserves room for the first records, until a pack is full. Returns their number.
[[gnu::noinline]] size_t PackBuffer::Place(std::span<Incoming> batch) {
  Room* const rooms = rooms_.data();
  size_t count = 0;
  for (Incoming& incoming : batch) {
    const size_t bytes = PackedBytes(incoming.frame.key_size, incoming.frame.value_size);
    Room& room = rooms[incoming.chain];
    char* const to = room.cursor;
    if (static_cast<size_t>(room.end - to) < bytes) [[unlikely]]
      break;
    room.cursor = to + bytes;
    incoming.to = to;
    // The processor does not follow this many streams by itself.
    __builtin_prefetch(to + bytes + kPackPrefetchBytes, 1);
    ++count;
  }
  return count;
}

// In their order, because the copy of a short record overwrites the room of the next one.
[[gnu::noinline]] void PackBuffer::Copy(std::span<const Incoming> batch) {
  for (const Incoming& incoming : batch) {
    const Frame frame = incoming.frame;
    const size_t payload = frame.size() - kFrameHeaderBytes;
    char* const to = WritePackedSizes(incoming.to, frame.key_size, frame.value_size);
    if (payload <= kPackSlackBytes) {
      std::memcpy(to, frame.key().data(), kPackSlackBytes);
    } else {
      CopyBytes(to, frame.key().data(), payload);
    }
  }
}

Attempted<void> PackBuffer::MakeRoom(const Incoming& incoming, const Spill& spill) {
  const size_t chain = incoming.chain;
  const size_t bytes = PackedBytes(incoming.frame.key_size, incoming.frame.value_size);
  if (kFrameHeaderBytes + sizeof(BucketKey) + bytes > kMaxFrameBytes)
    return tl::unexpected(TooLargeToPack(bytes));
  if (AddPack(chain, bytes)) return Succeeded();
  if (!empty()) {
    if (auto spilled = spill(); !spilled) return spilled;
    if (AddPack(chain, bytes)) return Succeeded();
  }
  // This record is larger than the whole budget, and a record has to be held whole.
  arena_ = Arena(0);  // free the old arena before allocating the new one
  arena_ = Arena(bytes + 2 * sizeof(PackHead) + kPackSlackBytes);
  CHECK(AddPack(chain, bytes));
  return Succeeded();
}

// Returns false if the budget has no room for the pack.
bool PackBuffer::AddPack(size_t chain, size_t bytes) {
  Chain& packs = chains_[chain];
  Close(chain);
  const uint64_t wanted = packs.last != nullptr ? 2 * packs.last->bytes : 0;
  const uint64_t capacity =
      std::max<uint64_t>(std::clamp(wanted, kFirstPackBytes, pack_bytes_max_), bytes);
  const uint64_t taken = (sizeof(PackHead) + capacity + kPackSlackBytes + 7) / 8 * 8;
  if (used_ + taken > arena_.size()) return false;
  auto* const pack = new (arena_.data() + std::exchange(used_, used_ + taken)) PackHead{};
  (packs.last != nullptr ? packs.last->next : packs.first) = pack;
  packs.last = pack;
  rooms_[chain] = {pack->records(), pack->records() + capacity};
  return true;
}

void PackBuffer::Close(size_t chain) {
  if (PackHead* const last = chains_[chain].last)
    last->bytes = static_cast<uint64_t>(rooms_[chain].cursor - last->records());
}

Attempted<void> PackBuffer::Sort() {
  for (size_t chain = 0; chain < chains_.size(); ++chain) Close(chain);
  return {};
}

void PackBuffer::Clear() {
  if (arena_.size() > budget_) {
    arena_ = Arena(0);
    arena_ = Arena(budget_);
  }
  used_ = 0;
  std::ranges::fill(chains_, Chain{});
  std::ranges::fill(rooms_, Room{});
}

Step PackBuffer::Source::Next() {
  if (pack_ != nullptr) pack_ = pack_->next;
  while (pack_ == nullptr) {
    if (next_bucket_ == buckets_) return Step::kEnd;
    key_ = BucketKey(next_bucket_);
    pack_ = chains_[next_bucket_++].first;
  }
  __builtin_prefetch(pack_->next);
  return Step::kRecord;
}

}  // namespace mr::worker
