#include "coordinator/core/state/published_files.h"

#include <set>
#include <string_view>

#include "common/wire/broadcast.h"
#include "common/wire/copy_job.h"
#include "common/wire/output_name.h"

namespace mr::coordinator {
namespace {

constexpr std::string_view kMainOutput = "part";

// The names that the task's main file may have.
std::set<std::string, std::less<>> MainNamesOf(const wire::JobConfig& config, const TaskId& task) {
  using enum wire::PartFormat;
  std::set<std::string, std::less<>> names;
  for (const wire::PartFormat format : {kText, kParquet, kCsv, kTsv, kJsonLines, kPairs}) {
    if (wire::MainPartFormat(config).value_or(format) == format)
      names.insert(wire::OutputFileName(kMainOutput, task, config.writing.output_compression,
                                        format, config.writing.dataset_layout));
  }
  return names;
}

}  // namespace

bool PublishedAsItShould(const wire::JobConfig& config, const TaskId& task,
                         const std::vector<wire::OutputFile>& files) {
  const bool publishes =
      task.phase == Phase::kReduce || (task.phase == Phase::kMap && config.shuffle.reducers == 0);
  if (!publishes) return files.empty();
  const auto main_names = MainNamesOf(config, wire::NamingTask(config, task));
  const bool is_copy = wire::IsCopyJob(config);
  size_t main_files = 0;
  std::set<std::string_view> names;
  for (const wire::OutputFile& file : files) {
    if (!wire::IsOutputPath(file.name) || !names.insert(file.name).second) return false;
    const std::string_view name = std::string_view(file.name).substr(file.name.rfind('/') + 1);
    const bool is_in_partition = name.size() < file.name.size();
    if (name.find_first_of("_-") == 0 || (is_in_partition && !wire::HasPartitions(config)))
      return false;
    // A task may choose the names of its other files (OutputWriter::Named).
    const bool is_main = is_copy || is_in_partition || name.starts_with("part-");
    if (is_main && !is_copy && !main_names.contains(name)) return false;
    main_files += is_main ? 1 : 0;
  }
  return main_files == 1 || (main_files > 1 && !config.writing.partition_by.empty());
}

}  // namespace mr::coordinator
