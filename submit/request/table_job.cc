#include "submit/request/table_job.h"

#include <algorithm>
#include <map>
#include <mr/detail/column_names.hpp>
#include <mr/detail/csv_escapes.hpp>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/content.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/io/parquet_module.h"
#include "common/io/paths.h"
#include "common/json/json.h"
#include "common/options/input_format.h"
#include "common/output/archive_kind.h"
#include "common/output/labels.h"
#include "common/output/side_table.h"
#include "common/wire/diagnose.h"
#include "common/wire/python_jobs.h"
#include "common/wire/tables.h"
#include "submit/errors/error_codes.h"
#include "submit/request/input_selection.h"
#include "submit/request/inputs/table_files.h"
#include "submit/request/lake_side_tables.h"
#include "submit/request/table_requests.h"

namespace mr::submit {
namespace {

tl::unexpected<Error> WrongTableOption(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

// How a job declares its columns, in the job's language.
std::string_view ColumnsDeclaration(const wire::JobCode& code) {
  return wire::IsPythonJob(code) ? "`columns = [NAME, …]` in its class" : "mr::Rows";
}

// The rules of TypesMatch() in worker/table/convert.cc, for the types that plugins can declare.
bool DeclaredFormatsMatch(std::string_view written, std::string_view declared) {
  if (IsIntegerFormat(written) || written.starts_with("d:"))
    return IsIntegerFormat(declared) || declared == "g" || declared.starts_with("d:");
  if (written == "f" || written == "g")
    return IsIntegerFormat(declared) || declared == "g" || declared == written;
  if (written.starts_with("ts") && declared != "tsu:") return declared.starts_with("ts");
  return written == declared;
}

// Adapts a job's output columns, or the members of a struct column, for names::Find().
struct WrittenColumns {
  size_t IndexIf(const auto& matches) const {
    for (size_t i = 0; i < columns.size(); ++i) {
      if (matches(columns[i].value("name", ""))) return i;
    }
    return names::kNone;
  }
  size_t Exact(std::string_view name) const {
    return IndexIf([name](std::string_view each) { return each == name; });
  }
  size_t Similar(std::string_view name) const {
    return IndexIf([name](std::string_view each) { return names::AreSimilar(each, name); });
  }
  std::optional<WrittenColumns> Enter(size_t index) const {
    if (columns[index].value("format", "") != "+s") return std::nullopt;
    return WrittenColumns{columns[index].at("children")};
  }
  const Json* Found(size_t index) const {
    return index < columns.size() ? &columns[index] : nullptr;
  }

  const Json& columns;
};

// `by_name`: false for the parts of lists and maps. `path`: of the column that has these children,
// with a dot at its end.
std::string WhyChildrenDiffer(const Json& written, const Json& declared, bool by_name,
                              const std::string& path) {
  std::vector<std::string> present;
  present.reserve(written.size());
  for (const Json& column : written) present.push_back(path + column.value("name", ""));
  const WrittenColumns columns{written};
  for (size_t i = 0; i < declared.size(); ++i) {
    const Json& wanted = declared[i];
    if (wanted.value("takes_nested", false)) continue;  // checked when the files exist
    const std::string name = path + wanted.value("name", "");
    const Json* const source =
        by_name ? names::Find(columns, wanted.value("name", "")) : columns.Found(i);
    if (source == nullptr && wanted.value("nullable", false)) continue;
    if (source == nullptr)
      return StrCat("has no column '", name, "'; it has ", Join(present, ", "));
    const Json& found = *source;
    const std::string format = wanted.value("format", "");
    if (wanted.value("takes_integers", false) && IsIntegerFormat(found.value("format", "")))
      continue;
    if (!DeclaredFormatsMatch(found.value("format", ""), format)) {
      return StrCat("has column '", name, "' of type ", found.value("type", ""),
                    ", but the job reads it as ", wanted.value("type", ""));
    }
    std::string why = WhyChildrenDiffer(found.value("children", Json::array()),
                                        wanted.value("children", Json::array()), format == "+s",
                                        by_name ? name + "." : path);
    if (!why.empty()) return why;
  }
  return "";
}

bool IsAboutTable(const Error& error) {
  return error.code == ErrorCode::kInvalidArgument || error.code == ErrorCode::kDataLoss ||
         error.code == ErrorCode::kUnsupported;
}

// Whether tasks would find the job's own output when they list `directory`.
bool HoldsOwnOutput(const std::string& directory, const std::string& output_dir) {
  if (output_dir.empty()) return false;
  const std::string real = RealPath(directory), output = RealPath(output_dir);
  if (!IsWithin(output, real)) return false;
  const std::string below = output.substr(real.size() - (real.ends_with('/') ? 1 : 0));
  return below.find("/_") == std::string::npos && below.find("/.") == std::string::npos;
}

// `request` is used only if `columns` is empty. Errors do not name the table.
Result<TableCheck> CheckSideTable(Env& env, const std::string& path, const std::string& columns,
                                  const TableRequest& request, wire::JobConfig& config) {
  if (HoldsOwnOutput(path, config.writing.output_dir)) {
    return Fail(ErrorCode::kAlreadyExists,
                StrCat(path, " contains the job's own output. Choose another -o"));
  }
  wire::JobSpec table;
  table.config.reading.input_format = wire::InputFormat::kRows;
  table.config.stores = config.stores;
  table.config.user = config.user;
  table.config.code.params = request;
  table.config.limits.task_memory_bytes = config.limits.task_memory_bytes;
  MR_ASSIGN_OR_RETURN(table.inputs, ListPinnedSideTable(env, config.plan, path));
  if (table.inputs.empty()) return TableCheck{{wire::Diagnose<"empty-side-table">(path)}};
  for (wire::InputFile& file : table.inputs) {
    MR_RETURN_IF_ERROR(MarkIfArchive(env, table.config.reading, file));
    if (IsArchive(file)) config.plan.needs_minor = 4;
  }
  table.config.plan.needs_parquet =
      std::ranges::any_of(table.inputs, [](const wire::InputFile& file) {
        return !file.table.empty() || HasParquetSuffix(file.path);
      });
  MR_RETURN_IF_ERROR(CheckHasParquet(table.config));
  if (columns.empty()) DecidePartitionTypes(env, table.inputs, {}, table.config.plan);
  MR_ASSIGN_OR_RETURN(TableCheck check, CheckTables(table, columns));
  config.plan.needs_parquet |= table.config.plan.needs_parquet || check.parquet_bytes > 0;
  if (check.reads_partitions) NeedPartitionColumns(config.plan);
  return check;
}

// Decides the columns of a side table that the plugin does not declare.
Result<TableCheck> CheckRequestedSideTable(Env& env, const std::string& name,
                                           const TableRequest& request, wire::JobConfig& config) {
  if (!config.code.side_files.contains(name))
    return Fail(ErrorCode::kNotFound, StrCat("it was not given; add -f ", name, "=PATH"));
  const std::string& path = config.code.side_files.at(name);
  MR_ASSIGN_OR_RETURN(const wire::Diagnostics warnings, CheckSideDirectory(env, path));
  MR_ASSIGN_OR_RETURN(TableCheck check, CheckSideTable(env, path, "", request, config));
  check.warnings.insert(check.warnings.end(), warnings.begin(), warnings.end());
  AddSideSchema(name, check.input_schema, config.plan);
  return check;
}

Error SideTableRefusal(const std::string& name, Error error) {
  if (error.help_page == 0) error.help_page = IsAboutTable(error) ? kCodeTable : kCodeSideFile;
  error.text += rows::SideEscapeHint(error.text);
  return InContext(StrCat("side table ", name), std::move(error));
}

}  // namespace

bool ReadsText(const PluginJob& job) {
  wire::JobConfig config;
  return !ReadsRows(job) && ParseInputFormat(job.input_format, config.reading) &&
         IsText(config.reading.input_format);
}

Status SetTableInput(const PluginJob& job, wire::JobConfig& config) {
  config.plan.input_schema.clear();  // --like: it was decided for other inputs
  config.plan.sampled_names.clear();
  const bool has_column = !config.reading.column.empty();
  if (ReadsRows(job) && has_column) {
    return WrongTableOption(StrCat("--columns: job ", job.name, " declares its own columns (",
                                   ColumnsDeclaration(config.code), "): leave the option out"));
  }
  if (config.reading.input_format == wire::InputFormat::kCsv && (ReadsRows(job) || has_column)) {
    config.reading.all_csv = true;
    MR_RETURN_IF_ERROR(ParseInputFormat(job.input_format, config.reading));
  }
  if (ReadsRows(job) && GroupsLines(config.reading.input_format)) {
    return WrongTableOption(StrCat("--input-format: job ", job.name,
                                   " reads rows. Records of several lines need a map() without "
                                   "columns, which can filter them or write rows"));
  }
  if (ReadsRows(job) != (config.reading.input_format == wire::InputFormat::kRows)) {
    return WrongTableOption(StrCat(
        "--input-format ", InputFormatText(config.reading), ": job ", job.name,
        ReadsRows(job) ? " reads rows: leave the option out, or use csv for CSV files of any name"
                       : " declares no columns. Choose a text column with --columns NAME instead"));
  }
  if (has_column && (!IsLineFormat(config.reading.input_format) || job.input_format == "csv")) {
    return WrongTableOption(StrCat(
        "--columns is for jobs that read lines or blocks, but the input format of job ", job.name,
        " is ", job.input_format == "csv" ? "csv" : InputFormatText(config.reading)));
  }
  if (wire::ReadsTables(config.reading) && config.splits.split_lines > 0) {
    if (config.reading.skip_header > 0)
      return WrongTableOption(
          "--split-lines cannot be combined with --skip-header; use --split-size");
    config.plan.needs_minor = std::max(config.plan.needs_minor, 2u);
  }
  if (!config.reading.where.empty() && !wire::ReadsTables(config.reading)) {
    return WrongTableOption(
        StrCat("--where selects rows of tables, but job ", job.name, " reads no columns. ",
               IsLineFormat(config.reading.input_format) && job.input_format != "csv"
                   ? "Choose a text column with --columns NAME, or declare columns in the job"
                   : "Declare columns in the job"));
  }
  return {};
}

Status SetRowOutput(const RunOptions& options, const PluginJob& job, wire::JobConfig& config) {
  using enum wire::Compression;
  const std::string& format = options.output_format;
  if (job.keeps_rows && !format.empty()) {
    return WrongTableOption(
        StrCat("--output-format ", format, ": job ", job.name,
               " is a filter, which writes each row in the format of its input; leave the option "
               "out. mrsubmit cat prints Parquet as JSON lines"));
  }
  if (format == "csv") {
    config.writing.output_format = wire::OutputFormat::kCsv;
    return {};
  }
  if (!format.empty() && format != "parquet" && format != "jsonl") {
    return WrongTableOption(StrCat("--output-format ", format, ": job ", job.name,
                                   " writes rows; use parquet, jsonl or csv"));
  }
  // Standard output gets JSON lines in any case.
  if (!job.keeps_rows && (format == "jsonl" || (format.empty() && options.output == "-"))) {
    config.writing.output_format = wire::OutputFormat::kJsonLines;
    return {};
  }
  const wire::Compression codec = config.writing.output_compression;
  if (options.compression_given) config.writing.page_compression = codec == kBgzf ? kGzip : codec;
  if (job.keeps_rows) {
    if (codec == kSnappy) config.writing.output_compression = kNone;  // only for Parquet
    return {};
  }
  if (codec == kBgzf) {
    return WrongTableOption(
        "--compress-output bgzf is for text. Parquet can be split with any codec: use zstd, "
        "snappy, gzip or none");
  }
  config.writing.output_format = wire::OutputFormat::kParquet;
  config.writing.output_compression = kNone;
  config.plan.needs_parquet = true;
  return {};
}

bool KeepJsonLines(const RunOptions& options, const PluginJob& job, wire::JobSpec& spec) {
  const auto declared =
      std::ranges::find(job.params, std::string(wire::kJsonParam), &ParamInfo::name);
  if (declared == job.params.end() || declared->default_value != "keep") return false;
  wire::JobConfig& config = spec.config;
  const auto is_json = [&](const wire::InputFile& file) {
    std::vector<std::string> names = MemberPatterns(config.reading, file.tag);
    if (names.empty() || ArchiveByName(file.path) == wire::Archive::kNone) names = {file.path};
    return file.table.empty() && std::ranges::all_of(names, [](const std::string& name) {
             return wire::FormatByName(name) == wire::FileFormat::kJsonLines;
           });
  };
  const bool keeps = (options.output_format.empty() || options.output_format == "jsonl") &&
                     config.writing.partition_by.empty() && !config.reading.all_csv &&
                     !spec.inputs.empty() && std::ranges::all_of(spec.inputs, is_json);
  config.code.params[wire::kJsonParam] = keeps ? "text" : "keep";
  if (!keeps) return false;
  config.writing.output_format = wire::OutputFormat::kJsonLines;
  config.plan.infers_output_schema = true;
  return true;
}

Status CheckPerFile(const PluginJob& job, const wire::JobSpec& spec) {
  const wire::JobConfig& config = spec.config;
  if (!config.splits.per_file) return {};
  const auto refuse = [&](const std::string& conflict) {
    return WrongTableOption(
        StrCat(job.keeps_rows ? StrCat("job ", job.name, " is a filter, and so") : "--per-file",
               " has one task and one part for each input file, but ", conflict));
  };
  if (config.shuffle.reducers > 0)
    return refuse("the job has reduce tasks: give -r 0, or leave it out");
  if (config.splits.split_lines > 0)
    return refuse("--split-lines divides files: leave that option out");
  if (config.splits.task_per_split)
    return refuse("--task-per-split divides files: leave that option out");
  if (config.splits.splits_per_file > 1)
    return refuse("--splits-per-file divides files: leave that option out");
  if (spec.inputs.size() <= config.splits.max_splits) return {};
  return refuse(StrCat("there are ", FormatCount(spec.inputs.size()),
                       " files, and --max-splits is ", FormatCount(config.splits.max_splits),
                       ": give fewer files to each job"));
}

Status CheckHasParquet(const wire::JobConfig& config) {
  if (!config.plan.needs_parquet) return {};
  const Result<std::string> module = FindParquetModule();
  if (module) return {};
  const bool writes_parquet = config.writing.output_format == wire::OutputFormat::kParquet;
  return Refuse(kCodeNoParquet, module.error().code,
                StrCat(module.error().text,
                       writes_parquet ? ". --output-format jsonl writes rows without it" : ""));
}

Result<TableCheck> CheckInputColumns(const PluginJob& job, wire::JobSpec& spec) {
  const auto chosen = [&](std::string_view tag) {
    return ChosenColumnsOf(job, tag, spec.config.code.params);
  };
  if (job.input_tags.empty()) {
    MR_ASSIGN_OR_RETURN(TableCheck check, InfersColumns(job) ? DecideInputColumns(job, spec)
                                                             : CheckTables(spec, chosen("")));
    spec.config.plan.input_schema = check.input_schema;
    if (!check.has_guesses || !spec.config.labels.contains(kBatchLabel)) return check;
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("job ", job.name,
                       " infers the types of its columns from CSV or JSON lines, so the batches of "
                       "an incremental stage could read one column with different types. Declare "
                       "the types, or leave out `incremental`"));
  }
  std::set<std::string> tags;
  std::map<std::string, std::vector<wire::InputFile>> by_tag;  // "": tags without own columns
  for (const wire::InputFile& file : spec.inputs) {
    tags.insert(file.tag);
    const bool is_declared = std::ranges::count(job.input_tags, file.tag, &InputTagInfo::name) > 0;
    by_tag[is_declared ? file.tag : ""].push_back(file);
  }
  MR_RETURN_IF_ERROR(CheckInputTags(job, tags));
  TableCheck all;
  for (auto& [tag, files] : by_tag) {
    const std::string which = tag.empty() ? "" : StrCat("input ", tag, ": ");
    const Result<TableCheck> check = CheckTables({spec.config, std::move(files)}, chosen(tag));
    if (!check) return Fail(WithPrefix(which, check.error()));
    all.Add(*check, which);
  }
  return all;
}

Result<wire::Diagnostics> CheckSideTables(Env& env, const PluginJob& job, wire::JobSpec& spec) {
  wire::JobConfig& config = spec.config;
  TableCheck all;
  MR_ASSIGN_OR_RETURN(const auto requests, TableRequestsIn(config.code, wire::kLookupsParam));
  for (const auto& [name, request] : requests) {
    const auto checked = CheckRequestedSideTable(env, name, request, config);
    if (!checked) return Fail(SideTableRefusal(name, checked.error()));
    all.Add(*checked, StrCat("side table ", name, ": "));
  }
  for (const auto& [name, path] : config.code.side_files) {
    if (requests.contains(name)) continue;
    if (const std::string columns = SideColumnsOf(job, name); !columns.empty()) {
      const auto checked = CheckSideTable(env, path, columns, {}, config);
      if (!checked) return Fail(SideTableRefusal(name, checked.error()));
      all.Add(*checked, StrCat("side table ", name, ": "));
      continue;
    }
    // In a chain, the file may be a side table of another stage.
    if (config.stages > 0 && std::ranges::count(job.side_files, name, &SideFileInfo::name) == 0)
      continue;
    if (const Result<FileStat> stat = env.Stat(path); !stat || !stat->is_regular) {
      return Refuse(kCodeSideFile, ErrorCode::kNotFound,
                    StrCat("side file ", path, " (-f ", name,
                           "=…) does not exist or is not a file. Only a side table, such as an "
                           "mr::Lookup, may be a directory or a pattern."));
    }
  }
  return std::move(all.warnings);
}

Result<TableCheck> CheckTableJob(const RunOptions& options, const PluginJob& job,
                                 wire::JobSpec& spec) {
  const wire::JobConfig& config = spec.config;
  MR_RETURN_IF_ERROR(CheckHasParquet(config));
  MR_ASSIGN_OR_RETURN(const TableCheck members, CheckMembersMatch(spec));
  if (!wire::ReadsTables(config.reading)) return members;
  if (job.keeps_rows && config.plan.needs_parquet && options.next_stage_reads_text) {
    return Refuse(kCodeInputContent, ErrorCode::kInvalidArgument,
                  StrCat("job ", job.name,
                         " keeps rows of Parquet files as Parquet, but a later stage reads text. "
                         "Run that stage as a job of its own, with --columns NAME"));
  }
  Result<TableCheck> check = CheckInputColumns(job, spec);
  if (check) {
    check->Add(members, "");
    spec.config.plan.sampled_names = check->sampled_names;
  }
  if (check || !IsAboutTable(check.error())) return check;
  Error& error = check.error();
  error.help_page = kCodeTable;
  if (config.reading.column.find(',') != std::string::npos) {
    error.text += StrCat(". --columns takes one name; to read several columns, declare them with ",
                         ColumnsDeclaration(config.code));
  }
  return check;
}

Error WithTextColumns(const wire::JobSpec& spec, const RefusedInput& refused, Error refusal) {
  if (refused.looks_like != "Parquet" || wire::ReadsTables(spec.config.reading)) return refusal;
  DCHECK_LT(refused.index, spec.inputs.size());
  wire::JobSpec one{spec.config, {spec.inputs[refused.index]}};
  one.config.reading.input_format = wire::InputFormat::kRows;
  one.config.reading.where.clear();
  one.inputs.front().compression = wire::Compression::kNone;
  const Result<Json> tables = DescribeTables(one);
  if (!tables || tables->empty()) return refusal;
  std::vector<std::string> names;
  for (const Json& column : tables->front().value("columns", Json::array())) {
    if (column.value("type", "") == "text") names.push_back(column.value("name", ""));
  }
  constexpr size_t kListBytesMax = 600;
  return Refuse(
             kCodeInputContent, refusal.code,
             StrCat("input ", one.inputs.front().path,
                    " looks like Parquet, which cannot be read as lines. Choose a text column "
                    "with --columns NAME (it has ",
                    names.empty() ? "none" : Printable(Join(names, ", "), kListBytesMax),
                    "), or declare the job's columns with ", ColumnsDeclaration(spec.config.code),
                    "; --input-compression none reads the bytes as they are"))
      .value();
}

std::string WhyColumnsDiffer(const std::string& written, const std::string& declared) {
  const Json found = ParseJson(written), wanted = ParseJson(declared);
  return found.is_array() && wanted.is_array() ? WhyChildrenDiffer(found, wanted, true, "") : "";
}

}  // namespace mr::submit
