#include "coordinator/core/state/published_files.h"

#include <set>
#include <string_view>

#include "common/wire/output_name.h"

namespace mr::coordinator {
namespace {

constexpr std::string_view kMainOutput = "part";

}  // namespace

bool PublishedAsItShould(const wire::JobConfig& config, const TaskId& task,
                         const std::vector<wire::OutputFile>& files) {
  const bool publishes =
      task.phase == Phase::kReduce || (task.phase == Phase::kMap && config.reducers == 0);
  if (!publishes) return files.empty();
  // "-r-00003.gz"
  const std::string ending = wire::OutputFileName("", task, config.output_compression);
  std::set<std::string_view> outputs;
  for (const wire::OutputFile& file : files) {
    if (!file.name.ends_with(ending)) return false;
    const std::string_view output =
        std::string_view(file.name).substr(0, file.name.size() - ending.size());
    if (output.empty() || output.front() == '.' || output.find('/') != std::string_view::npos)
      return false;
    if (!outputs.insert(output).second) return false;
  }
  return outputs.contains(kMainOutput);
}

}  // namespace mr::coordinator
