#include "submit/views/plan_view.h"

#include <algorithm>
#include <string>

#include "common/base/strings.h"
#include "common/options/input_format.h"
#include "common/output/labels.h"
#include "common/wire/tables.h"
#include "submit/request/input_selection.h"
#include "submit/request/inputs/input_content.h"
#include "submit/views/hot_key_text.h"
#include "submit/views/json_views.h"

namespace mr::submit {
namespace {

// How the plan differs from the size that the user has given to the maps; empty if it does not.
std::string DescribeDeviation(const wire::JobSpec& spec, const Sizing& sizing,
                              const wire::SubmitJobResponse& plan) {
  const wire::SplitConfig& splits = spec.config.splits;
  const uint64_t files = spec.inputs.size(), tasks = plan.map_count;
  if (splits.per_file || files == 0) return "";
  const std::string counts =
      StrCat("the plan has ", FormatCounted(tasks, "task"), " for ", FormatCounted(files, "file"));
  if (splits.split_lines == 0 && splits.splits_per_file > 1)
    return tasks == files * splits.splits_per_file ? "" : counts;
  if (splits.split_lines == 0) {
    const uint64_t average = plan.input_bytes / tasks;
    return average > splits.split_bytes ? "the average task gets " + FormatSize(average) : "";
  }
  if (wire::ReadsFilesAsRows(spec.config.reading))
    return tasks == (files - 1) / splits.split_lines + 1 ? "" : counts;
  uint64_t pieces = 0, whole_files = 0;
  for (const wire::InputFile& file : spec.inputs) {
    if (file.size_bytes == 0) continue;
    pieces += 1 + std::ranges::count_if(file.cuts, [&](auto cut) { return cut < file.size_bytes; });
    const bool is_compressed = file.compression != wire::Compression::kNone;
    if (!CanBeCut(spec.config, file) || (is_compressed && file.cuts.empty())) ++whole_files;
  }
  if (whole_files > 0) return FormatCounted(whole_files, "file") + " cannot be split";
  if (files >= splits.max_splits || pieces > tasks) return counts + ", to stay within --max-splits";
  if (sizing.task_records <= splits.split_lines) return "";
  return StrCat("tasks get up to ", FormatCount(sizing.task_records), ", to limit their number");
}

}  // namespace

void PrintPlan(const Console& console, const wire::JobSpec& spec, Sizing sizing,
               std::string_view plan_fixed_by, const wire::SubmitJobResponse& plan) {
  if (const size_t at = sizing.maps_reason.find(kAsGiven); at != std::string::npos) {
    if (const std::string actual = DescribeDeviation(spec, sizing, plan); !actual.empty())
      sizing.maps_reason.replace(at, kAsGiven.size(), " was asked for, but " + actual);
  }
  if (console.json()) {
    console.Out(PlanJson(plan, spec, sizing) + "\n");
    return;
  }
  std::string text = StrCat(
      "plan for ", spec.config.name, " (", spec.config.code.plugin_name,
      "): ", Counted(plan.map_count, "map task"), ", ", Counted(plan.reduce_count, "reduce task"),
      ", ", FormatSize(plan.input_bytes), " in ", Counted(spec.inputs.size(), "file"), "\n");
  text += StrCat("  maps     ", sizing.maps_reason, "\n");
  text += StrCat("  reduces  ", sizing.reduces_reason, "\n");
  if (!plan_fixed_by.empty()) {
    text += StrCat("           their number is fixed by ", plan_fixed_by, "\n");
  } else if (spec.config.plan.forms_reduces && spec.config.plan.partitions_per_reduce > 1) {
    text += "           they may be divided while the job runs, unless you give -r\n";
  }
  if (const std::string skipped = LabelOf(spec.config.labels, kSkippedInputsLabel);
      !skipped.empty())
    text += StrCat("  where    left out ", skipped, "\n");
  text += HotKeyPlanLines(spec.config);
  for (const std::string& line : TellCompression(spec)) text += StrCat("  ", line, "\n");
  for (const std::string& line : plan.preview) text += StrCat("  ", line, "\n");
  if (plan.preview.size() < plan.map_count)
    text += StrCat("  … and ", plan.map_count - plan.preview.size(), " more\n");
  console.Out(text + "no job was created\n");
}

}  // namespace mr::submit
