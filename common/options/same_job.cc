#include "common/options/same_job.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/counter_values.h"
#include "common/base/strings.h"
#include "common/options/job_options.h"
#include "common/wire/broadcast.h"
#include "common/wire/contract.h"
#include "common/wire/protocol.h"
#include "common/wire/remember_label.h"

namespace mr {
namespace {

// Clears the fields that no option sets, if they affect no result or are compared separately.
wire::JobConfig WithoutCircumstances(wire::JobConfig config) {
  config.user = config.code.plugin_sha256 = config.code.plugin_name = config.plan.output_real_dir =
      config.plan.output_mark = config.plan.kept_name = config.plan.kept_plugin = "";
  config.resume_from = {};
  config.plan.keep = {};
  config.plan.input_breaks.clear();
  config.plan.first_reduces.clear();  // the seal of each part covers its partitions
  config.plan.forms_reduces = config.plan.grows_memory = false;
  config.plan.map_memory_bytes = config.plan.first_run = 0;
  config.plan.watched_files.clear();
  config.plan.diagnostics.clear();
  config.plan.sampled_names.clear();
  config.plan.zone_offsets = config.plan.collation = config.plan.submitter_directory = "";
  config.plan.hides_parts = config.plan.mixes_versions = config.plan.mixes_if_reusing = false;
  // The keys name snapshots, which count only by their schemas, files and deletes.
  for (const auto& [table, schema] : std::exchange(config.plan.table_schemas, {}))
    config.plan.table_schemas[schema] = "";
  config.code.secret_names.clear();
  // Each task's skipped records are compared with the new limit.
  config.faults.skip_bad_records = config.faults.skip_bad_permille = 0;
  config.plan.needs_parquet = false;
  config.stage = config.stages = config.writing.umask = 0;
  // Only binding types affect the rows, and where::LetterOf() gives them capital letters.
  std::erase_if(config.plan.condition_types, [](const auto& of_tag) {
    return std::ranges::none_of(of_tag.second, [](char c) { return c >= 'A' && c <= 'Z'; });
  });
  config.plan.needs_minor = 0;  // it follows from other fields, also from the output format
  // Without division, the step changes only the plan, whose splits are compared one by one.
  if (config.plan.divided_group_bytes == 0) config.plan.row_step = 0;
  config.stores = {};             // the inputs have proofs of their content
  config.code.plugin_build = {};  // ContractDifference compares its relevant parts
  return config;
}

// The option name of the first field that differs; empty if none does.
std::string FirstDifferingOption(const wire::JobConfig& a, const wire::JobConfig& b) {
  const std::vector<std::string_view> names = wire::SplitFieldNames(MrFieldNames(a));
  size_t index = 0;
  std::string found;
  const auto compare = [&](const auto& left, const auto& right) {
    if (found.empty() && !(left == right)) found = names.at(index);
    ++index;
  };
  MrVisit(a, [&](const auto&... left) {
    MrVisit(b, [&](const auto&... right) { (compare(left, right), ...); });
  });
  if (found == "condition_types") return "where";
  if (found == "input_schema") return "the columns or types that were inferred from its inputs";
  if (found == "partitions_per_reduce") return "reducers";
  if (found == "column") return "columns";
  if (found == "all_csv" || found == "files_as_rows" || found.starts_with("record_"))
    return "input-format";
  if (found == "divided_group_bytes" || found == "row_step") return "split-size";
  std::replace(found.begin(), found.end(), '_', '-');
  return found;
}

std::string WhyOptionsDiffer(const wire::JobConfig& before, const wire::JobConfig& now) {
  if (wire::BroadcastOf(before) && !wire::BroadcastOf(now))
    return "that join was broadcast, and this one needs a shuffle (--dry-run says why)";
  const std::string option =
      FirstDifferingOption(WithoutCircumstances(now), WithoutCircumstances(before));
  return option.empty() ? "" : StrCat("it differs in ", option);
}

}  // namespace

bool HaveSamePlugin(const wire::JobConfig& before, const wire::JobConfig& now) {
  const std::string& watched = now.plan.keep.watched_plugin;
  return before.code.plugin_sha256 == now.code.plugin_sha256 ||
         (!watched.empty() && watched == before.plan.keep.watched_plugin &&
          before.code.plugin_sha256 == before.plan.kept_plugin);  // `set` may have replaced it
}

std::string WhyMapsDiffer(const wire::JobConfig& before, const wire::JobConfig& now) {
  const std::string& sides = now.plan.keep.side_files;
  const bool has_same_sides =
      now.code.side_files.empty() || (!sides.empty() && sides == before.plan.keep.side_files);
  if (!has_same_sides || !now.code.job_dir.empty())
    return "its tasks read side files or a job directory, whose content may have changed";
  std::string why = WhyOptionsDiffer(OnlyWhatMapsSee(before), OnlyWhatMapsSee(now));
  if (!why.empty() || HaveSamePlugin(before, now)) return why;
  const std::string contract = wire::ContractDifference(before, now, true);
  return contract.empty() ? "" : StrCat("this plugin cannot read its map outputs (", contract, ")");
}

std::string WhyPartsDiffer(const wire::JobConfig& before, const wire::JobConfig& now) {
  if (!HaveSamePlugin(before, now) || before.plan.keep.named_files != now.plan.keep.named_files)
    return "its code, or a file that it names, has changed";
  if (std::string why = WhyMapsDiffer(before, now); !why.empty()) return why;
  if (before.writing.umask != now.writing.umask) return "it differs in umask";
  return WhyOptionsDiffer(OnlyWhatShapesOutput(before), OnlyWhatShapesOutput(now));
}

// The coordinator enforces a share. For blocks of rows, it needs a counter that other jobs lack.
bool FitsSkipLimit(const wire::JobConfig& now, Phase phase, const wire::Counters& counters) {
  // The service may have recovered, and the task replays its other calls.
  if (phase == Phase::kMap && now.labels.contains(kRememberLabel) &&
      CountIn(counters, "mr.skipped_records") > 0)
    return false;
  const bool needs_rows = now.faults.skip_bad_permille > 0 && phase == Phase::kMap &&
                          !now.reading.column.empty() &&
                          now.reading.input_format == wire::InputFormat::kBlocks;
  return CountIn(counters, "mr.skipped_records") <= now.faults.skip_bad_records &&
         (!needs_rows || counters.contains("mr.column_rows"));
}

}  // namespace mr
