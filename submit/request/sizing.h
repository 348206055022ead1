// Chooses the split size and the number of reduce tasks of a job, and says why. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/options/sizing.h"

namespace mr::submit {

// A job is planned for this many slots if the cluster has no worker yet.
inline constexpr uint32_t kAssumedSlots = 64;

// The map output per byte of input, as measured in an earlier run of the same job.
struct OutputFactor {
  double factor = 1;
  std::string job;  // the id of that run
};

struct SizingFacts {
  uint64_t input_bytes = 0;       // as stored
  uint64_t compressed_bytes = 0;  // the part of the input that is compressed, or in Parquet
  uint64_t store_bytes = 0;       // the part of the input that is in S3 or HDFS
  uint64_t files = 0;
  uint64_t store_files = 0;
  uint64_t largest_file_bytes = 0;
  uint64_t parquet_bytes = 0;
  uint32_t slots = 1;  // how many tasks of the job can run at once
  bool local = false;
  bool has_reduce = true;
  bool has_combiner = false;
  bool is_streaming = false;
  std::optional<OutputFactor> measured = {};
  std::optional<double> expected_seconds = {};  // of the whole job
  uint64_t part_bytes = kDefaultPartBytes;
  uint64_t reduce_memory_bytes = 0;  // > 0: parts should also fit this budget
  // Map outputs cross a network, and more maps neither change the result nor repeat costly work.
  bool wants_short_maps = false;
  // What a record costs. kUnknown is for rows in Python, where a small input may take long.
  enum class RecordCost : uint8_t { kCheap, kUnknown, kSlow };
  RecordCost record_cost = RecordCost::kCheap;
  uint32_t slow_slots = 1;  // for kSlow: `slots`, or fewer if GPUs or --max-running limit them
  uint64_t batch_rows = 1;
  uint64_t rows = 0;  // an estimate, only for kSlow; 0 = unknown
  bool files_as_rows = false;
  bool may_divide_groups = false;  // the job reads tables, and nothing needs whole row groups
  bool reads_all_rows = false;     // no table rows are skipped, so equal splits take equally long
  uint64_t range_tasks = 0;        // > 0: all inputs are ranges, and should get this many tasks
  // The user's choices, which always win.
  std::optional<uint64_t> split_bytes = {};
  std::optional<uint32_t> reducers = {};
};

// In Sizing::maps_reason, this claims that the maps have the user's size. PrintPlan() checks it.
inline constexpr std::string_view kAsGiven = ", as given";

struct Sizing {
  uint64_t split_bytes = 0;
  uint32_t reducers = 0;
  // For --dry-run.
  std::string maps_reason;
  std::string reduces_reason;
  uint64_t task_records = 0;  // with --split-lines: the most that the cuts give to one task
  // See wire::PlanResults.
  uint32_t open_bytes = 0;
  uint64_t divided_group_bytes = 0;
  uint64_t row_step = 0;
  bool splits_small_tables = false;  // the split size is meant for small CSV files, too
};

Sizing ChooseSizing(const SizingFacts& facts);

// wire::PlanResults::partitions_per_reduce, for a job whose reduces may be divided.
uint32_t PartitionsPerReduce(uint32_t reducers, uint32_t slots, uint64_t split_bytes,
                             bool has_combiner);

}  // namespace mr::submit
