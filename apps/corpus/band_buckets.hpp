// Finds the texts that share a band, without a record in the shuffle for each band of each text.
// Maps scatter the bands into buckets, and emit blocks of them. A reduce looks up the bands of one
// bucket at a time, in a table that fits the cache unless the partition is very large.
#pragma once

#include <algorithm>
#include <bit>
#include <cassert>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "byte_vector.hpp"
#include "external_sort.hpp"

namespace corpus {

// A block is an array of BandMember.
struct BandMember {
  std::uint64_t band = 0, node = 0;
  std::uint64_t hash() const { return band; }
};

template <class Member>
class Scatter {
 public:
  // The blocks are as long as `budget_bytes` allows. All maps must have the same `bucket_count`.
  Scatter(std::uint32_t bucket_count, std::uint64_t budget_bytes)
      : bucket_count_(bucket_count),
        block_members_(std::min<std::uint64_t>(budget_bytes / bucket_count / (sizeof(Member) + 1),
                                               kBlockMembersMax)),
        members_(bucket_count * block_members_),
        sizes_(block_members_ > 0 ? bucket_count : 0) {}

  // Adds `member` to its bucket's block, and calls emit(bucket, block) if the block is then full.
  template <class Emit>
  void Add(Member member, Emit&& emit) {
    // The high bits choose the bucket, because BandTable uses the low bits.
    const auto bucket = static_cast<std::uint32_t>((member.hash() >> 32) * bucket_count_ >> 32);
    if (block_members_ == 0) return emit(bucket, Block(&member, 1));
    Member* const block = &members_[bucket * block_members_];
    std::uint8_t& size = sizes_[bucket];
    block[size] = member;
    if (++size == block_members_) emit(bucket, Block(block, std::exchange(size, 0)));
  }

  // Emits the blocks that are not full.
  template <class Emit>
  void Flush(Emit&& emit) {
    for (std::uint32_t bucket = 0; bucket < sizes_.size(); ++bucket) {
      if (sizes_[bucket] == 0) continue;
      emit(bucket, Block(&members_[bucket * block_members_], std::exchange(sizes_[bucket], 0)));
    }
  }

 private:
  // Not a power of two, or all blocks would begin in the same few sets of the cache.
  static constexpr std::uint64_t kBlockMembersMax = 60;

  static std::string_view Block(const Member* members, std::size_t count) {
    return BytesOf<Member>({members, count});
  }

  std::uint64_t bucket_count_;
  std::uint64_t block_members_;  // 0: each member is emitted at once
  std::vector<Member> members_;
  std::vector<std::uint8_t> sizes_;
};

using BandScatter = Scatter<BandMember>;

// Calls link(a, b) so that the different nodes of each band become connected.
class BandTable {
 public:
  // The file is created only for a bucket that exceeds the budget.
  BandTable(std::string overflow_path, std::uint64_t budget_bytes)
      : overflow_path_(std::move(overflow_path)),
        overflow_budget_bytes_(budget_bytes / 4),
        slots_max_(std::bit_floor(budget_bytes / 2 / sizeof(BandMember))) {}

  template <class Link>
  void Add(std::string_view block, Link link) {
    assert(block.size() % sizeof(BandMember) == 0);
    for (; block.size() >= sizeof(BandMember); block.remove_prefix(sizeof(BandMember))) {
      const auto member = Load<BandMember>(block.data());
      if (2 * size_ == slots_.size() && slots_.size() < slots_max_) Grow();
      BandMember& slot = SlotOf(member.band);
      if (slot.band != kFree) {
        if (slot.node != member.node) link(slot.node, member.node);
      } else if (2 * size_ < slots_.size() && member.band != kFree) {
        slot = member;
        ++size_;
      } else {
        // A full table stays full, so all members of this band go to the overflow.
        if (!overflow_) overflow_.emplace(overflow_path_, overflow_budget_bytes_);
        overflow_->Add(block.substr(0, sizeof(BandMember)));
      }
    }
  }

  // Links the members that overflowed, and empties the table.
  template <class Link>
  void FinishBucket(Link link) {
    std::fill(slots_.begin(), slots_.end(), BandMember{kFree, 0});
    size_ = 0;
    if (!overflow_) return;
    std::optional<BandMember> previous;
    overflow_->Drain([&](std::string_view bytes) {
      const auto member = Load<BandMember>(bytes.data());
      if (previous && previous->band == member.band && previous->node != member.node)
        link(previous->node, member.node);
      previous = member;
    });
    overflow_.reset();
  }

 private:
  static constexpr std::uint64_t kFree = 0;  // a band with this hash always goes to the overflow

  BandMember& SlotOf(std::uint64_t band) {
    const std::size_t mask = slots_.size() - 1;
    std::size_t at = band & mask;
    while (slots_[at].band != kFree && slots_[at].band != band) at = (at + 1) & mask;
    return slots_[at];
  }

  [[gnu::noinline]] void Grow() {
    const auto old = std::exchange(slots_, std::vector(2 * slots_.size(), BandMember{kFree, 0}));
    for (const BandMember& member : old) {
      if (member.band != kFree) SlotOf(member.band) = member;
    }
  }

  std::string overflow_path_;
  std::uint64_t overflow_budget_bytes_;
  std::size_t slots_max_;
  // The first member of each band: linear probing, at most half full.
  std::vector<BandMember> slots_ = std::vector(2, BandMember{kFree, 0});
  std::size_t size_ = 0;
  std::optional<ExternalSort> overflow_;
};

}  // namespace corpus
