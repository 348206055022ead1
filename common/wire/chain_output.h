// Where the stages of a chain write. All but the last one write to OUT/_stage1, …, or with
// --layout dataset to _OUT.stages/_stage1, … beside OUT.
#pragma once

#include <string>
#include <string_view>

#include "common/wire/job.h"

namespace mr::wire {

inline constexpr std::string_view kStagesSuffix = ".stages";

// Whether the job is a stage of a chain other than the last.
inline bool IsInnerStage(const JobConfig& config) {
  return config.stage > 0 && config.stage < config.stages;
}

// The chain's OUT, given the job's `output_dir` (config.writing.output_dir or an alias of it).
inline std::string WholeOutput(const JobConfig& config, std::string_view output_dir) {
  if (!IsInnerStage(config)) return std::string(output_dir);
  std::string path(output_dir.substr(0, output_dir.rfind('/')));
  const size_t name = path.rfind('/') + 1;  // npos + 1 is 0
  if (!config.writing.dataset_layout || !path.ends_with(kStagesSuffix) || path[name] != '_')
    return path;
  path.resize(path.size() - kStagesSuffix.size());
  return path.erase(name, 1);
}

}  // namespace mr::wire
