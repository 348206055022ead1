#include "worker/run/merger.h"

#include <algorithm>
#include <limits>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "worker/run/run_writer.h"

namespace mr::worker {
namespace {

constexpr uint64_t kBeatEvery = 4096;  // records
constexpr uint32_t kNobody = std::numeric_limits<uint32_t>::max();
// To look for the smallest slice before each pass takes time with the square of the inputs.
constexpr size_t kInputsWorthChoosing = 4096;

}  // namespace

Merger::Merger(Env& env, std::vector<SegmentInput> inputs, MergeOptions options)
    : env_(env), inputs_(std::move(inputs)), options_(std::move(options)) {
  CHECK_GE(options_.fan_in, 2u);
}

Merger::~Merger() {
  cursors_.clear();
  // A file that cannot be removed disappears with the attempt's scratch directory.
  for (const std::string& path : scratch_) (void)env_.RemoveFile(path);
}

bool Merger::Fail(Error error, const SegmentInput* input) {
  state_ = State::kFailed;
  bool unusable = error.code == ErrorCode::kDataLoss || error.code == ErrorCode::kNotFound;
  if (unusable && input != nullptr && input->source.task.job.value != 0)
    damaged_source_ = input->source;
  error_ = std::move(error);
  return false;
}

Step Merger::Start() {
  if (state_ == State::kEnded) return Step::kEnd;
  if (state_ == State::kFailed || !MergePasses()) return Step::kError;
  if (!OpenAll()) return Restart();
  if (cursors_.empty()) {
    state_ = State::kEnded;
    return Step::kEnd;
  }
  BuildTree();
  state_ = State::kMerging;
  return Current();
}

// Called when a cursor has stopped before its end. Unless it has failed, its next block does not
// fit into memory. Only reading a segment shows the size of its records, so the merge starts again
// with a lower fan-in, and skips the records that it has returned: their order is always the same.
Step Merger::Restart() {
  if (state_ == State::kFailed) return Step::kError;
  uint64_t returned = 0, cursor_bytes = kCursorBytes;
  for (size_t leaf = 0; leaf < cursors_.size(); ++leaf) {
    const SegmentCursor& cursor = cursors_[leaf];
    const bool has_record = !exhausted_[leaf] && cursor.refused_bytes() == 0;
    returned += cursor.records_read() - (has_record ? 1 : 0);
    cursor_bytes = std::max(cursor_bytes, cursor.refused_bytes());
  }
  // The writer of a scratch run needs as much as two cursors. Halving bounds the restarts.
  const uint64_t fitting = std::max<uint64_t>(options_.memory_bytes / cursor_bytes, 2) - 2;
  options_.fan_in =
      static_cast<uint32_t>(std::max<uint64_t>(std::min<uint64_t>(fitting, inputs_.size() / 2), 2));
  cursors_.clear();
  exhausted_.clear();
  state_ = State::kNew;
  Step step = Start();
  for (uint64_t skipped = 0; skipped < returned && step == Step::kRecord; ++skipped) {
    if (skipped % kBeatEvery == 0 && options_.beat) options_.beat();
    step = Next();
  }
  return step;
}

bool Merger::OpenAll() {
  uint64_t usual_bytes = 0;
  for (const SegmentInput& input : inputs_) usual_bytes += CursorBytesFor(input.memory);
  large_blocks_ = {.limit_bytes =
                       options_.memory_bytes - std::min(options_.memory_bytes, usual_bytes)};
  LargeBlockBudget* const budget = inputs_.size() > 2 ? &large_blocks_ : nullptr;
  bytes_read_ = 0;
  cursors_.reserve(inputs_.size());
  for (const SegmentInput& input : inputs_) {
    cursors_.emplace_back(env_, input, budget, &bytes_read_);
    exhausted_.push_back(false);
    if (!cursors_.back().Next() && !Exhaust(static_cast<uint32_t>(cursors_.size() - 1)))
      return false;
  }
  return true;
}

// Returns false if the cursor has failed or lacks memory, instead of having ended.
bool Merger::Exhaust(uint32_t leaf) {
  const SegmentCursor& cursor = cursors_[leaf];
  if (!cursor.status()) return Fail(cursor.status().error(), &cursor.input());
  if (cursor.refused_bytes() > 0) return false;
  winner_.prefix = kLastPrefix;
  exhausted_[leaf] = true;
  return true;
}

bool Merger::BeforeInFull(uint32_t a, uint32_t b) const {
  if (exhausted_[a] || exhausted_[b]) return exhausted_[a] == exhausted_[b] ? a < b : exhausted_[b];
  int order = CompareFrom(sizeof(Player::prefix), cursors_[a].key(), cursors_[b].key());
  return order != 0 ? order < 0 : a < b;
}

// Each leaf climbs until it reaches an empty match, where it waits for its opponent.
void Merger::BuildTree() {
  constexpr Player kWaiting{0, kNobody};
  losers_.assign(cursors_.size(), kWaiting);
  for (uint32_t leaf = 0; leaf < cursors_.size(); ++leaf) {
    Player winner{exhausted_[leaf] ? kLastPrefix : cursors_[leaf].prefix(), leaf};
    for (size_t match = (leaf + cursors_.size()) / 2; match > 0 && winner.leaf != kNobody;
         match /= 2) {
      if (losers_[match].leaf == kNobody) {
        losers_[match] = std::exchange(winner, kWaiting);
      } else if (Before(losers_[match], winner)) {
        std::swap(losers_[match], winner);
      }
    }
    if (winner.leaf != kNobody) winner_ = winner;
  }
  current_ = &cursors_[winner_.leaf];
}

// Merges slices of inputs until at most fan_in are left. Merging k segments leaves k - 1 fewer. A
// slice consists of neighbours, so that records with equal keys keep the order of their segments.
// The smallest neighbours are merged, so that little data is copied.
bool Merger::MergePasses() {
  while (inputs_.size() > kInputsWorthChoosing + options_.fan_in) {
    if (!MergeAllSlices()) return false;
  }
  while (inputs_.size() > options_.fan_in) {
    size_t count = std::min<size_t>(options_.fan_in, inputs_.size() - options_.fan_in + 1);
    DCHECK_GE(count, 2u) << "each pass must leave fewer inputs";
    uint64_t bytes = 0;
    for (size_t i = 0; i < count; ++i) bytes += inputs_[i].bytes;
    uint64_t least = bytes;
    size_t best = 0;
    for (size_t begin = 1; begin + count <= inputs_.size(); ++begin) {
      bytes += inputs_[begin + count - 1].bytes;
      bytes -= inputs_[begin - 1].bytes;
      if (bytes < least) {
        least = bytes;
        best = begin;
      }
    }
    std::optional<SegmentInput> merged = MergeSlice(best, count);
    if (!merged) return false;
    const auto first = inputs_.begin() + static_cast<std::ptrdiff_t>(best);
    *first = std::move(*merged);
    inputs_.erase(first + 1, first + static_cast<std::ptrdiff_t>(count));
  }
  return true;
}

// Merges full slices from the front, until at most kInputsWorthChoosing inputs are left or the next
// slice would not be full.
bool Merger::MergeAllSlices() {
  size_t made = 0, taken = 0;
  while (inputs_.size() - taken >= options_.fan_in &&
         inputs_.size() - taken + made > kInputsWorthChoosing) {
    std::optional<SegmentInput> merged = MergeSlice(taken, options_.fan_in);
    if (!merged) return false;
    taken += options_.fan_in;
    inputs_[made++] = std::move(*merged);
  }
  inputs_.erase(inputs_.begin() + static_cast<std::ptrdiff_t>(made),
                inputs_.begin() + static_cast<std::ptrdiff_t>(taken));
  return true;
}

// Returns the scratch run that replaces these inputs; nothing after an error.
std::optional<SegmentInput> Merger::MergeSlice(size_t begin, size_t count) {
  const auto fail = [this](const Error& error) {
    Fail(error, nullptr);
    return std::nullopt;
  };
  auto first = inputs_.begin() + static_cast<std::ptrdiff_t>(begin);
  auto last = first + static_cast<std::ptrdiff_t>(count);
  MergeOptions options = options_;
  options.scratch_prefix = StrCat(options_.scratch_prefix, scratch_count_, "-");
  Merger slice(env_, std::vector<SegmentInput>(first, last), options);
  std::string path = StrCat(options_.scratch_prefix, scratch_count_++, ".run");
  RunOptions run_options{.partitions = 1,
                         .compression = options_.compression,
                         .digests = false,
                         .packed = first->is_packed};
  auto writer = RunWriter::Create(env_, path, run_options);
  if (!writer) return fail(writer.error());
  scratch_.push_back(path);
  RunWriter& run = **writer;
  run.StartPartition(0);
  uint64_t records = 0;
  Step step;
  while ((step = slice.Next()) == Step::kRecord && run.Append(slice.frame())) {
    if (++records % kBeatEvery == 0 && options_.beat) options_.beat();
  }
  if (step == Step::kError) {
    damaged_source_ = slice.damaged_source();
    return fail(slice.error());
  }
  if (auto finished = run.Finish(); !finished) return fail(finished.error());
  for (auto input = first; input != last; ++input) {
    if (input->source.task.job.value != 0) continue;  // a map output
    auto own = std::find(scratch_.begin(), scratch_.end(), input->path);
    if (own == scratch_.end()) continue;
    (void)env_.RemoveFile(*own);
    scratch_.erase(own);
  }
  SegmentInput merged;
  merged.path = path;
  merged.is_packed = run_options.packed;
  merged.bytes = run.extents()[0].bytes;
  return merged;
}

}  // namespace mr::worker
