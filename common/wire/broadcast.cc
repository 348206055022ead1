#include "common/wire/broadcast.h"

#include <algorithm>
#include <vector>

#include "common/base/strings.h"
#include "common/wire/join_params.h"

namespace mr::wire {

std::optional<Broadcast> BroadcastOf(const JobConfig& config) {
  if (config.shuffle.reducers > 0) return std::nullopt;
  const auto param = config.code.params.find(kHotKeysParam);
  if (param == config.code.params.end() || !param->second.starts_with(kBroadcastPrefix))
    return std::nullopt;
  const std::vector<std::string_view> words = mr::Split(param->second, ':');
  if (words.size() != 5) return std::nullopt;
  const std::optional<uint32_t> first = ParseAs<uint32_t>(words[2]);
  const std::optional<uint32_t> count = ParseAs<uint32_t>(words[3]);
  const std::optional<uint32_t> bytes = ParseAs<uint32_t>(words[4]);
  if (!first || !count || !bytes) return std::nullopt;
  return Broadcast{std::string(words[1]), *first, *count, *bytes};
}

void SetBroadcast(const Broadcast& plan, JobConfig& config) {
  config.code.params[kHotKeysParam] = StrCat(kBroadcastPrefix, plan.tag, ":", plan.first_input, ":",
                                             plan.input_count, ":", plan.table_bytes);
  config.shuffle.reducers = 0;
  config.plan.pack_shuffle = false;
}

uint64_t BroadcastBudget(const JobLimits& limits, uint64_t memory_limit_bytes) {
  constexpr uint64_t kBytesMax = uint64_t{2} << 30;  // the table has offsets of 32 bits
  const uint64_t limit = memory_limit_bytes > 0 ? memory_limit_bytes : UINT64_MAX;
  return std::min(std::min(limits.task_memory_bytes, limit) / 4, kBytesMax);
}

TaskId NamingTask(const JobConfig& config, TaskId task) {
  if (BroadcastOf(config)) task.phase = Phase::kReduce;
  return task;
}

}  // namespace mr::wire
