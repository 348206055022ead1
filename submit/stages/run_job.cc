#include "submit/stages/run_job.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/clock.h"
#include "common/base/local_conventions.h"
#include "common/base/location.h"
#include "common/base/logging.h"
#include "common/base/parallel.h"
#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "common/io/gpus.h"
#include "common/io/parquet_module.h"
#include "common/io/paths.h"
#include "common/io/private_files.h"
#include "common/io/shared_fs.h"
#include "common/options/job_command.h"
#include "common/output/labels.h"
#include "common/output/place_mark.h"
#include "common/output/signing_key.h"
#include "common/store/hdfs_blocks.h"
#include "common/store/store_secrets.h"
#include "common/wire/chain_output.h"
#include "common/wire/diagnose.h"
#include "common/wire/file_cuts.h"
#include "common/wire/gpus.h"
#include "common/wire/output_name.h"
#include "common/wire/python_jobs.h"
#include "common/wire/tables.h"
#include "submit/errors/error_codes.h"
#include "submit/local/child_process.h"
#include "submit/local/run_directory.h"
#include "submit/pipeline/recipe.h"
#include "submit/pipeline/references.h"
#include "submit/request/csv_options.h"
#include "submit/request/csv_splits.h"
#include "submit/request/hot_keys.h"
#include "submit/request/inputs/input_marks.h"
#include "submit/request/inputs/input_pages.h"
#include "submit/request/inputs/input_receipts.h"
#include "submit/request/inputs/repeated_files.h"
#include "submit/request/job_variables.h"
#include "submit/request/join_plan.h"
#include "submit/request/lake_side_tables.h"
#include "submit/request/output_factor.h"
#include "submit/request/reduce_plan.h"
#include "submit/request/sampling.h"
#include "submit/request/slow_records.h"
#include "submit/request/table_job.h"
#include "submit/request/trial.h"
#include "submit/stages/cluster_size.h"
#include "submit/stages/gpu_checks.h"
#include "submit/stages/kept_plan.h"
#include "submit/views/plan_view.h"
#include "submit/views/planning_progress.h"

namespace mr::submit {
namespace {

constexpr Duration kSubmitPatience = std::chrono::seconds(2);

// Looks at the output that the job replaces, then at the previous stage, then at the job of --like.
std::optional<OutputFactor> FindOutputFactor(const RunSite& site, const RunOptions& options,
                                             const wire::JobConfig& config,
                                             const std::string& stage_input) {
  if (options.reducers || config.shuffle.reducers == 0) return std::nullopt;
  std::optional<OutputFactor> found;
  if (config.writing.overwrite)
    found = FactorOfReceipt(site.in.env, config, config.writing.output_dir);
  if (!found && !stage_input.empty()) found = FactorOfReceipt(site.in.env, config, stage_input);
  if (found || !site.like) return found;
  const EarlierJob& like = *site.like;
  const Result<wire::JobView> view = like.cluster->Watch(like.id, 0, 0, site.interrupt_fd());
  return view ? FactorOfRun(config, like.id, like.spec.config, view->counters) : std::nullopt;
}

void TellAssumedSlots(const Console& console, const RunOptions& options, ClusterSize cluster,
                      const Sizing& sizing) {
  const bool chose = !options.split_given || (!options.reducers && sizing.reducers > 0);
  if (cluster.slots > 0 || options.expected_slots || !chose) return;
  console.Note(StrCat("no worker is available yet, so the job is planned for ", kAssumedSlots,
                      " slots; --expect-slots N gives the number"));
}

// For a small input, the missing optimisation does not matter.
void WarnIfSlow(const Console& console, const LoadedPlugin& plugin, const wire::JobSpec& spec) {
  constexpr uint64_t kSmallBytes = 100u << 20;
  uint64_t bytes = 0;
  for (const wire::InputFile& input : spec.inputs) bytes += input.size_bytes;
  if (bytes > kSmallBytes) console.Warn(TellUnoptimized(plugin.info, plugin.copy.source()));
}

// So that workers get maps whose input is on their own disks.
void FindInputHosts(wire::JobSpec& spec) {
  StoreAccess access{spec.config.stores, spec.config.user, {}};
  access.patience_ms = 2000;  // the job also runs without this hint
  FindBlocks(spec.inputs, access);
}

void TellReuse(const Console& console, const wire::JobConfig& config,
               const wire::SubmitJobResponse& submitted, bool is_asked) {
  if (config.resume_from.value == 0) return;
  if (submitted.reusable_maps == 0 && (!is_asked || config.plan.keep.continues)) return;
  const std::string job = ToString(config.resume_from);
  console.Note(submitted.reusable_maps > 0
                   ? StrCat(FormatCount(submitted.reusable_maps), " of ",
                            FormatCount(submitted.map_count), " map tasks were finished by ", job,
                            " and are reused, if their workers still have them")
                   : StrCat("nothing from ", job, " can be reused: ", submitted.resume_note,
                            ". Every task runs"));
  if (submitted.reusable_maps > 0 && !submitted.resume_note.empty())
    console.Note(StrCat("others run again: ", submitted.resume_note));
}

// Lets workers find out whether they see the same output directory as this machine.
// Errors: kUnsupported if its file system cannot hold an output.
Status MarkPlace(const RunSite& site, const RunOptions& options, wire::JobSpec& spec) {
  wire::JobConfig& config = spec.config;
  config.plan.output_mark.clear();  // --like: it was another job's
  if (site.local || options.dry_run) return {};
  if (const Status usable = ProbePlace(site.in.env, config.writing.output_dir); !usable)
    return Refuse(kCodeOutputExists, usable.error().code, usable.error().text);
  config.plan.output_mark =
      LeavePlaceMark(site.in.env, config.writing.output_dir,
                     options.detach ? MarkOwner::kJob : MarkOwner::kSubmitter);
  ShareWebCopies(site.in.env, spec);
  return {};
}

// Adds what the user can do about a damaged input, or about a column that only directories have.
Error WithAdviceOnInputs(Error error, const PluginJob& job, const wire::JobSpec& spec) {
  std::string advice;
  if (error.code == ErrorCode::kDataLoss) advice = "; --skip-damaged-files leaves out such files";
  if (error.code == ErrorCode::kInvalidArgument && !spec.inputs.empty()) {
    const wire::InputFile& first = spec.inputs.front();
    const std::string declared = ChosenColumnsOf(job, first.tag, spec.config.code.params);
    for (const std::string_view column : PartitionColumnsOf(first.path)) {
      if (column != spec.config.reading.column &&
          declared.find(StrCat("\"", column, "\"")) == column.npos)
        continue;
      if (first.partition.find(StrCat(column, "=")) != std::string::npos) continue;
      advice = StrCat(". The table is partitioned by ", Printable(column),
                      ", but only directories below an input give columns: give the table's own "
                      "directory");
    }
  }
  error.text += advice;
  return error;
}

// Runs a step that looks at many files. The step gets the callback for its progress.
auto WithProgress(const Console& console, std::string what, size_t files, const auto& step) {
  constexpr size_t kFewFiles = 16;  // a tiny job would notice the thread
  if (files <= kFewFiles) return step(InputProgress());
  PlanningProgress progress(console, std::move(what));
  return step([&](uint64_t done, uint64_t total) { progress.SetFiles(done, total); });
}

// Compares the job's columns with its inputs and side tables, unless `inputs` says that they fit.
Result<TableCheck> CheckColumnsOf(const RunSite& site, const RunOptions& options,
                                  const PluginJob& job, const JobInputs& inputs,
                                  wire::JobSpec& spec) {
  std::optional<PlanningProgress> progress;
  if (wire::ReadsTables(spec.config.reading) || !spec.config.code.side_files.empty())
    progress.emplace(site.in.console, "checking columns");
  wire::JobConfig& config = spec.config;
  MR_RETURN_IF_ERROR(PinLakeSideTables(site.in.env, job, config));
  if (const std::string skipped = TellSkippedInputs(inputs.skipped); !skipped.empty())
    config.labels[kSkippedInputsLabel] = skipped;
  if (NeedsPartitionTypes(job, config.writing)) {
    // That job may have seen more partitions than its files show.
    if (site.like && std::ranges::equal(site.like->spec.inputs, spec.inputs, {},
                                        &wire::InputFile::path, &wire::InputFile::path))
      config.plan.partition_types = site.like->spec.config.plan.partition_types;
    DecidePartitionTypes(site.in.env, spec.inputs, inputs.skipped, config.plan);
  }
  const bool has_partitions = std::ranges::any_of(
      spec.inputs, [](const wire::InputFile& file) { return !file.partition.empty(); });
  TableCheck check;
  check.reads_partitions = has_partitions && wire::ReadsTables(config.reading);
  // The check of a filter also finds out whether later stages can read its output.
  if (inputs.need_column_check || InfersColumns(job) ||
      (job.keeps_rows && options.next_stage_reads_text)) {
    Result<TableCheck> checked = CheckTableJob(options, job, spec);
    if (!checked) return Fail(WithAdviceOnInputs(checked.error(), job, spec));
    check = std::move(*checked);
  }
  if (check.reads_partitions || !config.plan.partition_types.empty())
    NeedPartitionColumns(config.plan);
  if (inputs.is_repetition) return check;
  WarnOfPrunedTypes(site.in.env, inputs.skipped, config.plan, check.warnings);
  const auto has_directories = [](const auto& file) { return !wire::KeptPartition(file).empty(); };
  if (job.keeps_rows && !config.writing.dataset_layout &&
      std::ranges::any_of(spec.inputs, has_directories)) {
    check.warnings.emplace_back(wire::Diagnose<"partition-columns-lost">());
  }
  MR_ASSIGN_OR_RETURN(const wire::Diagnostics warnings, CheckSideTables(site.in.env, job, spec));
  check.warnings.insert(check.warnings.end(), warnings.begin(), warnings.end());
  return check;
}

}  // namespace

// Both the history and the private cluster wait for the disk as they remove files.
RunSite::~RunSite() {
  cluster.reset();
  if (!keeper || !local) return;
  [[maybe_unused]] const Status done = RunInParallel(2, 2, [this](size_t item, size_t) {
    if (item == 0)
      local.reset();
    else
      keeper.reset();
    return Status();
  });
}

tl::unexpected<int> StopBefore(Invocation& invocation, const Error& error,
                               std::string_view looks_like) {
  if (error.code == kUsage) return tl::unexpected(StopWith(invocation, error));
  // Whatever else is wrong at this point, nothing has started.
  int exit_code = ExitCodeOf(error);
  if (exit_code != kExitUnreachable && exit_code != kExitInterrupted) exit_code = kExitRefused;
  invocation.console.Error(error, exit_code, {.looks_like = std::string(looks_like)});
  return tl::unexpected(exit_code);
}

Step<void> RefuseIfDenied(const Invocation& invocation, std::string_view context,
                          const wire::Diagnostics& found) {
  const std::string why = wire::DescribeDenial(invocation.console.warnings().policy(), found);
  if (why.empty()) return {};
  invocation.console.Error(StrCat(context, why), kExitFailed);
  return tl::unexpected(kExitFailed);
}

// ---- the inputs

Result<SelectedInputs> ListInputs(const Invocation& invocation,
                                  const std::vector<InputPattern>& patterns, RowReading reading,
                                  const RunOptions& options, const std::string& output_dir) {
  const wire::JobConfig& config = options.config;
  const auto tell = [&](wire::Diagnostics& warnings) {
    invocation.console.Warn(std::exchange(warnings, {}));
  };
  const auto list = [&](DirectoryFilter* filter,
                        wire::Diagnostics& warnings) -> Result<std::vector<wire::InputFile>> {
    const auto expand = [&](const InputProgress& progress) {
      return ExpandInputs(invocation.env, patterns, output_dir, &warnings, progress, filter,
                          config.reading.skip_damaged_files);
    };
    MR_ASSIGN_OR_RETURN(std::vector<wire::InputFile> files,
                        WithProgress(invocation.console, "listing the inputs", SIZE_MAX, expand));
    tell(warnings);
    MR_ASSIGN_OR_RETURN(const auto without_rows,
                        FindFilesWithoutRows(invocation.env, patterns, reading, files, warnings));
    tell(warnings);
    std::erase_if(files, [&](const auto& file) { return without_rows.contains(file.path); });
    return files;
  };
  // BuildSpec() refuses --where for a job that reads no rows.
  MR_ASSIGN_OR_RETURN(
      SelectedInputs selected,
      SelectInputs(invocation.env, reading == RowReading::kNone ? wire::JobConfig() : config,
                   list));
  const auto file_of = [&](size_t i) -> const wire::InputFile& { return selected.files[i]; };
  EraseMarked(FindSurplusFiles(invocation.env, patterns, selected.files.size(), file_of,
                               KeepsOverlaps(options), selected.warnings),
              selected.files);
  tell(selected.warnings);
  return selected;
}

Status CheckSideDirectories(const Invocation& invocation, const PluginJob& job,
                            const wire::JobCode& code) {
  for (const auto& [name, path] : code.side_files) {
    if (SideColumnsOf(job, name).empty()) continue;
    Result<wire::Diagnostics> warnings = CheckSideDirectory(invocation.env, path);
    const std::string table = StrCat("side table ", name, ": ");
    if (!warnings) return Fail(WithPrefix(table, warnings.error()));
    for (wire::Diagnostic& warning : *warnings) warning.text.insert(0, table);
    invocation.console.Warn(*warnings);
  }
  return {};
}

Result<JobInputs> CollectInputs(const RunSite& site, const RunOptions& options,
                                const PluginJob& job) {
  std::vector<InputPattern> with_stdin;
  if (options.stdin_is_input) {
    MR_ASSIGN_OR_RETURN(std::string path,
                        SpoolStdin(site.in.env, JoinPath(site.local->directory(), "input")));
    with_stdin = options.inputs;
    with_stdin.push_back({std::move(path), ""});
  }
  const std::vector<InputPattern>& patterns = options.stdin_is_input ? with_stdin : options.inputs;
  // Inputs must not lie in the output directory. For the first stage, that is the directory of the
  // whole chain. Later stages read from there, so there is nothing to check.
  std::string output = wire::WholeOutput(options.config, options.config.writing.output_dir);
  if (options.config.stage > 1 || site.prints_output) output.clear();
  const RowReading reading =
      options.config.stage > 1 ? RowReading::kNone : RowReadingOf(job, options.config);
  MR_ASSIGN_OR_RETURN(SelectedInputs selected,
                      ListInputs(site.in, patterns, reading, options, output));
  JobInputs inputs{.files = std::move(selected.files),
                   .skipped = std::move(selected.skipped),
                   .condition_types = std::move(selected.condition_types)};
  inputs.reads_members = ReadsMembers(options, job);
  inputs.record_lines = RecordLinesToCheck(options, job);
  if (options.config.stage > 1) return inputs;
  MR_ASSIGN_OR_RETURN(const wire::Diagnostics warnings,
                      CheckInputReceipts(site.in.env, inputs.files, options.config.code));
  site.in.console.Warn(warnings);
  return inputs;
}

// ---- the cluster

Status CheckLocalSlots(const RunOptions& options) {
  if (!options.local_slots) return {};
  const uint32_t gpus = wire::GpuNeedOf(Phase::kMap, options.config.limits).devices;
  if (gpus > 0 && gpus > UsableGpus().size()) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("a task needs ", wire::CountedGpus(options.config.limits.gpu_milli),
                       " and --local has ", UsableGpus().size(), "; name the devices in ",
                       kVisibleGpusVariable, ", or give --gpus 0"));
  }
  const uint32_t slots = LocalSlots(*options.local_slots),
                 wanted = options.config.limits.slots_per_task;
  if (wanted <= slots) return {};
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("a task needs ", wanted, " slots and --local has ", slots,
                     "; give --local=", wanted, " or --slots-per-task ", slots));
}

Status StartLocalCluster(RunSite& site, uint32_t slots) {
  const JobId first = site.keeper ? site.keeper->first_job() : JobId{JobId::kNotKept};
  const std::string plugins = site.keeper ? site.keeper->plugin_directory() : "";
  MR_ASSIGN_OR_RETURN(site.local, LocalCluster::Start(site.in.env, slots, first, plugins));
  for (const int descriptor : site.local->ChildDescriptors()) site.events.WatchChild(descriptor);
  return {};
}

Status ConnectSite(RunSite& site) {
  if (site.cluster) return {};
  MR_ASSIGN_OR_RETURN(site.cluster, site.local ? Cluster::ConnectTo(site.local->endpoint(),
                                                                    std::chrono::seconds(10))
                                               : Cluster::Connect(site.in.settings));
  return {};
}

Result<ClusterSize> ReachCluster(RunSite& site) {
  MR_RETURN_IF_ERROR(ConnectSite(site));
  if (site.local) return ClusterSize{site.local->slots(), true};
  const Console& console = site.in.console;
  if (!std::exchange(site.has_reached, true) &&
      (console.verbose() > 0 || console.err_is_terminal()))
    console.Note(StrCat("connecting to ", site.cluster->endpoint(), " …"));
  MR_ASSIGN_OR_RETURN(
      const wire::ClusterResponse cluster,
      site.cluster->Ask<wire::ClusterResponse>(wire::GetClusterRequest{}, site.interrupt_fd()));
  site.page = cluster.http;
  return SizeOfCluster(cluster);
}

// ---- the submission

Step<ReadyJob> PrepareJob(RunSite& site, const RunOptions& options, const LoadedPlugin& plugin,
                          const PluginJob& job, JobInputs inputs) {
  const auto refuse = [&](Error error, std::string_view looks_like = {}) {
    return StopBefore(site.in, WithPrefix(site.context, std::move(error)), looks_like);
  };
  Env& env = site.in.env;
  // Too many files are refused before any is opened. A trial submits only the first ones.
  if (options.config.reading.limit == 0) {
    if (const auto pages = DivideIntoPages(inputs.files); !pages) return refuse(pages.error());
  }
  const Result<ClusterSize> target = ReachCluster(site);
  if (!target) return tl::unexpected(StopWith(site.in, target.error()));
  const RevalidateOnce once;
  Result<wire::JobSpec> spec = BuildSpec(options, job, plugin.copy.source(), plugin.copy.sha256(),
                                         std::move(inputs.files), *target);
  if (!spec) return refuse(spec.error());
  wire::JobConfig& config = spec->config;
  where::MergeTypes(inputs.condition_types, config.plan.condition_types);
  config.user = UserName();
  config.writing.umask = CurrentUmask();
  config.plan.output_real_dir = RealPath(config.writing.output_dir);
  config.plan.hides_parts = !CapabilitiesOf(config.writing.output_dir).has_objects;
  if (config.labels.contains(kRecipeLabel) &&
      config.code.plugin_sha256 != plugin.copy.watched_sha256())
    config.labels[kSubmittedPluginLabel] = config.code.plugin_sha256;
  const Result<Recipe> code = RecipeOfCode(env, options, plugin, job);
  config.plan.keep = IdentifyCode(plugin, code);
  config.code.plugin_build = BuildOf(plugin.info, job);
  const KeptPlan kept(site, options, IdentifyOwnCode(env, options, plugin, job, code, config.code),
                      inputs, *spec);
  RefusedInput refused;
  wire::Diagnostics warnings;
  const auto judge = [&](const InputProgress& progress) {
    return JudgeInputs(env, options.input_compression, *spec, &refused, &warnings, progress);
  };
  const size_t files = spec->inputs.size();
  if (const Status read = WithProgress(site.in.console, "checking the inputs", files, judge);
      !read) {
    return refuse(WithTextColumns(*spec, refused, read.error()), refused.looks_like);
  }
  for (wire::InputFile& file : spec->inputs) {
    if (file.size_bytes == 0 && CapabilitiesOf(file.path).is_generated)
      warnings.push_back(wire::Diagnose<"empty-range">(file.path));
    // A file whose compression the worker has to find out is one split.
    if (job.exact_offsets && wire::HasBlocks(file.compression))
      file.compression = wire::Compression::kAuto;
  }
  const Result<TableCheck> tables = CheckColumnsOf(site, options, job, inputs, *spec);
  if (!tables) return refuse(tables.error());
  if (code) site.files.Attach(env, *code, config);
  if (!inputs.is_repetition) {
    site.in.console.Warn(warnings);
    site.in.console.Warn(tables->warnings);
  }
  // The split size has decided which files to inspect. Their compression decides the reduces.
  Sizing sizing =
      SizeJob(options, job, *target, FindOutputFactor(site, options, config, inputs.sized_like),
              *spec, tables->parquet_bytes, inputs.expected_seconds, RowsForSizing(options, *spec));
  const bool follows = kept.Follow(config);
  if (std::exchange(sizing.reducers, config.shuffle.reducers) != config.shuffle.reducers)
    sizing.reduces_reason = "as in the job whose work is kept";
  if (config.reading.limit > 0) {
    const Result<std::optional<wire::Diagnostic>> warning = PlanTrial(options, job, *spec, sizing);
    if (!warning) return refuse(warning.error());
    site.in.console.Warn(*warning);
  }
  const Result<uint64_t> task_rows = FindRowCuts(*spec);
  if (!task_rows) return refuse(task_rows.error());
  sizing.task_records = std::max(*task_rows, CutRanges(*spec));
  if (follows) {
    sizing.splits_small_tables = config.plan.split_csv;
    sizing.maps_reason = "as in the job whose work is kept";
  }
  if (const Status has_gpus = CheckSlurmGpus(config.limits, *target); !has_gpus)
    return refuse(has_gpus.error());
  const uint32_t slots = options.split_given ? 0 : options.expected_slots.value_or(target->slots);
  const auto mark = [&](const InputProgress& progress) {
    return MarkInputs(env, *spec, progress, slots, &sizing.task_records);
  };
  const Status marked = WithProgress(site.in.console, "reading the first bytes", files, mark);
  if (!marked) return refuse(marked.error());
  // --like copies a split size, and with it how files count and whether CSV files are split.
  const bool copies_size =
      site.like && site.like->spec.config.splits.split_bytes == config.splits.split_bytes;
  if (copies_size && options.split_given) CopySplitRules(site.like->spec.config, config, sizing);
  const bool copies_unsplit = copies_size && !site.like->spec.config.plan.split_csv;
  const bool has_own_size = (options.split_given && !copies_unsplit) || sizing.splits_small_tables;
  const Result<UnsplitCsv> unsplit = DecideCsvSplits(env, job.reads_header, has_own_size, *spec);
  if (!unsplit) return refuse(unsplit.error());
  if (!unsplit->note.empty() && !inputs.is_repetition) site.in.console.Note(unsplit->note);
  if (!unsplit->reason.empty()) sizing.maps_reason = unsplit->reason;
  if (!inputs.is_repetition) WarnIfSlow(site.in.console, plugin, *spec);
  const Status escapes = CheckEscapesFormulas(plugin.info, job, config);
  if (!escapes) return refuse(escapes.error());
  const Status apart = CheckReadsNoOutput(*spec);
  if (!apart) return refuse(apart.error());
  if (config.stages > 0) config.name = StagedName(config.name, config.stage, config.stages);
  if (job.range_partition && config.shuffle.reducers > 1) {
    const Result<std::string> directory = MakeRunDirectory();
    if (!directory) return refuse(directory.error());
    const Result<std::string> file = plugin.copy.path();
    if (!file) return refuse(file.error());
    const Result<std::optional<wire::Diagnostic>> warning = [&] {
      PlanningProgress progress(site.in.console, "sampling keys");
      return SetRangeBounds(env, {*file, *directory, [&](double done) { progress.SetShare(done); }},
                            *spec);
    }();
    if (!warning) return refuse(warning.error());
    site.in.console.Warn(*warning);
  }
  const bool continues_shuffle = follows && config.resume_from.value == 0;
  if (!continues_shuffle)
    ChooseJoinPlan(env, options, plugin.copy, job, *target, kept.earlier(), *spec, sizing);
  site.in.console.Warn(JoinPlanWarning(config));
  std::optional<PlanningProgress> search;  // most jobs have none, and need no thread for it
  const auto show_search = [&](double done) {
    if (!search) search.emplace(site.in.console, "searching for hot keys");
    search->SetShare(done);
  };
  SetHotKeys(env, plugin.copy, job, kept.earlier(), show_search, *spec);
  search.reset();
  config.plan.divided_group_bytes = sizing.divided_group_bytes;
  const std::string_view plan_fixed_by =
      AllowForming(options, job, *target, site.like ? &site.like->spec.config : nullptr, *spec);
  if (const Status settled = kept.Conclude(config); !settled) return refuse(settled.error());
  RepeatParts(env, *spec);
  kept.MarkStaleWork(plugin, job, *spec);
  const Result<std::string> bundled = FindBundledPlugin(env, BaseName(plugin.copy.source()));
  ExpectConventions(bundled && RealPath(*bundled) == RealPath(plugin.copy.source()), config);
  if (config.code.workdir == wire::Workdir::kSubmitters) {
    const Result<std::string> here = AbsolutePath(".");
    if (!here) return refuse(here.error());
    config.plan.submitter_directory = RealPath(*here);
  } else if (!target->local || wire::IsScratch(config.code.workdir)) {
    site.in.console.Warn(FindRelativeParameters(env, options, config.code));
  }
  if (!target->local) {
    ProtectWorkDirectory(env, config);
    FindInputHosts(*spec);
  }
  if (!inputs.is_repetition) TellAssumedSlots(site.in.console, options, *target, sizing);
  if (!inputs.is_repetition) WarnOfMissingGpus(site.in.console, config.limits, *target);
  if (!inputs.is_repetition) WarnOfMig(site.in.console, config.limits, *target);
  return ReadyJob{std::move(*spec), std::move(sizing), plan_fixed_by};
}

Step<JobId> SubmitJob(const RunSite& site, const RunOptions& options, const LoadedPlugin& plugin,
                      ReadyJob& job, uint64_t nonce, const RefusalFilter& tolerates) {
  DCHECK(site.cluster != nullptr) << "PrepareJob() has connected";
  wire::JobConfig& config = job.spec.config;
  // A dry run uploads the plugin too, because the coordinator plans only a job that it could run.
  // Stored plugins cost little and expire.
  const Status uploaded =
      site.cluster->Upload(config.code.plugin_sha256, plugin.copy.bytes(), site.interrupt_fd());
  if (!uploaded && uploaded.error().code == ErrorCode::kCancelled) {
    if (const std::string death = site.local ? site.local->DeathText() : ""; !death.empty())
      return tl::unexpected(StopAs(site.in, kExitBug, death));
    return tl::unexpected(StopAs(site.in, kExitInterrupted, "interrupted; nothing was submitted"));
  }
  if (!uploaded) return tl::unexpected(StopWith(site.in, uploaded.error()));
  Result<wire::JobSecrets> secrets = ReadTaskSecrets(config.code);
  if (!secrets) return tl::unexpected(StopWith(site.in, secrets.error()));
  site.in.console.Warn(DescribeExposedSecrets(*secrets, config.code, plugin.copy.bytes()));
  config.plan.diagnostics = site.in.console.warnings().found();
  if (const Step<void> allowed = RefuseIfDenied(site.in, site.context, config.plan.diagnostics);
      !allowed)
    return tl::unexpected(allowed.error());
  Result<wire::JobSecrets> of_stores = CollectStoreSecrets(config, job.spec.inputs);
  if (!of_stores) return tl::unexpected(StopWith(site.in, of_stores.error()));
  secrets->merge(*of_stores);
  if (options.saved_calls == SavedCalls::kRepeat) secrets->emplace("MR_REPEAT_CALLS", "1");
  if (site.local && options.inherits_environment) secrets->merge(InheritedVariables(config.code));
  if (site.local) secrets->merge(ProxyVariablesFor(job.spec));
  const Status marked = MarkPlace(site, options, job.spec);
  if (!marked) return tl::unexpected(StopWith(site.in, marked.error()));
  if (site.local && !options.dry_run)
    site.keeper->Announce(plugin.copy.sha256(), plugin.copy.bytes());
  // A Ctrl-C waits for the answer, which names the job to kill, but no longer than kSubmitPatience.
  if (!site.local) {
    site.events.SetDeparture(
        {kSubmitPatience,
         "interrupted during submission: the job may be running. See: mrsubmit ls --mine",
         kExitStillRunning});
  } else if (!site.is_watching) {
    site.events.SetDeparture({kSubmitPatience, "interrupted", std::nullopt});
  }
  const Result<wire::SubmitJobResponse> answer =
      site.cluster->Submit(job.spec, nonce, options.dry_run, wire::EncodeSecrets(*secrets));
  if (!answer) {
    Error error = WithPrefix(site.context, answer.error());
    const bool is_tolerated = tolerates && tolerates(answer.error());
    // After any other error, the job may run.
    if (is_tolerated || ExitCodeOf(error) == kExitRefused)
      RemovePlaceMark(site.in.env, config.plan);
    if (is_tolerated) return JobId();
    if (error.code == ErrorCode::kUnsupported) error.help_page = kCodePlugin;
    return tl::unexpected(StopWith(site.in, error));
  }
  TellReuse(site.in.console, config, *answer, options.resume);
  if (options.dry_run) {
    PrintPlan(site.in.console, job.spec, job.sizing, job.plan_fixed_by, *answer);
    return tl::unexpected(kExitDone);
  }
  if (site.local)
    site.keeper->Begin(*site.cluster, answer->job, {config, std::move(job.spec.inputs)},
                       plugin.copy.bytes());
  else if (const auto history = HistoryOf(site.in)) [[maybe_unused]]
    const Status told = history->SetLast(answer->job);
  return answer->job;
}

}  // namespace mr::submit
