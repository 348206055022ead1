#include "submit/request/partitioned_output.h"

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/wire/copy_job.h"
#include "common/wire/output_name.h"
#include "submit/request/table_job.h"

namespace mr::submit {
namespace {

// Why --partition-by is invalid, or empty. The tasks check types and undeclared columns.
std::string WhyNotPartitioned(const RunOptions& options, const PluginJob& job) {
  if (options.output == "-") return "standard output has no directories; give -o DIR";
  if (job.keeps_rows) {
    return StrCat(
        "job ", job.name,
        " is a filter, which writes rows as its input has them. Partition its output in "
        "a second step: mrsubmit make shuffle OUTPUT -o DIR --partition-by ",
        ShellWord(Printable(options.config.writing.partition_by)),
        ". With --layout dataset, a filter keeps the directories NAME=VALUE of its input, "
        "unless that is a Delta Lake or Iceberg table");
  }
  if (!WritesRows(job)) {
    return StrCat("job ", job.name,
                  " writes no rows. Declare its columns with `using Output = mr::Rows<…>`, or in "
                  "Python with `schema`");
  }
  std::vector<std::string> declared;
  if (!job.output_columns.empty()) {
    for (const Json& column : ParseJson(job.output_columns))
      declared.push_back(column.value("name", ""));
  }
  const std::vector<std::string> names = wire::PartitionColumns(options.config.writing);
  for (const std::string& name : names) {
    const std::string column = StrCat("column '", Printable(name), "'");
    if (name.empty()) return "write names with commas between them, such as lang,day";
    if (std::ranges::count(names, name) > 1) return StrCat(column, " occurs twice");
    if (name.starts_with('_') || name.starts_with('.'))
      return StrCat("readers would skip the directories of ", column, " as hidden; rename it");
    if (!declared.empty() && std::ranges::count(declared, name) == 0)
      return StrCat("job ", job.name, " writes no ", column, "; it has ", Join(declared, ", "));
  }
  return "";
}

}  // namespace

Status SetOutputPartitions(const RunOptions& options, const PluginJob& job, wire::JobSpec& spec) {
  wire::JobConfig& config = spec.config;
  config.plan.keeps_partitions = false;
  if (!config.writing.partition_by.empty()) {
    const std::string why = WhyNotPartitioned(options, job);
    if (why.empty()) return {};
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--partition-by ", Printable(config.writing.partition_by), ": ", why));
  }
  const bool is_dataset_filter =
      job.keeps_rows && config.writing.dataset_layout && options.output != "-";
  if (!is_dataset_filter && !wire::IsCopyJob(config)) return {};
  for (const wire::InputFile& file : spec.inputs) {
    const std::string directory = wire::KeptPartition(file);
    if (directory.empty()) continue;
    config.plan.keeps_partitions = true;
    if (wire::IsWritablePartition(directory)) continue;
    return Fail(
        ErrorCode::kInvalidArgument,
        StrCat("the output cannot keep the partition ", Printable(directory), " of ", file.path,
               ", which is too long, hidden or not UTF-8. Use --layout classic"));
  }
  return {};
}

}  // namespace mr::submit
