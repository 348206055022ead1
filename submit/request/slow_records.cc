#include "submit/request/slow_records.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string_view>

#include "common/base/location.h"
#include "common/base/number_range.h"
#include "common/base/strings.h"
#include "common/options/input_format.h"
#include "common/wire/gpus.h"
#include "common/wire/python_jobs.h"
#include "common/wire/tables.h"
#include "submit/request/table_tool.h"

namespace mr::submit {
namespace {

// A task's random numbers depend on its index, so all but large clusters get the same tasks.
constexpr uint64_t kUsualRangeTasks = 64;

bool IsRangeInput(const wire::InputFile& file) { return CapabilitiesOf(file.path).is_generated; }

bool HasSlowRecords(const wire::JobConfig& config) {
  return config.limits.gpu_milli > 0 || wire::BatchRowsOf(config.code) > 0;
}

}  // namespace

uint64_t RowsForSizing(const RunOptions& options, const wire::JobSpec& spec) {
  const wire::JobConfig& config = spec.config;
  const bool is_given = options.split_given || config.splits.split_lines > 0 ||
                        config.splits.per_file || config.reading.limit > 0;
  return HasSlowRecords(config) && !is_given ? EstimateRows(spec) : 0;
}

void CopySplitRules(const wire::JobConfig& earlier, wire::JobConfig& config, Sizing& sizing) {
  config.plan.open_bytes = earlier.plan.open_bytes;
  // These options give row_step another meaning.
  if (config.splits.split_lines > 0 || earlier.splits.split_lines > 0 ||
      config.reading.files_as_rows != earlier.reading.files_as_rows)
    return;
  config.plan.row_step = earlier.plan.row_step;
  sizing.divided_group_bytes = earlier.plan.divided_group_bytes;
}

void DescribeRecords(const wire::JobConfig& config, ClusterSize cluster, bool expects_slots,
                     SizingFacts& facts) {
  using RecordCost = SizingFacts::RecordCost;
  facts.files_as_rows = wire::ReadsFilesAsRows(config.reading);
  facts.batch_rows = std::max(wire::BatchRowsOf(config.code), 1u);
  facts.slow_slots = facts.slots;
  for (const uint32_t limit : {config.limits.max_running, config.limits.max_running_maps}) {
    if (limit > 0) facts.slow_slots = std::min(facts.slow_slots, limit);
  }
  if (config.limits.gpu_milli > 0 && cluster.gpus > 0 && !expects_slots) {
    facts.slow_slots = std::clamp(cluster.gpus * wire::kMilliPerGpu / config.limits.gpu_milli, 1u,
                                  facts.slow_slots);
  }
  // kUnknown makes one part per slot, which is not justified if the slot count is only a guess.
  const bool knows_slots = expects_slots || cluster.slots > 0;
  if (HasSlowRecords(config))
    facts.record_cost = RecordCost::kSlow;
  else if (wire::RunsPython(config.code) && wire::ReadsTables(config.reading) && knows_slots &&
           config.limits.max_running_maps != 1)
    facts.record_cost = RecordCost::kUnknown;
  // The offsets of a column's values would depend on the splits.
  const bool keeps_offsets =
      !config.reading.column.empty() && facts.record_cost == RecordCost::kCheap;
  facts.may_divide_groups = wire::ReadsTables(config.reading) && !facts.files_as_rows &&
                            !config.splits.per_file && !keeps_offsets;
  facts.reads_all_rows = facts.may_divide_groups && config.reading.where.empty();
}

Status SetFilesAsRows(const RunOptions& options, const PluginJob& job, wire::JobConfig& config) {
  if (!config.reading.files_as_rows) return {};
  const auto refuse = [](const auto&... why) {
    return Fail(ErrorCode::kInvalidArgument, StrCat("--input-format files", why...));
  };
  if (job.input_format != "rows") {
    return refuse(": job ", job.name,
                  " declares no columns. Declare path, content or both: with `columns` in Python, "
                  "or with mr::Rows");
  }
  if (job.keeps_rows) {
    return refuse(": job ", job.name,
                  " is a filter, which would write a part for each file. Use map() instead");
  }
  if (options.input_compression.value_or(wire::Compression::kNone) != wire::Compression::kNone)
    return refuse(" passes each file as it is: leave out --input-compression");
  if (config.reading.skip_damaged_files) {
    return refuse(
        " does not look into files: use --skip-bad-records instead of --skip-damaged-files");
  }
  config.plan.needs_minor = std::max(config.plan.needs_minor, 2u);
  return {};
}

bool ReadsOnlyRanges(const wire::JobSpec& spec) {
  return !spec.inputs.empty() && std::ranges::all_of(spec.inputs, IsRangeInput);
}

uint64_t CountRangeTasks(const wire::JobLimits& limits, uint32_t slots) {
  // Such tasks overlap the calls for their records, so they must not be tiny.
  if (limits.max_running_maps > 0) return std::bit_ceil(uint64_t{2} * limits.max_running_maps);
  return std::max(kUsualRangeTasks, std::bit_ceil(uint64_t{2} * slots));
}

uint64_t CutRanges(wire::JobSpec& spec) {
  const wire::JobConfig& config = spec.config;
  const wire::SplitConfig& splits = config.splits;
  const auto ranges = static_cast<uint64_t>(std::ranges::count_if(spec.inputs, IsRangeInput));
  if (ranges == 0) return 0;
  const uint64_t most = std::min<uint64_t>(kLineCutsMax, splits.max_splits) / ranges;
  // If there are files too, the split size was chosen for them.
  const uint64_t fewest = ranges < spec.inputs.size() ? kUsualRangeTasks / ranges : 1;
  const uint64_t group =
      splits.split_lines > 0 ? splits.split_lines : std::max(wire::BatchRowsOf(config.code), 1u);
  uint64_t largest = 0;
  for (wire::InputFile& file : spec.inputs) {
    if (!IsRangeInput(file) || file.size_bytes == 0 || !CanBeCut(config, file) ||
        FormatOfFile(config.reading, file.path).end != wire::Format::End::kLineEnd)
      continue;
    const NumberRange range = NumberRange::Parse(file.path).value();
    const uint64_t groups = (range.count() - 1) / group + 1;
    // A power of two undoes the rounding of the split size.
    const uint64_t by_size = std::max(std::bit_floor(file.size_bytes / splits.split_bytes), fewest);
    const uint64_t tasks = std::min({groups, most, splits.split_lines > 0 ? groups : by_size});
    for (uint64_t i = 1; i < tasks; ++i)
      file.cuts.push_back(range.OffsetOf(groups * i / tasks * group));
    file.cuts.push_back(file.size_bytes);  // without any cut, the planner would make its own
    largest = std::max(largest, ((groups - 1) / std::max<uint64_t>(tasks, 1) + 1) * group);
  }
  return largest;
}

}  // namespace mr::submit
