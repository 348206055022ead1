// make: runs those stages of a pipeline that are not up to date.
#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/io/marked_directory.h"
#include "common/io/paths.h"
#include "common/json/json.h"
#include "common/options/job_options.h"
#include "common/output/contents.h"
#include "common/output/names.h"
#include "common/output/place_mark.h"
#include "common/wire/diagnose.h"
#include "submit/commands/commands.h"
#include "submit/local/child_process.h"
#include "submit/pipeline/damaged_files.h"
#include "submit/pipeline/pipeline_check.h"
#include "submit/pipeline/pipeline_file.h"
#include "submit/pipeline/recipe_outputs.h"
#include "submit/pipeline/references.h"
#include "submit/pipeline/removal.h"
#include "submit/request/work_places.h"
#include "submit/stages/early_checks.h"
#include "submit/stages/job_end.h"
#include "submit/stages/run_stages.h"
#include "submit/views/table.h"

namespace mr::submit {
namespace {

struct MakePlan {
  Pipeline pipeline;       // if its last stage is a loop, a stage that copies the result follows
  size_t file_stages = 0;  // the number of stages, excluding that copy stage
  std::string work;        // absolute
  bool dataset_layout = false;  // as the last stage of the file says
  std::vector<RunnableStage> stages;
  std::vector<StageSetup> setups;
  size_t goal = 0;  // the last stage that is wanted
};

// ---- the options

Status RefuseOptionsOfRun(const Settings& settings) {
  if (settings.Flag("detach")) {
    return Fail(kUsage,
                "--detach cannot be used with make: mrsubmit starts each stage when those before "
                "it have succeeded. Run it in the background instead, with nohup, or in a batch "
                "system with mr-slurm. If it is interrupted, the same command continues");
  }
  if (settings.Get("output") == "-") {
    return Fail(kUsage,
                "-o - cannot be used with make, because the output remembers what is up to date. "
                "Use -o DIR, then: mrsubmit cat DIR");
  }
  if (settings.Flag("clean") && settings.Has("until"))
    return Fail(kUsage, "--clean and --until cannot be combined: no result would remain");
  return {};
}

Result<Pipeline> ReadPipelineOfCommand(Invocation& in) {
  Settings& settings = in.settings;
  MR_RETURN_IF_ERROR(RefuseOptionsOfRun(settings));
  const bool resumes = settings.Flag("resume");
  MR_ASSIGN_OR_RETURN(const uint64_t limit, settings.Number("limit", 0, 0, UINT64_MAX));
  Status layers = ReadParamFiles(in.env, settings.layer());
  if (layers) layers = AddWeakerLayers(in.env, in.places, in.variables, true, settings);
  if (!layers) return Fail(kUsage, layers.error().text);
  // Configuration files may set defaults for options that only `run` supports.
  for (const JobOption& row : JobOptions()) {
    if (row.job.scope == StageScope::kJobOnly) settings.Remove(row.option.name);
  }
  MR_RETURN_IF_ERROR(RefuseOptionsOfRun(settings));
  MR_RETURN_IF_ERROR(OutageTimeout(settings));
  MR_ASSIGN_OR_RETURN(const std::string programs, ProgramDirectory());
  MR_ASSIGN_OR_RETURN(Pipeline pipeline, ReadPipeline(in.env, settings, in.arguments, programs));
  pipeline.whole.resume = resumes;
  if (limit > 0) MR_RETURN_IF_ERROR(MakeTrial(limit, pipeline));
  return pipeline;
}

Result<size_t> FindNamedStage(const MakePlan& plan, std::string_view option,
                              const std::string& name) {
  std::vector<std::string> names;
  for (size_t i = 0; i < plan.file_stages; ++i) {
    if (plan.pipeline.stages[i].name == name) return i;
    names.push_back(plan.pipeline.stages[i].name);
  }
  return Fail(kUsage, StrCat("--", option, ": ", plan.pipeline.name, " has no stage '",
                             Printable(name), "'; it has ", Join(names, ", ")));
}

// ---- the stages

Stage CopyOfLoop(const Stage& loop, size_t index) {
  Stage copy{.name = loop.name, .origin = loop.origin, .after = {index}};
  RunOptions& options = copy.job.options = OptionsOfAddedJob(loop.job.options);
  options.input_compression = wire::Compression::kNone;
  options.config.splits.per_file = true;
  options.config.splits.max_splits = kMaxMapTasks;
  return copy;
}

// Stages with the same plugin and the same shipped files share one copy, and so one build.
// `failed`: see LoadPlugin().
Result<RunnableStage> LoadStage(const RunSite& site, const MakePlan& plan, const Stage& stage,
                                const ShippedPath** failed = nullptr) {
  const RunOptions& options = stage.job.options;
  const PluginReference reference = PluginReferenceOf(site.in.env, options.plugin);
  RunnableStage loaded{.node = {.after = stage.after}, .name = stage.name};
  for (size_t i = 0; i < plan.stages.size(); ++i) {
    if (plan.stages[i].plugin->reference.plugin == reference.plugin &&
        plan.pipeline.stages[i].job.options.files == options.files)
      loaded.plugin = plan.stages[i].plugin;
  }
  if (!loaded.plugin) {
    MR_ASSIGN_OR_RETURN(LoadedPlugin plugin, LoadPlugin(site, options, failed));
    loaded.plugin = std::make_shared<const LoadedPlugin>(std::move(plugin));
  }
  MR_ASSIGN_OR_RETURN(const PluginJob* const job, ChooseJob(loaded.plugin->info, reference));
  loaded.job = *job;
  if (stage.incremental) loaded.role.kind = JobRole::Kind::kBatch;
  if (const std::optional<StageRepeat>& repeat = stage.repeat) {
    loaded.node.rounds_max = repeat->at_most;
    loaded.node.must_converge = !repeat->until_zero.empty();
    loaded.role = {.kind = JobRole::Kind::kRound,
                   .rounds_max = repeat->at_most,
                   .until_zero = CounterNameIn(repeat->until_zero)};
  }
  return loaded;
}

Status LoadStages(const RunSite& site, MakePlan& plan) {
  Pipeline& pipeline = plan.pipeline;
  std::vector<PluginJob> jobs;
  for (const Stage& stage : pipeline.stages) {
    site.in.console.warnings().SetStage(jobs.size(), stage.job.options.config.faults.warnings);
    const ShippedPath* failed = nullptr;
    Result<RunnableStage> loaded = LoadStage(site, plan, stage, &failed);
    if (!loaded) {
      const std::string& origin =
          OriginOfKey(stage, failed != nullptr ? failed->option() : "plugin");
      return Fail(InContext(StrCat(origin, ": stage ", stage.name), loaded.error()));
    }
    RunOptions options = stage.job.options;
    options.local_slots = pipeline.whole.local_slots;
    if (const Status fits = CheckLocalSlots(options); !fits)
      return Fail(InContext(StrCat("stage ", stage.name), fits.error()));
    jobs.push_back(loaded->job);
    loaded->policy = stage.job.options.config.faults.warnings;
    plan.stages.push_back(std::move(*loaded));
  }
  MR_RETURN_IF_ERROR(ConnectPipeline(jobs, pipeline));
  for (size_t i = 0; i < jobs.size(); ++i) {
    const wire::JobConfig& config = pipeline.stages[i].job.options.config;
    site.in.console.warnings().SetStage(i, config.faults.warnings);
    site.in.console.Warn(pipeline.stages[i].job.options.warnings);
    site.in.console.Warn(FailedTasksWarning(pipeline.stages, pipeline.stages[i]));
    MR_RETURN_IF_ERROR(CheckSideDirectories(site.in, jobs[i], config.code));
  }
  if (!pipeline.stages.back().repeat) return {};
  Stage copy = CopyOfLoop(pipeline.stages.back(), pipeline.stages.size() - 1);
  MR_ASSIGN_OR_RETURN(copy.job.options.plugin, FindBundledPlugin(site.in.env, "copy.so"));
  MR_ASSIGN_OR_RETURN(RunnableStage loaded, LoadStage(site, plan, copy));
  loaded.role.kind = JobRole::Kind::kCopy;
  loaded.policy = plan.stages.back().policy;
  plan.stages.push_back(std::move(loaded));
  pipeline.stages.push_back(std::move(copy));
  return {};
}

Status PlaceStages(const Settings& settings, MakePlan& plan) {
  const RunOptions& whole = plan.pipeline.whole;
  const std::string& output_dir = whole.config.writing.output_dir;
  plan.dataset_layout =
      plan.pipeline.stages[plan.file_stages - 1].job.options.config.writing.dataset_layout;
  if (plan.dataset_layout && !settings.Has("work") && plan.stages.size() > 1)
    MR_RETURN_IF_ERROR(CheckHasRoomBeside(output_dir));
  const std::string shown =
      settings.Get("work", DefaultWorkDirectory(whole.output, plan.dataset_layout));
  const Result<std::string> work = OutputPath(shown);
  if (!work) return Fail(kUsage, StrCat("--work: ", work.error().text));
  plan.work = settings.Has("work") ? *work : DefaultWorkDirectory(output_dir, plan.dataset_layout);
  const std::string real_work = RealPath(plan.work), real_output = RealPath(output_dir);
  if (settings.Has("work") && IsWithin(real_work, real_output) &&
      !IsWithin(real_work, JoinPath(real_output, kWorkDirectory))) {
    return Fail(kUsage, StrCat("--work ", shown, " is in the output directory, where only ",
                               kWorkDirectory, " may be. Leave the option out, or choose another"));
  }
  for (const RunnableStage& stage : plan.stages) {
    const bool is_last = &stage == &plan.stages.back();
    if (!is_last && IsWithin(real_output, JoinPath(real_work, stage.name))) {
      return Fail(kUsage, StrCat("--work ", shown, ": the stage ", stage.name,
                                 " would write where the output is. Choose another directory"));
    }
    const PluginCopy& plugin = stage.plugin->copy;
    plan.setups.push_back({.job = stage.job,
                           .plugin_sha256 = plugin.watched_sha256(),
                           .plugin_path = plugin.source(),
                           .name = stage.name,
                           .directory = is_last ? output_dir : JoinPath(plan.work, stage.name),
                           .shown = is_last ? whole.output : JoinPath(shown, stage.name),
                           .is_copy = stage.role.kind == JobRole::Kind::kCopy});
  }
  return {};
}

// --until
Status SelectGoal(const Settings& settings, MakePlan& plan) {
  plan.goal = plan.stages.size() - 1;
  if (!settings.Has("until")) return {};
  MR_ASSIGN_OR_RETURN(const size_t last, FindNamedStage(plan, "until", settings.Get("until")));
  if (last + 1 < plan.file_stages) plan.goal = last;  // otherwise keep any copy stage as the goal
  std::vector<StageNode> graph;
  graph.reserve(plan.stages.size());
  for (const RunnableStage& stage : plan.stages) graph.push_back(stage.node);
  KeepOnlyUntil(plan.goal, graph);
  for (size_t i = 0; i < graph.size(); ++i) {
    // A summary is shown whenever the stages that it describes are wanted.
    if (plan.pipeline.stages[i].is_summary && !graph[i].after.empty()) {
      graph[i].is_wanted = std::ranges::all_of(
          graph[i].after, [&](size_t earlier) { return graph[earlier].is_wanted; });
    }
    plan.stages[i].node = graph[i];
    if (graph[i].is_wanted || !plan.stages[i].is_forced) continue;
    return Fail(kUsage, StrCat("--force ", plan.stages[i].name, ": --until ", settings.Get("until"),
                               " does not need that stage, so it would not run"));
  }
  return {};
}

// --force and --until
Status SelectStages(const Settings& settings, MakePlan& plan) {
  bool forces_all = false;
  for (const std::string& name : settings.All("force")) {
    forces_all |= name == "*";
    if (name == "*") continue;
    MR_ASSIGN_OR_RETURN(const size_t forced, FindNamedStage(plan, "force", name));
    plan.setups[forced].is_forced = plan.stages[forced].is_forced = true;
  }
  MR_RETURN_IF_ERROR(SelectGoal(settings, plan));
  for (size_t i = 0; forces_all && i < plan.file_stages; ++i)
    plan.setups[i].is_forced = plan.stages[i].is_forced = plan.stages[i].node.is_wanted;
  return {};
}

Result<MakePlan> PlanMake(RunSite& site) {
  MakePlan plan;
  MR_ASSIGN_OR_RETURN(plan.pipeline, ReadPipelineOfCommand(site.in));
  if (SkipsDamagedFiles(plan.pipeline)) {
    MR_ASSIGN_OR_RETURN(const std::string check, FindBundledPlugin(site.in.env, kCheckPlugin));
    AddCheckStage(check, plan.pipeline);
  }
  plan.file_stages = plan.pipeline.stages.size();
  if (plan.pipeline.whole.local_slots) site.sanitized = Sanitized::kAccept;
  MR_RETURN_IF_ERROR(LoadStages(site, plan));
  MR_RETURN_IF_ERROR(PlaceStages(site.in.settings, plan));
  MR_RETURN_IF_ERROR(SelectStages(site.in.settings, plan));
  return plan;
}

// ---- the cluster

// Returns false if the job ends during a short wait. Waits only for a failed or killed job that is
// finishing: it cannot be reused, but will soon release its output.
bool StaysActive(Cluster& cluster, const wire::JobView& job) {
  constexpr uint32_t kWaitMs = 1000;
  constexpr int kWaitsMax = 10;
  if (job.state != wire::JobState::kFinishing || job.reason.empty()) return true;
  uint64_t version = job.version;
  for (int i = 0; i < kWaitsMax; ++i) {
    const Result<wire::JobView> now = cluster.Watch(job.id, version, kWaitMs);
    if (!now) break;
    if (wire::IsEnded(now->state)) return false;
    version = now->version;
  }
  return true;
}

// The jobs that write in the pipeline's directories.
Result<std::vector<wire::JobView>> ListActiveJobs(RunSite& site, const MakePlan& plan) {
  using enum wire::JobState;
  constexpr uint32_t kJobsPerAnswer = 1000;
  if (!site.has_reached) MR_RETURN_IF_ERROR(ReachCluster(site));
  const std::string work = RealPath(plan.work), output = RealPath(plan.setups.back().directory);
  std::vector<wire::JobView> active;
  // States are queried in lifecycle order, so a job that advances meanwhile is not missed.
  for (const wire::JobState state : {kQueued, kPaused, kRunning, kFinishing}) {
    MR_ASSIGN_OR_RETURN(wire::ListJobsResponse listed,
                        site.cluster->Ask<wire::ListJobsResponse>(
                            wire::ListJobsRequest{"", state, kJobsPerAnswer}, site.interrupt_fd()));
    for (wire::JobView& job : listed.jobs) {
      const std::string written = RealPath(job.output_dir);
      if ((written == output || IsWithin(written, work)) && StaysActive(*site.cluster, job))
        active.push_back(std::move(job));
    }
  }
  return active;
}

PipelineCallbacks MakePipelineCallbacks(RunSite& site, const MakePlan& plan) {
  const RunOptions& whole = plan.pipeline.whole;
  PipelineCallbacks callbacks;
  // Other commands cannot attach to a local run's jobs, so it locks the output until it ends.
  callbacks.claim = [&]() -> Status {
    // The earlier stages may write to another file system.
    if (!whole.local_slots) return ProbePlace(site.in.env, whole.config.writing.output_dir);
    MR_ASSIGN_OR_RETURN(
        site.hold, OutputHold::Acquire(site.in.env, whole.config.writing.output_dir, RandomSeed()));
    return {};
  };
  callbacks.active_jobs = [&]() -> Result<std::vector<wire::JobView>> {
    if (whole.local_slots) return std::vector<wire::JobView>();
    return ListActiveJobs(site, plan);
  };
  // A job that the coordinator does not know belonged to a cluster that no longer exists.
  callbacks.is_over = [&](JobId job) {
    if (whole.local_slots || job.value == 0 || !ConnectSite(site)) return false;
    const Result<wire::JobView> view = site.cluster->Watch(job, 0, 0, site.interrupt_fd());
    return view ? wire::IsEnded(view->state) : view.error().code == ErrorCode::kNotFound;
  };
  callbacks.slots = [&]() -> Result<uint32_t> {
    if (whole.expected_slots) return *whole.expected_slots;
    if (whole.local_slots) return LocalSlots(*whole.local_slots);
    if (whole.dry_run) return kAssumedSlots;  // a dry run counts files, not batches
    MR_ASSIGN_OR_RETURN(const ClusterSize size, ReachCluster(site));
    return size.slots > 0 ? size.slots : kAssumedSlots;
  };
  callbacks.warn = [&](const wire::Diagnostics& warnings) { site.in.console.Warn(warnings); };
  return callbacks;
}

void PrintUnwatchedNotes(const Console& console, const MakePlan& plan,
                         const RecipeOutputs& outputs) {
  for (size_t i = 0; i < plan.file_stages; ++i) {
    if (const std::string& unwatched = outputs.Unwatched(i); !unwatched.empty())
      console.Note(StrCat("stage ", plan.stages[i].name, ": ", unwatched));
  }
}

// ---- --dry-run

struct ForecastLine {
  std::string stage;
  bool runs = true;
  std::string text;
  StageForecast forecast;
};

// `stage` must be wanted.
ForecastLine ForecastOfStage(const MakePlan& plan, const RecipeOutputs& outputs,
                             const StagesEnd& end, size_t stage) {
  const RunnableStage& runnable = plan.stages[stage];
  ForecastLine line{runnable.name, true, "runs", {}};
  if (end.progress[stage].phase == StagePhase::kDone) {
    const size_t next = stage + 1;
    if (next == plan.file_stages && next < plan.stages.size() &&
        end.progress[next].phase != StagePhase::kDone)
      return {runnable.name, true, "copies its last round", outputs.Forecast(next)};
    return {runnable.name, false, "up to date", {}};
  }
  std::vector<std::string> earlier;
  for (const size_t i : runnable.node.after) {
    if (end.progress[i].phase != StagePhase::kDone) earlier.push_back(plan.stages[i].name);
  }
  if (!earlier.empty()) {
    line.forecast.reason = runnable.is_forced ? "--force" : StrCat("after ", Join(earlier, ", "));
    return line;
  }
  const StageForecast& forecast = line.forecast = outputs.Forecast(stage);
  if (runnable.role.kind == JobRole::Kind::kBatch) {
    line.text = StrCat("runs for ", FormatCount(forecast.files_to_run), " of ",
                       FormatCounted(forecast.files, "file"));
  } else if (forecast.round > runnable.node.rounds_max) {
    return {runnable.name, false, "fails", {.reason = "at-most is reached"}};
  } else if (forecast.round > 1) {
    line.text = StrCat("runs from round ", forecast.round);
  }
  return line;
}

int ShowForecast(RunSite& site, const MakePlan& plan, RecipeOutputs& outputs) {
  const StagesEnd end =
      RunStages(site, plan.pipeline.whole, plan.stages, outputs, RunMode::kDryRun, nullptr);
  if (end.exit_code != kExitDone) return end.exit_code;
  if (end.progress.back().phase == StagePhase::kForecast) {
    if (const Status free = outputs.CheckLastOutput(); !free)
      return StopBefore(site.in, free.error()).value();
  }
  std::vector<ForecastLine> lines;
  size_t name_width = 0, text_width = 0;
  for (size_t i = 0; i < plan.file_stages; ++i) {
    if (!plan.stages[i].node.is_wanted) continue;
    const ForecastLine& line = lines.emplace_back(ForecastOfStage(plan, outputs, end, i));
    name_width = std::max(name_width, DisplayWidth(line.stage));
    text_width = std::max(text_width, DisplayWidth(line.text));
  }
  constexpr size_t kGap = 3;
  const Console& console = site.in.console;
  for (const auto& [stage, runs, text, forecast] : lines) {
    if (!console.json()) {
      const std::string rest =
          forecast.reason.empty() ? text : Padded(text, text_width + kGap) + forecast.reason;
      console.Out(StrCat(Padded(stage, name_width + kGap), rest, "\n"));
      continue;
    }
    Json json = JsonLine("pipeline_plan");
    json.update({{"stage", stage}, {"runs", runs}, {"reason", forecast.reason}});
    if (forecast.files > 0)
      json.update({{"files", forecast.files}, {"files_to_run", forecast.files_to_run}});
    if (forecast.round > 0) json["first_round"] = forecast.round;
    console.Out(DumpJson(json) + "\n");
  }
  PrintUnwatchedNotes(console, plan, outputs);
  return kExitDone;
}

// ---- the run

std::vector<SummaryEntry> ReadSummaries(const RunSite& site, const MakePlan& plan,
                                        const RecipeOutputs& outputs) {
  constexpr size_t kSummaryBytesMax = 64 << 10;
  const std::string directory = RealPath(AbsolutePath(".").value_or("/"));
  std::vector<SummaryEntry> all;
  for (size_t i = 0; i < plan.file_stages; ++i) {
    if (!plan.pipeline.stages[i].is_summary || !plan.stages[i].node.is_wanted) continue;
    const Result<std::string> text = outputs.ReadText(i, kSummaryBytesMax);
    if (!text) site.in.console.Warn(wire::Diagnose<"after-pipeline">(text.error().text));
    for (SummaryEntry& entry : ParseSummary(text.value_or(""), directory))
      all.push_back(std::move(entry));
  }
  if (const auto damaged = DescribeDamagedFiles(outputs.damaged(), "\n\t"))
    all.push_back(ParseSummary("warning\t" + damaged->text, directory).front());
  return all;
}

// --clean removes the work files of both layouts. --layout dataset always removes work files that
// an earlier command has left inside the output, where they would be read as data.
void CleanWorkDirectories(const RunSite& site, const MakePlan& plan) {
  const bool cleans = site.in.settings.Flag("clean");
  if (!cleans && !plan.dataset_layout) return;
  std::set<std::string> names = {kCheckStage};
  for (size_t i = 0; i + 1 < plan.stages.size(); ++i) names.insert(plan.stages[i].name);
  const auto clean_up = [&](const std::string& work, bool is_private, std::string_view why_kept) {
    const Result<LeftoverPaths> left = RemoveWorkDirectory(site.in.env, work, names, is_private);
    if (!left)
      site.in.console.Warn(wire::Diagnose<"after-pipeline">(left.error().text));
    else if (!left->empty())
      site.in.console.Warn(wire::Diagnose<"work-files-kept">(why_kept, NameSome(*left)));
  };
  const std::string& output = plan.pipeline.whole.config.writing.output_dir;
  const std::string inside = DefaultWorkDirectory(output, /*dataset_layout=*/false);
  const std::string beside = DefaultWorkDirectory(output, /*dataset_layout=*/true);
  // The message names no option, because Python's make() also cleans up without being asked.
  constexpr std::string_view kKept = "the clean-up of the work files keeps what no receipt lists: ";
  if (cleans)
    clean_up(plan.work, BaseName(plan.work) == kWorkDirectory || plan.work == beside, kKept);
  if (plan.dataset_layout && !IsWithin(RealPath(plan.work), RealPath(inside)))
    clean_up(inside, false, "other tools will read as data what this pipeline did not write: ");
  else if (cleans && plan.work == inside && CheckHasRoomBeside(output))
    clean_up(beside, false, kKept);
}

void PrintWorkInOutputNote(const Invocation& invocation, const MakePlan& plan) {
  const RunOptions& whole = plan.pipeline.whole;
  if (plan.stages.size() == 1 || invocation.settings.Flag("clean") || invocation.console.json() ||
      !IsInWorkOf(whole.config.writing.output_dir, plan.work))
    return;
  invocation.console.Note(StrCat(
      Printable(JoinPath(whole.output, kWorkDirectory), 4096),
      " holds the outputs of earlier stages. Tools that read all files below a directory, such as "
      "DuckDB and datatrove, take them for data. ",
      invocation.settings.Has("work") ? "Another --work" : "--layout dataset",
      " keeps them outside, and --clean removes them"));
}

}  // namespace

int MakeCommand(Invocation& invocation) {
  EventSource events(invocation.console);
  events.SetDeparture({Duration::zero(), "interrupted; nothing was submitted", std::nullopt});
  RunSite site{.in = invocation, .events = events};
  const Result<MakePlan> plan = PlanMake(site);
  if (!plan) return StopBefore(invocation, plan.error()).value();
  const Result<WatchDisplay::Options> display_options = DisplayOptionsOf(invocation);
  if (!display_options) return UsageStop(invocation, display_options.error());
  const Pipeline& pipeline = plan->pipeline;
  RecipeOutputs outputs(invocation.env, pipeline, plan->setups, plan->stages.back().node.is_wanted,
                        MakePipelineCallbacks(site, *plan));
  const Step<void> checked = CheckBeforeFirstJob(site, pipeline, plan->stages, plan->setups);
  if (!checked) return checked.error();
  if (pipeline.whole.dry_run) return ShowForecast(site, *plan, outputs);

  std::vector<std::string> names;
  names.reserve(plan->file_stages);
  for (size_t i = 0; i < plan->file_stages; ++i) names.push_back(plan->stages[i].name);
  PipelineDisplay display(invocation.console, *display_options, pipeline.name, names);
  const int exit_code =
      RunStages(site, pipeline.whole, plan->stages, outputs, RunMode::kRun, &display).exit_code;
  if (exit_code == kExitDone) display.SetSummary(ReadSummaries(site, *plan, outputs));
  const bool has_output = exit_code == kExitDone && plan->stages.back().node.is_wanted;
  if (has_output) CleanWorkDirectories(site, *plan);
  if (has_output && invocation.settings.Flag("clean"))
    display.Cleaned(pipeline.whole.config.writing.output_dir);
  display.Clear();
  if (exit_code == kExitDone) PrintUnwatchedNotes(invocation.console, *plan, outputs);
  if (has_output) PrintWorkInOutputNote(invocation, *plan);
  display.Finish(exit_code, plan->setups[plan->goal].shown,
                 std::min(plan->goal, plan->file_stages - 1));
  return exit_code;
}

}  // namespace mr::submit
