// The input files of a job, and what is already known about them.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "common/options/input_format.h"
#include "common/wire/job.h"
#include "submit/request/input_selection.h"
#include "submit/request/inputs/input_content.h"
#include "submit/request/inputs/table_files.h"
#include "submit/request/job_request.h"
#include "submit/request/plugin/plugin_info.h"

namespace mr::submit {

inline RowReading RowReadingOf(const PluginJob& job, const wire::JobConfig& config) {
  if (config.reading.files_as_rows) return RowReading::kFiles;
  if (job.input_format == "csv" || config.reading.input_format == wire::InputFormat::kCsv)
    return RowReading::kAnyText;
  if (job.input_format != "rows" && config.reading.column.empty()) return RowReading::kNone;
  const bool skips = config.reading.skip_header > 0 || config.faults.skip_bad_records > 0 ||
                     config.faults.skip_bad_permille > 0;
  return skips ? RowReading::kAnyText : RowReading::kTables;
}

inline bool ReadsMembers(const RunOptions& options, const PluginJob& job) {
  wire::ReadingConfig reading = options.config.reading;
  if (!options.input_format_given && !ParseInputFormat(job.input_format, reading)) return false;
  return ReadsMembers(reading, options.input_compression);
}

// The N of lines:N for wire::CheckTag(), or 0 if the check may see other lines than the job.
inline uint32_t RecordLinesToCheck(const RunOptions& options, const PluginJob& job) {
  wire::ReadingConfig reading = options.config.reading;
  if (!options.input_format_given && !ParseInputFormat(job.input_format, reading)) return 0;
  return options.input_compression || reading.growing_inputs ? 0 : reading.record_lines;
}

// Hadoop reads a file once for each input that leads to it.
inline bool KeepsOverlaps(const RunOptions& options) {
  return std::ranges::count(options.params, "as_hadoop=true") > 0;
}

struct JobInputs {
  std::vector<wire::InputFile> files = {};
  // The output of an earlier job from which this one may be sized: the previous stage or round.
  std::string sized_like = {};
  std::optional<double> expected_seconds = {};  // the job's duration, estimated from an earlier job
  // False if the jobs' declarations already show that the files have the right columns. The check
  // starts a process, and the tasks repeat it anyway.
  bool need_column_check = true;
  // The job repeats an earlier job of this command, such as the previous round. So its side tables
  // have been checked, and all warnings have been shown.
  bool is_repetition = false;
  SkippedInputs skipped = {};
  bool is_forced = false;                  // --force: the job adopts no kept work
  where::TypesByTag condition_types = {};  // for PlanResults, unless the options have them
  bool reads_members = false;
  uint32_t record_lines = 0;  // see RecordLinesToCheck()
};

}  // namespace mr::submit
