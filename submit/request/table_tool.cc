#include "submit/request/table_tool.h"

#include <algorithm>
#include <mr/detail/csv_escapes.hpp>
#include <set>
#include <utility>

#include "common/base/content.h"
#include "common/base/output.h"
#include "common/base/strings.h"
#include "common/json/diagnostics.h"
#include "common/options/conditions.h"
#include "common/options/input_format.h"
#include "common/output/archive_kind.h"
#include "common/wire/codec.h"
#include "common/wire/diagnose.h"
#include "common/wire/output_name.h"
#include "common/wire/tables.h"
#include "submit/config/store_settings.h"
#include "submit/errors/error_codes.h"
#include "submit/errors/exit_codes.h"
#include "submit/local/child_process.h"
#include "submit/local/run_directory.h"
#include "submit/request/csv_options.h"
#include "submit/request/inputs/input_content.h"
#include "submit/request/inputs/lake_tables.h"

namespace mr::submit {
namespace {

constexpr size_t kCheckedFilesMax = 300;
constexpr size_t kSampledNamesBytesMax = 256u << 10;  // they are part of the job's configuration

// `sink` gets what the tool prints. Returns its report, or null if `sink` has stopped it.
Result<Json> RunTableTool(
    const std::string& action, const wire::JobSpec& spec, const std::string& columns,
    const std::vector<std::string>& options = {},
    const OutputSink& sink = [](std::string_view) { return true; }) {
  Env& env = PosixEnv();
  MR_ASSIGN_OR_RETURN(const std::string program, SiblingProgram("mrtask"));
  MR_ASSIGN_OR_RETURN(const std::string directory, MakeRunDirectory());
  const std::string spec_path = JoinPath(directory, "spec");
  const std::string columns_path = JoinPath(directory, "columns");
  const std::string report_path = JoinPath(directory, "report");
  wire::MapWork work;
  for (const wire::InputFile& file : spec.inputs) work.splits.push_back({file, 0, file.size_bytes});
  wire::RunAttempt run;
  run.assignment.attempt = AttemptId{TaskId{JobId{1}, Phase::kMap, 0}, 0, 1};
  run.assignment.config = spec.config;
  run.assignment.config.stores.web_copies = WebCopyDirectory();
  SetTableSchemas(spec.inputs, run.assignment.config.plan);
  run.assignment.work = std::move(work);
  MR_RETURN_IF_ERROR(ReplaceFile(env, spec_path, wire::Encode(wire::ToTaskMessage{run})));
  MR_RETURN_IF_ERROR(ReplaceFile(env, columns_path, columns));
  std::vector<std::string> command = {program,     "table",      action,     "--spec",   spec_path,
                                      "--columns", columns_path, "--report", report_path};
  command.insert(command.end(), options.begin(), options.end());
  bool is_wanted = true;
  MR_ASSIGN_OR_RETURN(const CapturedRun ran, RunStreamed(command, [&](std::string_view bytes) {
                        return is_wanted = sink(bytes);
                      }));
  if (!is_wanted) return Json();
  Json report = ParseJson(ReadWholeFile(env, report_path).value_or(""));
  if (!report.is_object()) {
    return Fail(ErrorCode::kInternal,
                StrCat("mrtask table ", action, " ended with exit code ", ran.exit_code,
                       " and wrote no result", ran.err.empty() ? "" : ": ", Trim(ran.err)));
  }
  if (!report.contains("error")) return report;
  std::string error = report["error"].get<std::string>();
  if (report.contains("has_escapes") && error.find(rows::kEscapeHint) == error.npos)
    error += rows::kEscapeHint;
  if (action == "check" && error.find("!/") != error.npos) error += kMembersHint;
  return Fail({.code = static_cast<ErrorCode>(report["code"].get<int>()),
               .text = std::move(error),
               .cause = static_cast<ErrorCause>(report.value("cause", 0))});
}

// "csvgz" for "2026/a.1.csv.gz".
std::string SuffixesOf(std::string_view path) {
  const std::string name = Lowercase(path.substr(path.rfind('/') + 1));
  const std::vector<std::string_view> parts = Split(name, '.');
  std::string suffixes;
  for (size_t i = std::max<size_t>(parts.size(), 3) - 2; i < parts.size(); ++i) {
    if (parts[i].find_first_of("0123456789") == std::string_view::npos) suffixes += parts[i];
  }
  return suffixes;
}

// Chooses the files from which the schema is inferred: an evenly spaced subset, and the first file
// with each suffix, since it may have another format.
std::vector<bool> ChooseSampledFiles(const std::vector<wire::InputFile>& files) {
  constexpr size_t kSuffixesMax = 20;
  std::vector<bool> is_chosen(files.size(), files.size() <= kCheckedFilesMax);
  if (files.size() <= kCheckedFilesMax) return is_chosen;
  std::vector<size_t> filled;
  std::set<std::string> suffixes;
  for (size_t i = 0; i < files.size(); ++i) {
    if (files[i].size_bytes == 0) continue;
    filled.push_back(i);
    if (suffixes.size() < kSuffixesMax)
      is_chosen[i] = suffixes.insert(SuffixesOf(files[i].path)).second;
  }
  for (size_t i = 0; i < kCheckedFilesMax && !filled.empty(); ++i)
    is_chosen[filled[i * (filled.size() - 1) / (kCheckedFilesMax - 1)]] = true;
  return is_chosen;
}

std::vector<wire::InputFile> SampledFiles(const std::vector<wire::InputFile>& files) {
  const std::vector<bool> is_sampled = ChooseSampledFiles(files);
  std::vector<wire::InputFile> sample;
  for (size_t i = 0; i < files.size(); ++i) {
    if (is_sampled[i]) sample.push_back(files[i]);
  }
  return sample;
}

// The directory and the name of each output whose parts are among the inputs. Other files count as
// one output without a name.
std::set<std::string> OutputsOf(const wire::JobSpec& spec) {
  std::set<std::string> outputs;
  for (const wire::InputFile& file : spec.inputs) {
    const std::string name(wire::OutputOfFile(BaseName(file.path)));
    outputs.insert(name.empty() ? name
                                : JoinPath(wire::RootOfPartition(file.path, file.partition), name));
  }
  return outputs;
}

wire::JobConfig ForCountingRows(wire::JobConfig config) {
  config.reading.where.clear();
  config.reading.all_csv |= config.reading.input_format == wire::InputFormat::kCsv;
  config.plan.split_csv = true;  // so that reading ends with the sample
  return config;
}

// The sample is spread over all files, because a column may have been added in later ones. Tasks
// check the other files. `opened`: the job as it was checked.
Status CheckOptionalColumns(const wire::JobSpec& spec, wire::JobSpec opened,
                            const std::string& columns, TableCheck& check) {
  if (spec.config.reading.limit == 0) opened.inputs = SampledFiles(spec.inputs);
  MR_ASSIGN_OR_RETURN(const Json report, RunTableTool("optional", opened, columns));
  const wire::Diagnostics warnings = DiagnosticsFromJson(report.at("warnings"));
  check.warnings.insert(check.warnings.end(), warnings.begin(), warnings.end());
  const std::string names = report.at("names").get<std::string>();
  const bool is_all = opened.inputs.size() == spec.inputs.size() && report.value("is_all", true);
  if (is_all || !warnings.empty() || names.size() > kSampledNamesBytesMax) return {};
  for (const wire::InputFile& file : spec.inputs) check.sampled_names.try_emplace(file.tag, names);
  return {};
}

}  // namespace

bool IsParquetFile(Env& env, const std::string& path) {
  if (path.ends_with(".parquet")) return true;
  const auto file = env.OpenForRead(path);
  if (!file) return false;
  std::string head(kContentHeadBytes, '\0'), tail(kContentTailBytes, '\0');
  head.resize((*file)->ReadAt(0, head).value_or(0));
  if (!NeedsTail(head)) return false;
  const Result<FileStat> stat = (*file)->Stat();
  if (!stat || stat->size_bytes < tail.size()) return false;
  tail.resize((*file)->ReadAt(stat->size_bytes - tail.size(), tail).value_or(0));
  return JudgeContent(head, tail).name == "Parquet";
}

bool IsIntegerFormat(std::string_view format) {
  return format.size() == 1 && std::string_view("cCsSiIlL").find(format) != std::string_view::npos;
}

Result<wire::JobConfig> TableSettings(const Settings& settings) {
  wire::JobConfig config;
  MR_ASSIGN_OR_RETURN(config.stores, StoresOf(settings));
  MR_RETURN_IF_ERROR(settings.Choice("input-format", {"csv"}, 0));
  config.reading.all_csv = settings.Has("input-format");
  if (const Status valid = ReadCsvOptions(settings, config); !valid)
    return Fail(kUsage, valid.error().text);
  if (const auto conditions = where::ParseConditions(config.reading.where); !conditions)
    return Fail(kUsage, conditions.error().text);
  // A generous limit, not an allocation: these commands have no option to allow larger pages.
  config.limits.task_memory_bytes = uint64_t{8} << 30;
  return config;
}

Result<TableCheck> CheckTables(const wire::JobSpec& spec, const std::string& columns_json) {
  const bool decides = columns_json.empty() && spec.config.reading.column.empty();
  const std::vector<bool> is_sampled =
      decides ? ChooseSampledFiles(spec.inputs) : std::vector<bool>();
  wire::JobSpec opened{spec.config, {}};
  opened.config.plan.input_schema.clear();
  opened.config.reading.where.clear();  // the schema must not depend on --where
  TableCheck check;
  for (size_t i = 0; i < spec.inputs.size(); ++i) {
    const wire::InputFile& file = spec.inputs[i];
    if (decides ? is_sampled[i]
                : i < kCheckedFilesMax && !IsBeyondTrialCheck(spec.config.reading, i)) {
      opened.inputs.push_back(file);
    } else if (file.path.ends_with(".parquet")) {
      check.parquet_bytes += file.size_bytes;
    }
  }
  const Json sample{{"has_all_files", opened.inputs.size() == spec.inputs.size()},
                    {"has_all_outputs", decides && OutputsOf(opened) == OutputsOf(spec)}};
  MR_ASSIGN_OR_RETURN(Json report,
                      RunTableTool("check", opened, decides ? DumpJson(sample) : columns_json));
  check.input_schema = report.value("input_schema", "");
  check.has_guesses = report.value("has_guesses", false);
  check.reads_partitions = report.value("reads_partitions", false);
  for (wire::Diagnostic& warning : DiagnosticsFromJson(report["warnings"]))
    check.warnings.push_back(std::move(warning));
  check.parquet_bytes += report["parquet_bytes"].get<uint64_t>();
  if (report.value("lacks_optional", false) ||
      (report.value("has_optional", false) && opened.inputs.size() < spec.inputs.size())) {
    MR_RETURN_IF_ERROR(CheckOptionalColumns(spec, std::move(opened),
                                            decides ? check.input_schema : columns_json, check));
  }
  return check;
}

Result<ConditionReport> CheckConditions(wire::JobSpec spec) {
  const std::vector<bool> is_sampled = ChooseSampledFiles(spec.inputs);
  std::vector<wire::InputFile> all = std::exchange(spec.inputs, {});
  bool has_partition = false;
  for (size_t i = 0; i < all.size(); ++i) {
    const bool is_first_partitioned =
        !all[i].partition.empty() && !std::exchange(has_partition, true);
    if (is_sampled[i] || is_first_partitioned) spec.inputs.push_back(std::move(all[i]));
  }
  spec.config.reading.all_csv |= spec.config.reading.input_format == wire::InputFormat::kCsv;
  spec.config.reading.column.clear();
  spec.config.plan.condition_types.clear();
  MR_ASSIGN_OR_RETURN(const Json report, RunTableTool("where", spec, ""));
  return ConditionReport{DiagnosticsFromJson(report.at("warnings")),
                         report.at("overridden").get<std::vector<std::string>>(),
                         report.at("text_columns").get<std::vector<std::string>>(),
                         report.at("types").get<std::string>()};
}

uint64_t EstimateRows(const wire::JobSpec& spec) {
  if (wire::ReadsFilesAsRows(spec.config.reading)) return spec.inputs.size();
  if (!IsText(spec.config.reading.input_format)) return 0;
  const wire::JobSpec sample{ForCountingRows(spec.config), SampledFiles(spec.inputs)};
  double all_bytes = 0;
  for (const wire::InputFile& file : spec.inputs) all_bytes += static_cast<double>(file.size_bytes);
  // Errors are ignored: the estimate only affects task sizes, and the tasks report bad files.
  const Json report = RunTableTool("rows", sample, "").value_or(Json::object());
  const double bytes = report.value("bytes", 0.0);
  return bytes > 0 ? static_cast<uint64_t>(report.value("rows", 0.0) * (all_bytes / bytes)) : 0;
}

Result<uint64_t> FindRowCuts(wire::JobSpec& spec) {
  if (!wire::SplitsByRows(spec.config) || wire::ReadsFilesAsRows(spec.config.reading) ||
      spec.inputs.size() >= spec.config.splits.max_splits)
    return 0;
  MR_ASSIGN_OR_RETURN(const Json report,
                      RunTableTool("rows", {ForCountingRows(spec.config), spec.inputs}, ""));
  for (size_t i = 0; i < spec.inputs.size(); ++i)
    spec.inputs[i].cuts = report.at("cuts").at(i).get<std::vector<uint64_t>>();
  return report.value("step", uint64_t{0});
}

Result<TableCheck> CheckMembersMatch(const wire::JobSpec& spec) {
  constexpr size_t kCheckedPatternsMax = 8;
  const std::vector<std::string>& patterns = spec.config.reading.members;
  TableCheck check;
  if (!patterns.empty()) MR_RETURN_IF_ERROR(RunTableTool("members", spec, ""));
  if (patterns.size() < 2 || patterns.size() > kCheckedPatternsMax) return check;
  for (wire::JobSpec one = spec; const std::string& pattern : patterns) {
    one.config.reading.members = {pattern};
    const Result<Json> found = RunTableTool("members", one, "");
    if (found) continue;
    if (IsTaggedPattern(pattern)) return Fail(found.error());
    const auto is_suffix = [](const std::string& each) { return each.starts_with("*."); };
    check.warnings.push_back(
        std::ranges::all_of(patterns, is_suffix)
            ? wire::Diagnose<"suffix-absent">("--members " + Printable(pattern))
            : wire::Diagnose<"no-member-matches">(found.error().text));
  }
  return check;
}

Result<Json> FindFirstRows(const wire::JobSpec& spec) { return RunTableTool("first", spec, ""); }

Result<Json> DescribeTables(wire::JobSpec spec, bool may_sample) {
  const bool is_sample = may_sample && spec.inputs.size() > kCheckedFilesMax;
  if (is_sample) spec.inputs = SampledFiles(spec.inputs);
  MR_ASSIGN_OR_RETURN(Json report, RunTableTool("describe", spec, ""));
  for (Json& table : report["tables"]) {
    if (is_sample)
      table.update(Json{{"rows", nullptr}, {"row_groups", nullptr}, {"is_sample", true}});
  }
  return std::move(report["tables"]);
}

Status ReadTables(const wire::JobSpec& spec, const std::string& columns,
                  std::optional<uint64_t> rows_max,
                  const std::function<bool(std::string_view)>& sink) {
  std::vector<std::string> options;
  if (rows_max) options = {"--limit", StrCat(*rows_max)};
  MR_ASSIGN_OR_RETURN(const Json report, RunTableTool("cat", spec, columns, options, sink));
  wire::Diagnostics warnings =
      DiagnosticsFromJson(report.contains("warnings") ? report["warnings"] : Json());
  if (report.contains("has_legacy_values"))
    warnings.push_back(wire::Diagnose<"printed-legacy-times">());
  if (report.contains("has_escapes"))
    warnings.push_back(wire::Diagnose<"printed-escapes">(rows::kEscapeHint));
  for (const wire::Diagnostic& each : warnings)
    PrintError(StrCat("mrsubmit: ", ShownText(each), "\n"));
  return {};
}

Status ReadTextPieces(const wire::JobSpec& spec, const Json& table,
                      const std::function<bool(std::string_view)>& sink) {
  MR_RETURN_IF_ERROR(RunTableTool("text", spec, DumpJson(table), {}, sink));
  return {};
}

Result<std::optional<RowDifference>> CompareTables(const wire::JobSpec& spec) {
  MR_ASSIGN_OR_RETURN(Json report, RunTableTool("compare", spec, ""));
  if (!report.contains("row")) return std::nullopt;
  return RowDifference{report["row"].get<uint64_t>(), report["first"].get<std::string>(),
                       report["second"].get<std::string>()};
}

}  // namespace mr::submit
