#include "worker/shuffle/segment_store.h"

#include <algorithm>

#include "common/base/logging.h"

namespace mr::worker {

bool MemoryBudget::Allocate(Segment& segment) {
  constexpr uint64_t kSlabBytes = 64u << 10;
  constexpr uint64_t kSharedBytesMax = kSlabBytes / 32;  // limits the unused end of a slab
  if (!Has(segment.bytes)) return false;
  left_ -= segment.bytes;
  if (segment.bytes > kSharedBytesMax) {
    segment.memory.Reserve(segment.bytes);
    return true;
  }
  if (slab_.Room().size() < segment.bytes) {
    left_ -= std::min<uint64_t>(left_, slab_.Room().size());
    slab_ = {};
    slab_.Reserve(kSlabBytes);
  }
  segment.memory.ReserveFrom(slab_, segment.bytes);
  return true;
}

Status SegmentStore::Begin(Segment& segment) {
  DCHECK(segment.path.empty() && segment.memory.size() == 0)
      << "the bytes of an earlier fetch must be discarded first";
  if (budget_.Allocate(segment)) return {};
  if (!spill_) {
    MR_ASSIGN_OR_RETURN(spill_, env_.CreateNew(spill_path_));
  }
  segment.path = spill_path_;
  segment.offset = spill_->size_bytes();
  return {};
}

Status SegmentStore::Append(Segment& segment, std::string_view bytes) {
  if (!segment.path.empty()) return spill_->Append(bytes);
  segment.memory.Append(bytes);
  return {};
}

std::span<char> SegmentStore::Room(Segment& segment) {
  if (segment.path.empty()) return segment.memory.Room();
  if (!room_) room_ = std::make_unique_for_overwrite<char[]>(kRoomBytes);
  return {room_.get(), kRoomBytes};
}

Status SegmentStore::Take(Segment& segment, size_t bytes) {
  if (!segment.path.empty()) return spill_->Append({room_.get(), bytes});
  segment.memory.Extend(bytes);
  return {};
}

Status SegmentStore::Finish() {
  if (!spill_) return {};
  return spill_->Close();  // not synced: after a machine crash, the segments are fetched again
}

}  // namespace mr::worker
