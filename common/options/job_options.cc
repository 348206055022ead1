#include "common/options/job_options.h"

#include <algorithm>

#include "common/base/limits.h"
#include "common/base/logging.h"
#include "common/options/input_format.h"
#include "common/options/sizing.h"
#include "common/wire/gpus.h"

namespace mr {
namespace {

using enum OptionKind;
using enum ShapesOutput;
using wire::JobConfig;

constexpr uint32_t kAnyCount = std::numeric_limits<uint32_t>::max();
constexpr uint64_t kMinMemory = 1u << 20;
constexpr uint64_t kMaxHeaderRecords = 1'000'000;
constexpr uint64_t kMaxExpectedSlots = 10'000'000;
constexpr uint64_t kMinTieMs = 1000;  // a client that watches a job polls about once a second

constexpr Range Count(uint64_t min, uint64_t max) { return {Unit::kCount, min, max}; }
constexpr Range Bytes(uint64_t min) { return {Unit::kBytes, min}; }
constexpr Range Milliseconds(uint64_t min) {
  return {Unit::kMilliseconds, min, static_cast<uint64_t>(kMaxDurationMs)};
}

// Words, indexed by the enum's value.
constexpr std::string_view kCompressions[] = {"none",  "gzip", "zstd", "lz4",     "auto",
                                              "bzip2", "xz",   "bgzf", "deflate", "snappy"};
constexpr std::string_view kOutputFormats[] = {"", "tsv", "jsonl", "parquet", "csv"};
constexpr std::string_view kLayouts[] = {"classic", "dataset"};
constexpr std::string_view kWorkdirs[] = {"", "private", "shared"};
constexpr std::string_view kSandboxes[] = {"", "basic", "full"};
constexpr std::string_view kOnFailure[] = {"fail", "pause"};
constexpr std::string_view kAudit[] = {"off", "warn", "fail"};
constexpr std::string_view kSwitch[] = {"off", "auto", "on"};

constexpr JobOption kJobOptions[] = {
    // ---- input, code and output of the job
    {{"input", 'I', kList, "[TAG=]PATH", "add an input; the plugin sees its TAG"},
     {.shapes = kByContent, .first_stage_only = true}},
    {{"input-list", 0, kList, "FILE",
      "read inputs from a file, one per line: PATH, or TAG, a tab and PATH"},
     {.shapes = kByContent, .first_stage_only = true}},
    {{"input-list0", 0, kList, "FILE",
      "like --input-list, with NUL-terminated entries, as from find -print0"},
     {.shapes = kByContent, .first_stage_only = true}},
    {{"output", 'o', kValue, "DIR",
      "write the result to this directory, or with - to stdout (needs --local)"},
     {.shapes = kNo,
      .field = &JobConfig::output_dir,
      .json = "output",
      .maps = false,
      .like = false,
      .stages = false}},
    {{"reducers", 'r', kValue, "N",
      "number of reduce tasks, and so of output files; auto, or 0 for a map-only job", "auto",
      "auto", Count(0, kMaxReducers)},
     {.shapes = kYes, .field = &JobConfig::reducers, .json = "reducers", .first_stage_only = true}},
    {{"param", 'P', kPairs, "NAME=VALUE",
      "set a parameter of the plugin; 'mrsubmit describe PLUGIN' lists them"},
     {.shapes = kByContent,
      .field = &JobConfig::params,
      .json = "params",
      .first_stage_only = true}},
    {{"param-file", 0, kList, "FILE", "read parameters of the plugin from a TOML file"},
     {.shapes = kByContent, .first_stage_only = true}},
    {{"file", 'f', kPairs, "NAME=PATH", "let tasks read this side file by its NAME"},
     {.shapes = kByContent, .field = &JobConfig::side_files, .json = "side_files"}},
    {{"ship", 0, kList, "PATH[#NAME]",
      "send this file or directory with the job: tasks find it as $MR_FILES/NAME, and in a private "
      "or shared working directory"},
     {.shapes = kByContent}},
    {{"ship-archive", 0, kList, "PATH[#NAME]",
      "like --ship, for a tar or zip archive that is unpacked as a directory NAME"},
     {.shapes = kByContent}},
    {{"ship-unwatched", 0, kList, "PATH[#NAME]",
      "like --ship, for a file that cannot change the result: --reuse and make ignore its content"},
     {.shapes = kNo}},
    {{"name", 'n', kValue, "NAME",
      "name under which the job is listed (default: the plugin's job)"},
     {.shapes = kNo, .field = &JobConfig::name, .json = "name", .maps = false}},
    // Sets several fields: see ParseInputFormat().
    {{"input-format", 0, kValue, "FORMAT",
      "how to divide input files into records: lines, blocks, csv, stanzas, delimited:SEP, whole, "
      "fixed:N, file, rows or files. With csv, tables are CSV whatever their names; with files, "
      "each file is a row with the columns path and content (default: the plugin's)",
      "", "lines|blocks|csv|stanzas|whole|file|rows|files"},
     {.shapes = kYes, .json = "input_format", .first_stage_only = true}},
    {{"columns", 0, kValue, "NAME",
      "for a job that reads lines: take each value of this text column as a record, from Parquet, "
      "JSON lines or CSV"},
     {.shapes = kYes, .field = &JobConfig::column, .json = "columns", .first_stage_only = true}},
    {{"where", 0, kList, "CONDITION",
      "read only the rows of tables for which this holds, such as 'day>=2026-01-01' or lang=en,fr"},
     {.shapes = kYes, .field = &JobConfig::where, .json = "where", .first_stage_only = true}},
    {{"skip-header", 0, kValue, "N", "skip this many records at the beginning of each file", "0",
      "", Count(0, kMaxHeaderRecords)},
     {.shapes = kYes,
      .field = &JobConfig::skip_header,
      .json = "skip_header",
      .first_stage_only = true}},
    {{"csv-separator", 0, kValue, "CHAR",
      "the character between the fields of CSV input, or tab (default: detect , ; | or tab in each "
      "file)"},
     {.shapes = kYes,
      .field = &JobConfig::csv_separator,
      .json = "csv_separator",
      .first_stage_only = true}},
    {{"csv-null", 0, kValue, "WORDS",
      "the words that stand for null in CSV input, with commas between them, such as NA"},
     {.shapes = kYes, .field = &JobConfig::csv_null, .json = "csv_null", .first_stage_only = true}},
    {{"decimal-comma", 0, kFlag, "", "numbers in CSV input have a decimal comma, as in 1,5"},
     {.shapes = kYes,
      .field = &JobConfig::decimal_comma,
      .json = "decimal_comma",
      .first_stage_only = true}},
    {{"date-format", 0, kValue, "FORMAT",
      "how dates and times in CSV input are written, such as %d.%m.%Y (default: ISO 8601)"},
     {.shapes = kYes,
      .field = &JobConfig::date_format,
      .json = "date_format",
      .first_stage_only = true}},
    {{"growing-inputs", 0, kFlag, "",
      "accept files that are still being appended to, and read them up to their size at "
      "submission"},
     {.shapes = kYes,
      .field = &JobConfig::growing_inputs,
      .json = "growing_inputs",
      .first_stage_only = true}},
    {{"splits-per-file", 0, kValue, "N",
      "with --input-format file: map tasks per file, if the plugin can read parts", "1", "",
      Count(1, kMaxMapTasks)},
     {.shapes = kYes,
      .field = &JobConfig::splits_per_file,
      .json = "splits_per_file",
      .maps = false,
      .first_stage_only = true}},
    // Applies to each input.
    {{"input-compression", 0, kValue, "CODEC",
      "how to decompress the input: auto (detect by content), none, gzip, zstd, bzip2, xz, lz4, "
      "bgzf, deflate or snappy",
      "auto", "auto|none|gzip|zstd|bzip2|xz|lz4|bgzf|deflate|snappy"},
     {.shapes = kYes, .first_stage_only = true}},
    // Does not change what maps write for reduces.
    {{"output-format", 0, kValue, "FORMAT",
      "how to write output records: tsv, jsonl, or parquet or csv for rows (default: tsv, parquet "
      "if the plugin writes rows, raw if it writes bytes)",
      "", "tsv|jsonl|parquet|csv|raw"},
     {.shapes = kYes,
      .field = &JobConfig::output_format,
      .json = "output_format",
      .words = kOutputFormats,
      .maps = false}},
    {{"layout", 0, kValue, "WHICH",
      "how to arrange the output: classic, or dataset (each part has the suffix of its format, and "
      "work files lie beside the output)",
      "classic", "classic|dataset"},
     {.shapes = kYes,
      .field = &JobConfig::dataset_layout,
      .json = "layout",
      .words = kLayouts,
      .maps = false}},
    {{"partition-by", 0, kValue, "COLUMNS",
      "write rows to directories such as lang=en/day=2026-01-31, by these columns with commas "
      "between them; implies --layout dataset"},
     {.shapes = kYes, .field = &JobConfig::partition_by, .json = "partition_by", .maps = false}},
    {{"row-group-size", 0, kValue, "SIZE", "size of a row group of Parquet output, uncompressed",
      "64Mi", "", Bytes(1)},
     {.shapes = kYes,
      .field = &JobConfig::row_group_bytes,
      .json = "row_group_bytes",
      .maps = false}},
    // --resume compares the splits themselves, not the options that shaped them.
    {{"split-size", 0, kValue, "SIZE",
      "how much input each map task reads; auto gives each slot three tasks of 1Mi to 64Mi (in a "
      "store, 8Mi to 128Mi)",
      "auto", "auto", Bytes(1)},
     {.shapes = kYes, .field = &JobConfig::split_bytes, .json = "split_bytes", .maps = false}},
    // The job keeps it as a label: see PartBytesOf().
    {{"part-size", 0, kValue, "SIZE",
      "with -r auto: how much map output each reduce task should get at most", "1Gi", "",
      Bytes(kMinPartBytes)},
     {.shapes = kYes}},
    // It describes the cluster, whose size never makes an output stale.
    {{"expect-slots", 0, kValue, "N",
      "choose the numbers of tasks for a cluster of N slots (default: the slots that it has, or 64 "
      "if it has no worker yet)",
      "", "", Count(1, kMaxExpectedSlots)},
     {.shapes = kNo}},
    {{"split-lines", 0, kValue, "N",
      "give each map task N lines of a file or N rows of a table, or a multiple of N if tasks "
      "would be too many; 0 = split by size",
      "0", "", Count(0, kAnyCount)},
     {.shapes = kYes,
      .field = &JobConfig::split_lines,
      .json = "split_lines",
      .maps = false,
      .first_stage_only = true}},
    {{"task-per-split", 0, kFlag, "",
      "plan map tasks as Hadoop does: one for each split and each small file, the largest first"},
     {.shapes = kYes,
      .field = &JobConfig::task_per_split,
      .json = "task_per_split",
      .maps = false,
      .first_stage_only = true}},
    {{"per-file", 0, kFlag, "",
      "for a job without reduce tasks: one task and one part for each input file"},
     {.shapes = kYes,
      .field = &JobConfig::per_file,
      .json = "per_file",
      .maps = false,
      .first_stage_only = true}},
    {{"max-splits", 0, kValue, "N", "maximum number of map tasks; splits grow to fit", "100000", "",
      Count(1, kMaxMapTasks)},
     {.shapes = kYes, .field = &JobConfig::max_splits, .json = "max_splits", .maps = false}},
    {{"combiner", 0, kValue, "WHEN",
      "whether to combine map output before the shuffle: auto, on or off", "auto", "auto|on|off"},
     {.shapes = kYes,
      .field = &JobConfig::combine,
      .json = "combine",
      .words = kSwitch,
      .stages = false}},
    {{"task-memory", 0, kValue, "SIZE",
      "memory that the engine may use in each task, for sorting and buffers", "512Mi", "",
      Bytes(kMinMemory), "sort-memory"},
     {.shapes = kNo,
      .field = &JobConfig::task_memory_bytes,
      .json = "task_memory_bytes",
      .maps = false}},
    {{"memory", 0, kValue, "SIZE", "memory limit per task process (default: the worker's)", "", "",
      Bytes(kMinMemory)},
     {.shapes = kNo,
      .field = &JobConfig::memory_limit_bytes,
      .json = "memory_limit_bytes",
      .maps = false}},
    {{"shuffle-codec", 0, kValue, "CODEC",
      "how to compress map output for the shuffle: lz4, zstd, none, or auto (none on one host, "
      "else lz4)",
      "auto", "auto|lz4|zstd|none"},
     {.shapes = kNo,
      .field = &JobConfig::shuffle_codec,
      .json = "shuffle_codec",
      .words = kCompressions}},
    // For Parquet, it sets page_compression instead: see OutputCodecText().
    {{"compress-output", 0, kValue, "CODEC",
      "how to compress the output files: none, gzip, bgzf (gzip that can be split) or zstd; the "
      "pages of Parquet: none, gzip, zstd or snappy (default: none, and zstd for Parquet)",
      "", "none|gzip|bgzf|zstd|snappy"},
     {.shapes = kYes,
      .field = &JobConfig::output_compression,
      .json = "output_compression",
      .words = kCompressions,
      .maps = false}},

    // ---- failures
    {{"max-attempts", 0, kValue, "N", "fail the job when one task has failed this many times", "4",
      "", Count(1, kMaxAttempts)},
     {.shapes = kNo, .field = &JobConfig::max_attempts, .json = "max_attempts", .maps = false}},
    {{"max-worker-deaths", 0, kValue, "N",
      "fail a task that kills its workers, after at least this many deaths; 0 = never", "3", "",
      Count(0, kMaxWorkerDeaths)},
     {.shapes = kNo,
      .field = &JobConfig::max_worker_deaths,
      .json = "max_worker_deaths",
      .maps = false}},
    // An output with failed tasks is never up to date.
    {{"max-failed-tasks", 0, kValue, "P%",
      "let up to P% of each phase's tasks fail without failing the job", "0", "",
      Range{Unit::kPermille, 0, 1000}},
     {.shapes = kNo,
      .field = &JobConfig::max_failed_permille,
      .json = "max_failed_tasks",
      .maps = false}},
    // --resume never reuses a map that left out a record.
    {{"skip-bad-records", 0, kValue, "N|P%",
      "skip and list bad records (map) or groups (reduce): up to N in each task, or P% of the "
      "job's",
      "0", "", Count(0, kAnyCount)},
     {.shapes = kYes,
      .field = &JobConfig::skip_bad_records,
      .json = "skip_bad_records",
      .maps = false}},
    {{"skip-damaged-files", 0, kFlag, "",
      "leave out input files that cannot be read to their end, and list them"},
     {.shapes = kYes,
      .field = &JobConfig::skip_damaged_files,
      .json = "skip_damaged_files",
      .maps = false}},
    // Only tasks that run twice anyway are compared.
    {{"audit", 0, kValue, "WHAT",
      "what to do if a map task runs twice and writes different records: warn, fail (the job), or "
      "off",
      "warn", "warn|fail|off"},
     {.shapes = kNo, .field = &JobConfig::audit, .json = "audit", .words = kAudit, .maps = false}},

    // ---- how tasks run
    {{"backup", 0, kValue, "WHEN", "whether to start backup attempts for stragglers: auto or off",
      "auto", "auto|off"},
     {.shapes = kNo,
      .field = &JobConfig::backup,
      .json = "backup",
      .words = kSwitch,
      .maps = false}},
    {{"copy-maps", 0, kValue, "WHEN",
      "when to copy map outputs so that they outlive their worker: auto (before it leaves, and "
      "once the job keeps losing them), on (always) or off",
      "auto", "auto|on|off"},
     {.shapes = kNo,
      .field = &JobConfig::copy_maps,
      .json = "copy_maps",
      .words = kSwitch,
      .maps = false}},
    {{"copy-dir", 0, kValue, "DIR",
      "keep copies of map outputs below this directory or URL, not in the output directory"},
     {.shapes = kNo, .field = &JobConfig::copy_dir, .json = "copy_dir", .maps = false}},
    {{"backup-factor", 0, kValue, "X",
      "start a backup when a task is projected to take X times the phase median", "1.5", "",
      Range{Unit::kPercent, 100, 100 * kMaxBackupFactor}},
     {.shapes = kNo,
      .field = &JobConfig::backup_factor_percent,
      .json = "backup_factor",
      .maps = false}},
    {{"task-timeout", 0, kValue, "D", "kill a task after this long without progress", "10m", "",
      Milliseconds(1)},
     {.shapes = kNo,
      .field = &JobConfig::task_timeout_ms,
      .json = "task_timeout_s",
      .maps = false}},
    {{"max-running", 0, kValue, "N",
      "run at most this many of the job's tasks at once; 0 = no limit", "0", "",
      Count(0, kAnyCount)},
     {.shapes = kNo, .field = &JobConfig::max_running, .json = "max_running", .maps = false}},
    {{"priority", 0, kValue, "WHICH",
      "which of your jobs gets free slots first: low, normal or high. Operators can use urgent, "
      "which precedes the jobs of all users",
      "normal", "low|normal|high|urgent"},
     {.shapes = kNo,
      .field = &JobConfig::priority,
      .json = "priority",
      .words = wire::kPriorityNames,
      .maps = false}},
    {{"slots-per-task", 0, kValue, "N", "worker slots that one task occupies", "1", "",
      Count(1, kMaxSlots)},
     {.shapes = kNo, .field = &JobConfig::slots_per_task, .json = "slots_per_task", .maps = false}},
    {{"gpus", 0, kValue, "N", "GPUs that one task occupies: a number, or a share such as 0.25", "0",
      "", Range{Unit::kGpus, 0, wire::kMaxGpuMilli}},
     {.shapes = kNo, .field = &JobConfig::gpu_milli, .json = "gpus", .maps = false}},
    {{"workdir", 0, kValue, "WHICH",
      "working directory of tasks: private or shared (default: the worker's)", "",
      "private|shared"},
     {.shapes = kYes, .field = &JobConfig::workdir, .json = "workdir", .words = kWorkdirs}},
    {{"sandbox", 0, kValue, "LEVEL",
      "minimum sandbox for the tasks, whatever the worker's setting: basic, or full (they can "
      "change no files but the job's)",
      "", "basic|full"},
     {.shapes = kNo,
      .field = &JobConfig::sandbox,
      .json = "sandbox",
      .words = kSandboxes,
      .maps = false}},
    {{"isolation", 0, kValue, "HOW",
      "deprecated, and without effect: each task has its own process", "", "process"},
     {.shapes = kNo}},
    {{"labels", 0, kPairs, "NAME=VALUE", "attach a label to the job, for people and scripts"},
     {.shapes = kNo, .field = &JobConfig::labels, .json = "labels", .maps = false}},
    {{"env", 0, kPairs, "NAME[=VALUE]",
      "set an environment variable for the tasks; without VALUE, pass on its current value"},
     {.shapes = kYes, .field = &JobConfig::environment, .json = "environment"}},
    {{"job-dir", 0, kValue, "DIR", "give all tasks of the job this shared directory"},
     {.shapes = kYes, .field = &JobConfig::job_dir, .json = "job_dir"}},
    {{"seed", 0, kValue, "N", "seed for the plugin's random choices", "1", "",
      Count(0, Range().max)},
     {.shapes = kYes, .field = &JobConfig::seed, .json = "seed"}},

    // ---- chains, and the end of the job
    {{"then", 0, kList, "PLUGIN[:JOB]",
      "run this job on the result, as the next stage; later -P and -r apply to it"},
     {.shapes = kNo, .stages = false}},
    {{"then-param", 0, kList, "N:NAME=VALUE",
      "set a parameter of stage N (2 = the first --then); meant for job files"},
     {.shapes = kNo, .stages = false}},
    {{"then-reducers", 0, kList, "N:COUNT",
      "set the number of reduce tasks of stage N; meant for job files"},
     {.shapes = kNo, .stages = false}},
    {{"keep-stages", 0, kFlag, "", "keep the output of earlier stages in OUTPUT/_stage1, …"},
     {.shapes = kNo}},
    {{"on-failure", 0, kValue, "WHAT", "when a task runs out of attempts: fail or pause the job",
      "fail", "fail|pause"},
     {.shapes = kNo,
      .field = &JobConfig::on_failure,
      .json = "on_failure",
      .words = kOnFailure,
      .maps = false}},
    {{"overwrite", 0, kFlag, "", "replace an existing output when the job succeeds"},
     {.shapes = kNo,
      .field = &JobConfig::overwrite,
      .json = "overwrite",
      .maps = false,
      .like = false,
      .stages = false}},

    // ---- this command only
    {{"detach", 0, kFlag, "", "submit, print the job's id and exit"}, {.shapes = kNo}},
    {{"wait-timeout", 0, kValue, "D", "stop watching after this time (exit code 4)", "", "",
      Milliseconds(0)},
     {.shapes = kNo, .stages = false}},
    {{"on-interrupt", 0, kValue, "WHAT", "what Ctrl-C does: ask, kill or detach", "ask",
      "ask|kill|detach"},
     {.shapes = kNo}},
    {{"tie", 0, kOptionalValue, "D",
      "kill the job if this command has been gone this long (without D: 30s)", "30s", "",
      Milliseconds(kMinTieMs)},
     {.shapes = kNo, .field = &JobConfig::tie_ms, .json = "tie_s", .maps = false, .like = false}},
    {{"open", 0, kFlag, "", "open the job's page in $BROWSER"}, {.shapes = kNo}},
    {{"local", 0, kOptionalValue, "N",
      "run on this machine without a cluster, on N slots (without N: one per CPU)", "", "",
      Count(1, kMaxSlots)},
     {.shapes = kNo}},
    {{"echo", 0, kOptionalValue, "WHAT",
      "with --local: show what tasks print while they run: all, failed or none", "all",
      "all|failed|none"},
     {.shapes = kNo}},
    {{"dry-run", 0, kFlag, "", "show the plan without running the job"}, {.shapes = kNo}},
    {{"spec", 0, kValue, "FILE", "read the job's options from a TOML file"},
     {.shapes = kByContent, .stages = false}},
    {{"like", 0, kValue, "JOB", "copy the options of an earlier job"},
     {.shapes = kByContent, .stages = false}},
    {{"resume", 0, kFlag, "", "with --like: reuse that job's finished map tasks"},
     {.shapes = kNo, .first_stage_only = true}},
    {{"reuse", 0, kFlag, "",
      "run nothing if the output is up to date; replace it if code, options or inputs have changed "
      "since it was written with --reuse"},
     {.shapes = kNo, .stages = false}},
};

}  // namespace

std::span<const JobOption> JobOptions() { return kJobOptions; }

const JobOption& JobOptionNamed(std::string_view name) {
  const auto row = std::find_if(std::begin(kJobOptions), std::end(kJobOptions),
                                [&](const JobOption& each) { return each.option.name == name; });
  CHECK(row != std::end(kJobOptions)) << "unknown job option " << name;
  return *row;
}

}  // namespace mr
