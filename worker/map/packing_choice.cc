#include "worker/map/packing_choice.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "common/base/hash_inline.h"
#include "worker/group/packing.h"
#include "worker/map/list_buffer.h"
#include "worker/run/process_budget.h"

namespace mr::worker {
namespace {

// A reduce copies packed records once more than sorted ones. Above these sizes, that outweighs
// sorting and merging. Jobs with combiners have small values, and their keys are copied only once.
constexpr double kPackedRecordBytesMax = 64, kCombinedRecordBytesMax = 128;
// A reduce spills what exceeds its budget. On one machine, grouping still pays up to this multiple.
constexpr uint64_t kLocalBudgetsMax = 4;
// Up to this size, a table of folded keys fits the CPU cache and is the fastest collector.
constexpr double kCachedTableBytes = 4 << 20;
constexpr double kTableBytesPerKey = 32;  // besides its record
// A plugin's combiner pays, without a network, if its output is smaller than this share of the
// map's input.
constexpr double kCombinedShareMax = 1.0 / 3;
constexpr double kFewestJudgedRecords = 1024;
// Lists pay if keys repeat, have at least this size, and make up at least half of the bytes.
constexpr double kListedKeyBytesMin = 16;
constexpr double kFewestListedRecords = 256;
// The first window decides alone if its distinct keys are below this share of the threshold.
constexpr double kClearMargin = 0.9;

uint64_t SampleBytesMax(const wire::JobLimits& limits, CombineMode mode) {
  const uint64_t wanted = mode == CombineMode::kNone ? 128u << 10 : 1u << 20;
  return std::min(wanted, BudgetWithinLimit(limits.task_memory_bytes) / 16);
}

// Estimates the output size of every map by this map's input size.
bool ReduceWouldSpillMuch(const wire::Assignment& assignment, uint64_t input_bytes) {
  const uint64_t partition_bytes =
      input_bytes / assignment.config.shuffle.reducers * assignment.map_count;
  const uint64_t budgets = assignment.attempt.task.job.local() ? kLocalBudgetsMax : 1;
  return partition_bytes / budgets > assignment.config.limits.task_memory_bytes;
}

std::string_view WithoutSlack(std::string_view window) {
  return window.substr(0, window.size() - WindowSink::kSlackBytes);
}

size_t CountDistinctHashes(const std::vector<uint64_t>& hashes) {
  std::vector<uint32_t> slots(std::bit_ceil(2 * hashes.size()));
  size_t count = 0;
  for (const uint64_t hash : hashes) {
    const auto mark = static_cast<uint32_t>(hash >> 32) | 1;
    size_t at = hash & (slots.size() - 1);
    while (slots[at] != 0 && slots[at] != mark) at = (at + 1) & (slots.size() - 1);
    count += slots[at] == 0 ? 1 : 0;
    slots[at] = mark;
  }
  return count;
}

}  // namespace

PackingChoice::PackingChoice(const wire::Assignment& assignment, const wire::MapWork& work,
                             const UserJob& job, CombineMode mode)
    : job_(job), mode_(mode), sample_bytes_max_(SampleBytesMax(assignment.config.limits, mode)) {
  for (const wire::Split& split : work.splits) input_bytes_ += split.end - split.begin;
  const mr_job_def& def = job.def();
  // Only the engine's own folds work on packs, and a network is slower than any combiner.
  const bool must_combine = mode == CombineMode::kUser && !assignment.attempt.task.job.local();
  // Such a job's reduce holds only one bucket, whatever the size of records and partitions.
  const bool is_by_bucket = mode == CombineMode::kNone && (def.flags & MR_JOB_ANY_ORDER) != 0;
  const bool spills_much =
      mode == CombineMode::kNone && !is_by_bucket && ReduceWouldSpillMuch(assignment, input_bytes_);
  if (!MayBePacked(assignment.config, def) || (def.flags & MR_JOB_IDENTITY_REDUCE) != 0 ||
      must_combine || spills_much) {
    known_ = RunLayout::kSorted;
  } else if (is_by_bucket) {
    known_ = RunLayout::kPacked;
  }
  // A cluster may have workers of protocol 1.2, which cannot read lists.
  may_gather_lists_ = mode == CombineMode::kNone && def.group_size == nullptr &&
                      assignment.attempt.task.job.local();
}

bool PackingChoice::Keep(std::string_view frames) {
  if (sample_bytes_ + frames.size() > sample_bytes_max_) return false;
  if (windows_.empty() && mode_ != CombineMode::kNone &&
      !HasManyKeys(SampleWith(frames), kClearMargin))
    return false;
  sample_bytes_ += frames.size();
  windows_.emplace_back(frames.data(), frames.size() + WindowSink::kSlackBytes);
  return true;
}

Attempted<void> PackingChoice::Replay(const WindowSink::Consumer& consumer) {
  for (const std::string& window : std::exchange(windows_, {})) {
    if (auto taken = consumer(WithoutSlack(window)); !taken) return taken;
  }
  return Succeeded();
}

double PackingChoice::Sample::ExpectedKeys(double all) const {
  return -all * std::expm1(-records / all);
}

RunLayout PackingChoice::Decide(std::string_view last) const {
  const Sample sample = SampleWith(last);
  const double key_bytes = sample.key_bytes / std::max(sample.records, 1.0);
  if (may_gather_lists_ && sample.records >= kFewestListedRecords &&
      key_bytes >= kListedKeyBytesMin && key_bytes < kLongSize &&
      2 * sample.key_bytes >= sample.payload &&
      sample.keys < sample.ExpectedKeys(ListBuffer::kKeysMax))
    return RunLayout::kPackedLists;
  const bool packs = mode_ == CombineMode::kNone
                         ? sample.payload <= sample.records * kPackedRecordBytesMax
                         : sample.records >= kFewestJudgedRecords && HasManyKeys(sample, 1);
  return packs ? RunLayout::kPacked : RunLayout::kSorted;
}

PackingChoice::Sample PackingChoice::SampleWith(std::string_view last) const {
  std::vector<std::string_view> windows = {last};
  for (const std::string& window : windows_) windows.push_back(WithoutSlack(window));
  Sample sample;
  std::vector<uint64_t> hashes;
  // A plugin writes a folded state such as a top N as adjacent records. Combining cannot shorten
  // them, so they count as one.
  const bool emits_states = mode_ == CombineMode::kUser && (job_.def().flags & MR_JOB_FOLDS) != 0;
  std::optional<std::string_view> last_key;
  for (const std::string_view frames : windows) {
    const char* const end = frames.data() + frames.size();
    Frame frame;
    for (const char* at = frames.data(); ReadFrame(at, end, frame); at += frame.size()) {
      sample.payload += static_cast<double>(frame.size() - kFrameHeaderBytes);
      if (emits_states && std::exchange(last_key, frame.key()) == frame.key()) continue;
      ++sample.records;
      sample.key_bytes += frame.key_size;
      if (mode_ == CombineMode::kNone && !may_gather_lists_) continue;
      hashes.push_back(
          InlineHash64(mode_ == CombineMode::kUser ? job_.GroupOf(frame.key()) : frame.key()));
    }
  }
  sample.keys = static_cast<double>(CountDistinctHashes(hashes));
  return sample;
}

// Whether the map has too many keys for combining to pay. Compares the sample's distinct keys with
// those of a uniform sample from the break-even number of keys, multiplied by `margin`.
bool PackingChoice::HasManyKeys(const Sample& sample, double margin) const {
  if (sample.records == 0 || sample.payload > sample.records * kCombinedRecordBytesMax)
    return false;
  const double frame_bytes = kFrameHeaderBytes + sample.payload / sample.records;
  double keys = kCachedTableBytes / (frame_bytes + kTableBytesPerKey);
  if (mode_ == CombineMode::kUser)
    keys = std::max(keys, kCombinedShareMax * static_cast<double>(input_bytes_) / frame_bytes);
  return sample.keys > margin * sample.ExpectedKeys(keys);
}

}  // namespace mr::worker
