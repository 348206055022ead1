// Merges sorted segments into one sorted stream of records.
//
// A loser tree (Knuth, TAOCP vol. 3, 5.4.1) over cursors. A match compares the keys' first 8 bytes
// as a number and reads the keys only if those are equal. Records with equal keys keep the order of
// their segments, so the result depends only on the input.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/job.h"
#include "worker/run/segment_cursor.h"
#include "worker/run/short_bytes.h"
#include "worker/run/step.h"

namespace mr::worker {

struct MergeOptions {
  // How many segments to merge at once, at least 2. This limits open files and memory (two blocks
  // per segment). If there are more segments, the merger first merges some of them into scratch
  // runs.
  uint32_t fan_in = 128;
  // For the blocks of all open segments. If large records need more, the merger lowers its fan-in.
  uint64_t memory_bytes = UINT64_MAX;
  std::string scratch_prefix{};  // the path of a scratch run is <prefix><number>.run
  wire::Compression compression = wire::Compression::kNone;  // of scratch runs
  std::function<void()> beat{};  // called regularly while scratch runs are written; may be empty
};

// One thread. Files are opened at the first Next().
class Merger {
 public:
  Merger(Env& env, std::vector<SegmentInput> inputs, MergeOptions options);
  ~Merger();  // removes its scratch runs

  // Merges segments into scratch runs until at most fan_in are left. Next() does it if this was not
  // called, and reports its errors.
  void MergeToFanIn() {
    if (state_ == State::kNew) (void)MergePasses();
  }

  // kError: see error().
  [[gnu::always_inline]] Step Next() {
    repeats_ = false;
    if (state_ != State::kMerging) [[unlikely]]
      return Start();
    SegmentCursor& cursor = *current_;
    const std::string_view before = cursor.key();
    if (!cursor.Next()) [[unlikely]]
      return Exhaust(winner_.leaf) ? Replay() : Restart();
    // A key that has won wins again.
    if (cursor.prefix() == winner_.prefix && !cursor.begins_block() &&
        SamePastPrefix(cursor.key(), before)) {
      repeats_ = true;
      return Step::kRecord;
    }
    winner_.prefix = cursor.prefix();
    return Replay();
  }
  // If true, the current record has the key of the one before. If false, it may have it too.
  bool repeats() const { return repeats_; }

  // The current record; valid until Next().
  std::string_view key() const { return current_->key(); }
  std::string_view value() const { return current_->value(); }
  const Frame& frame() const { return current_->frame(); }
  uint64_t prefix() const { return winner_.prefix; }  // see KeyPrefix

  const Error& error() const { return error_; }
  // The map attempt with the unusable output, if that is the error.
  const std::optional<AttemptId>& damaged_source() const { return damaged_source_; }
  uint64_t bytes_read() const { return bytes_read_; }  // of all segments of the last pass
  // Scratch runs written so far because there were too many inputs.
  uint64_t scratch_runs() const { return scratch_count_; }

 private:
  static constexpr uint64_t kLastPrefix = ~uint64_t{0};
  enum class State : uint8_t { kNew, kMerging, kEnded, kFailed };
  // A contestant of a match. It holds the key's prefix, so that a match reads nothing else.
  struct Player {
    uint64_t prefix = 0;  // ~0 if exhausted, but a real key may have it too
    uint32_t leaf = 0;
  };

  Step Start();
  Step Restart();
  Step Current() {
    // If the winner is exhausted, all cursors are.
    if (winner_.prefix != kLastPrefix || !exhausted_[winner_.leaf]) [[likely]]
      return Step::kRecord;
    state_ = State::kEnded;
    return Step::kEnd;
  }
  bool OpenAll();
  bool MergePasses();
  bool MergeAllSlices();
  std::optional<SegmentInput> MergeSlice(size_t begin, size_t count);
  bool Exhaust(uint32_t leaf);
  void BuildTree();
  bool Fail(Error error, const SegmentInput* input);

  bool Before(const Player& a, const Player& b) const {
    return a.prefix != b.prefix ? a.prefix < b.prefix : BeforeInFull(a.leaf, b.leaf);
  }
  bool BeforeInFull(uint32_t a, uint32_t b) const;
  // Branch prediction cannot guess the winner between two random keys, so the players change places
  // by a mask. GCC turns conditional expressions into a branch here.
  Step Replay() {
    Player winner = winner_;
    for (size_t match = (winner.leaf + cursors_.size()) / 2; match > 0; match /= 2) {
      const Player loser = losers_[match];
      bool beaten = loser.prefix < winner.prefix;
      if (loser.prefix == winner.prefix) [[unlikely]]
        beaten = BeforeInFull(loser.leaf, winner.leaf);
      const uint64_t mask = -uint64_t{beaten};
      const uint64_t prefixes = (winner.prefix ^ loser.prefix) & mask;
      const auto leaves = static_cast<uint32_t>((winner.leaf ^ loser.leaf) & mask);
      losers_[match] = {loser.prefix ^ prefixes, loser.leaf ^ leaves};
      winner = {winner.prefix ^ prefixes, winner.leaf ^ leaves};
    }
    winner_ = winner;
    current_ = &cursors_[winner.leaf];
    return Current();
  }

  Env& env_;
  std::vector<SegmentInput> inputs_;
  MergeOptions options_;
  State state_ = State::kNew;
  bool repeats_ = false;
  Error error_;
  std::optional<AttemptId> damaged_source_;
  LargeBlockBudget large_blocks_;
  uint64_t bytes_read_ = 0;
  std::vector<SegmentCursor> cursors_;
  std::vector<uint8_t> exhausted_;  // by leaf
  std::vector<Player> losers_;      // by match: 1 is the final, 0 is unused
  Player winner_;
  SegmentCursor* current_ = nullptr;  // the winner's
  std::vector<std::string> scratch_;  // scratch runs of this merger
  uint64_t scratch_count_ = 0;
};

}  // namespace mr::worker
