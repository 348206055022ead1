#include "submit/commands/run_job.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "common/base/clock.h"
#include "common/base/location.h"
#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "common/io/marked_directory.h"
#include "common/io/paths.h"
#include "common/io/private_files.h"
#include "common/options/job_command.h"
#include "common/output/place_mark.h"
#include "common/store/hdfs_blocks.h"
#include "common/wire/tables.h"
#include "submit/errors/error_codes.h"
#include "submit/local/child_process.h"
#include "submit/local/run_directory.h"
#include "submit/request/csv_splits.h"
#include "submit/request/inputs/input_marks.h"
#include "submit/request/inputs/input_receipts.h"
#include "submit/request/output_factor.h"
#include "submit/request/sampling.h"
#include "submit/request/table_job.h"
#include "submit/views/json_views.h"
#include "submit/views/output_reader.h"
#include "submit/watch/job_watch.h"

namespace mr::submit {
namespace {

constexpr Duration kBrowserTime = std::chrono::seconds(5);
constexpr Duration kOutputDelay = std::chrono::seconds(10);  // of network file systems
constexpr Duration kOutputPause = std::chrono::milliseconds(100);
constexpr uint32_t kFewTasks = 49;  // more would flood the terminal with what they write
constexpr Duration kSubmitPatience = std::chrono::seconds(2);

// ---- the plugin

struct PluginFile {
  PluginCopy copy;
  PluginReference reference;
};

Result<PluginFile> FindPluginFile(const RunSite& site, const RunOptions& options) {
  Env& env = site.in.env;
  if (options.plugin.empty() || options.plugin.front() == ':') {
    // --like without a plugin uses the stored one.
    if (!site.like)
      return Fail(kUsage, StrCat("'", options.plugin,
                                 "' is a job of the plugin that --like JOB uses; "
                                 "without --like, write PLUGIN",
                                 options.plugin));
    const wire::JobConfig& earlier = site.like->spec.config;
    MR_ASSIGN_OR_RETURN(std::string bytes, site.like->cluster->Download(earlier.plugin_sha256));
    PluginCopy copy = PluginCopy::Make(env, earlier.plugin_name, std::move(bytes));
    PluginReference reference{copy.source(),
                              options.plugin.empty() ? earlier.job_name : options.plugin.substr(1)};
    return PluginFile{std::move(copy), std::move(reference)};
  }
  PluginReference reference = ParsePluginReference(options.plugin);
  if (env.Exists(options.plugin)) reference = {options.plugin, ""};  // a ':' in the file's own name
  MR_ASSIGN_OR_RETURN(const std::string programs, ProgramDirectory());
  MR_ASSIGN_OR_RETURN(const std::string path, FindPlugin(env, reference.plugin, programs));
  MR_ASSIGN_OR_RETURN(PluginCopy copy, PluginCopy::Read(env, path));
  if (site.like && reference.job.empty() && options.config.stage <= 1)
    reference.job = site.like->spec.config.job_name;
  if (!options.files.empty()) {
    MR_ASSIGN_OR_RETURN(copy, AddFiles(env, copy, options.files));
  }
  return PluginFile{std::move(copy), std::move(reference)};
}

// Everything on which mrtask's description of a plugin depends, except for the plugin.
Result<std::string> DescriberFor(Env& env, Sanitized sanitized) {
  MR_ASSIGN_OR_RETURN(const std::string program, SiblingProgram("mrtask"));
  MR_ASSIGN_OR_RETURN(const FileStat stat, env.Stat(program));
  return StrCat(program, " ", stat.inode, " ", stat.mtime_ns, " ", stat.size_bytes,
                sanitized == Sanitized::kAccept ? " accepts sanitizers" : "");
}

// Asks mrtask only once about each plugin. Tasks check it again when they load it.
Result<PluginInfo> DescribeOnce(const RunSite& site, const PluginCopy& plugin) {
  const Result<KnownPlugins> known = KnownPluginsOf(site.in);
  const Result<std::string> describer = DescriberFor(site.in.env, site.sanitized);
  if (!known || !describer || plugin.writable_by_others())
    return DescribePlugin(plugin, site.sanitized);
  if (const auto description = known->Find(plugin.sha256(), *describer)) {
    Result<PluginInfo> info = ParsePluginInfo(*description, plugin.file_unix_ms());
    if (info) return info;
  }
  Result<PluginInfo> info = DescribePlugin(plugin, site.sanitized);
  // If that fails, the next job asks mrtask again.
  if (info) [[maybe_unused]]
    const Status added = known->Add(plugin.sha256(), *describer, info->json);
  return info;
}

// ---- the inputs

void WarnOfInputs(const Console& console, const std::vector<std::string>& warnings) {
  constexpr size_t kShownMax = 3;
  for (size_t i = 0; i < std::min(warnings.size(), kShownMax); ++i) console.Warn(warnings[i]);
  if (warnings.size() > kShownMax)
    console.Warn(StrCat("… and ", FormatCounted(warnings.size() - kShownMax, "more such warning")));
}

Step<std::vector<wire::InputFile>> CollectInputs(const RunSite& site, const RunOptions& options,
                                                 const std::string& stage_input) {
  std::vector<InputPattern> patterns = options.inputs;
  // Later stages read the parts that the previous stage has published, and nothing else.
  if (options.config.stage > 1) {
    Result<std::vector<std::string>> parts = OutputParts(site.in.env, stage_input, std::nullopt);
    if (!parts) return StopBefore(site.in, parts.error());
    for (std::string& path : *parts) patterns.push_back({std::move(path), ""});
  }
  if (options.stdin_is_input) {
    const Result<std::string> path =
        SpoolStdin(site.in.env, JoinPath(site.local->directory(), "input"));
    if (!path) return StopBefore(site.in, path.error());
    patterns.push_back({*path, ""});
  }
  // Inputs must not lie in the output directory. For the first stage, that is the directory of the
  // whole chain. Later stages read from there, so there is nothing to check.
  std::string output = options.config.output_dir;
  if (options.config.stage == 1) output = ParentPath(output);
  if (options.config.stage > 1 || site.prints_output) output.clear();
  std::vector<std::string> warnings;
  Result<std::vector<wire::InputFile>> inputs =
      ExpandInputs(site.in.env, patterns, output, &warnings);
  if (!inputs) return StopBefore(site.in, inputs.error());
  WarnOfInputs(site.in.console, warnings);
  if (options.config.stage <= 1)
    WarnOfInputs(site.in.console, CheckInputReceipts(site.in.env, *inputs));
  return std::move(*inputs);
}

// ---- the submission

struct Target {
  ClusterSize size;
  std::string page;  // the coordinator's web page; empty: none
};

// Connects to the cluster, unless that is already done.
Result<Target> ReachCluster(RunSite& site) {
  if (site.local) {
    MR_ASSIGN_OR_RETURN(site.cluster,
                        Cluster::ConnectTo(site.local->endpoint(), std::chrono::seconds(10)));
    return Target{{site.local->slots(), true}, ""};
  }
  if (!site.cluster) {
    MR_ASSIGN_OR_RETURN(site.cluster, Cluster::Connect(site.in.settings));
  }
  if (site.in.console.verbose() > 0 || site.in.console.err_is_terminal()) {
    site.in.console.Note(StrCat("connecting to ", site.cluster->endpoint(), " …"));
  }
  MR_ASSIGN_OR_RETURN(const wire::ClusterResponse cluster,
                      site.cluster->Ask<wire::ClusterResponse>(wire::GetClusterRequest{},
                                                               site.events.descriptor()));
  ClusterSize size{0, false};
  for (const wire::WorkerView& worker : cluster.workers) {
    if (worker.alive && !worker.draining && !worker.taken_out) size.slots += worker.slots;
  }
  return Target{size, cluster.http};
}

struct ReadyJob {
  wire::JobSpec spec;
  std::string plugin_bytes;
  std::string page;
  Sizing sizing;
};

// Looks at the output that the job replaces, then at the previous stage, then at the job of --like.
std::optional<OutputFactor> FindOutputFactor(const RunSite& site, const RunOptions& options,
                                             const wire::JobConfig& config,
                                             const std::string& stage_input) {
  if (options.reducers || config.reducers == 0) return std::nullopt;
  std::optional<OutputFactor> found;
  if (config.overwrite) found = FactorOfReceipt(site.in.env, config, config.output_dir);
  if (!found && !stage_input.empty()) found = FactorOfReceipt(site.in.env, config, stage_input);
  if (found || !site.like) return found;
  const EarlierJob& like = *site.like;
  const Result<wire::JobView> view = like.cluster->Watch(like.id, 0, 0, site.events.descriptor());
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
void WarnIfSlow(const Console& console, const CheckedPlugin& plugin, const wire::JobSpec& spec) {
  constexpr uint64_t kSmallBytes = 100u << 20;
  uint64_t bytes = 0;
  for (const wire::InputFile& input : spec.inputs) bytes += input.size_bytes;
  const std::string slow = TellUnoptimized(plugin.info, plugin.copy.source());
  if (bytes > kSmallBytes && !slow.empty()) console.Warn(slow);
}

// So that workers get maps whose input is on their own disks.
void FindInputHosts(wire::JobSpec& spec) {
  StoreAccess access{spec.config.stores, spec.config.user, {}};
  access.patience_ms = 2000;  // the job also runs without this hint
  FindBlocks(spec.inputs, access);
}

// Takes ownership of `plugin`, because its private copy is not needed afterwards.
Step<ReadyJob> BuildJob(RunSite& site, const RunOptions& options, CheckedPlugin plugin,
                        std::vector<wire::InputFile> inputs, const std::string& stage_input) {
  Env& env = site.in.env;
  Result<Target> target = ReachCluster(site);
  if (!target) return tl::unexpected(StopWith(site.in, target.error()));
  Result<wire::JobSpec> spec = BuildSpec(options, plugin.job, plugin.copy.source(),
                                         plugin.copy.sha256(), std::move(inputs), target->size);
  if (!spec) return StopBefore(site.in, spec.error());
  wire::JobConfig& config = spec->config;
  config.user = UserName();
  config.umask = CurrentUmask();
  config.output_real_dir = RealPath(config.output_dir);
  // The previous stage wrote uncompressed data, even if it looks compressed.
  const InputCompression compression =
      config.stage > 1 ? InputCompression(wire::Compression::kNone) : options.input_compression;
  std::string looks_like;
  std::vector<std::string> warnings;
  if (const Status read = JudgeInputs(env, compression, *spec, &looks_like, &warnings); !read) {
    const bool is_parquet = looks_like == "Parquet" && !wire::ReadsTables(config);
    return StopBefore(site.in, is_parquet ? WithTextColumns(*spec, read.error()) : read.error(),
                      looks_like);
  }
  const Result<TableCheck> tables = CheckTableJob(options, plugin.job, *spec);
  if (!tables) return StopBefore(site.in, tables.error());
  WarnOfInputs(site.in.console, warnings);
  WarnOfInputs(site.in.console, tables->warnings);
  // The split size has decided which files to inspect. Their compression decides the reduces.
  Sizing sizing =
      SizeJob(options, plugin.job, target->size,
              FindOutputFactor(site, options, config, stage_input), *spec, tables->parquet_bytes);
  if (const Status marked = MarkInputs(env, *spec); !marked)
    return StopBefore(site.in, marked.error());
  // --like copies a split size, also from a job that did not split its CSV files.
  const bool copies_unsplit = site.like && !site.like->spec.config.split_csv &&
                              site.like->spec.config.split_bytes == config.split_bytes;
  const Result<UnsplitCsv> unsplit =
      DecideCsvSplits(env, plugin.job.reads_header, options.split_given && !copies_unsplit, *spec);
  if (!unsplit) return StopBefore(site.in, unsplit.error());
  if (!unsplit->note.empty()) site.in.console.Note(unsplit->note);
  if (!unsplit->reason.empty()) sizing.maps_reason = unsplit->reason;
  WarnIfSlow(site.in.console, plugin, *spec);
  config.plugin_build = BuildOf(plugin.info, plugin.job);
  const Status apart = CheckReadsNoOutput(*spec);
  if (!apart) return StopBefore(site.in, apart.error());
  if (config.stages > 0) config.name = StagedName(config.name, config.stage, config.stages);
  if (plugin.job.range_partition && config.reducers > 1) {
    const Result<std::string> directory = MakeRunDirectory();
    if (!directory) return StopBefore(site.in, directory.error());
    const Result<std::string> file = plugin.copy.path();
    if (!file) return StopBefore(site.in, file.error());
    const Result<std::string> warning = SetRangeBounds(env, *file, *directory, *spec);
    if (!warning) return StopBefore(site.in, warning.error());
    if (!warning->empty()) site.in.console.Warn(*warning);
  }
  if (!target->size.local) FindInputHosts(*spec);
  TellAssumedSlots(site.in.console, options, target->size, sizing);
  return ReadyJob{std::move(*spec), plugin.copy.bytes(), std::move(target->page),
                  std::move(sizing)};
}

void TellReuse(const Console& console, const wire::JobConfig& config,
               const wire::SubmitJobResponse& submitted) {
  if (config.resume_from.value == 0) return;
  const std::string job = ToString(config.resume_from);
  console.Note(submitted.reusable_maps > 0
                   ? StrCat(FormatCount(submitted.reusable_maps), " of ",
                            FormatCount(submitted.map_count), " map tasks were finished by ", job,
                            " and are reused")
                   : StrCat("nothing from ", job, " can be reused: ", submitted.resume_note,
                            ". Every task runs"));
}

void PrintPlan(const Console& console, const ReadyJob& job, const wire::SubmitJobResponse& plan) {
  const wire::JobSpec& spec = job.spec;
  if (console.json()) {
    console.Out(PlanJson(plan, spec, job.sizing) + "\n");
    return;
  }
  std::string text = StrCat(
      "plan for ", spec.config.name, " (", spec.config.plugin_name,
      "): ", Counted(plan.map_count, "map task"), ", ", Counted(plan.reduce_count, "reduce task"),
      ", ", FormatSize(plan.input_bytes), " in ", Counted(spec.inputs.size(), "file"), "\n");
  text += StrCat("  maps     ", job.sizing.maps_reason, "\n");
  text += StrCat("  reduces  ", job.sizing.reduces_reason, "\n");
  for (const std::string& line : TellCompression(spec)) text += StrCat("  ", line, "\n");
  for (const std::string& line : plan.preview) text += StrCat("  ", line, "\n");
  if (plan.preview.size() < plan.map_count)
    text += StrCat("  … and ", plan.map_count - plan.preview.size(), " more\n");
  console.Out(text + "no job was created\n");
}

// Lets workers find out whether they see the same output directory as this machine.
void MarkPlace(const RunSite& site, const RunOptions& options, wire::JobConfig& config) {
  config.output_mark.clear();  // --like: it was another job's
  if (site.local || options.dry_run) return;
  config.output_mark = LeavePlaceMark(site.in.env, config.output_dir,
                                      options.detach ? MarkOwner::kJob : MarkOwner::kSubmitter);
}

// Submits the job. A dry run ends the command here, because there is no job to watch.
Step<JobId> Submit(const RunSite& site, const RunOptions& options, ReadyJob& job, uint64_t nonce) {
  // A dry run uploads the plugin too, because the coordinator plans only a job that it could run.
  // Stored plugins cost little and expire.
  const Status uploaded = site.cluster->Upload(job.spec.config.plugin_sha256, job.plugin_bytes,
                                               site.events.descriptor());
  if (!uploaded && uploaded.error().code == ErrorCode::kCancelled) {
    if (const std::string death = site.local ? site.local->DeathText() : ""; !death.empty())
      return tl::unexpected(StopAs(site.in, kExitBug, death));
    return tl::unexpected(StopAs(site.in, kExitInterrupted, "interrupted; nothing was submitted"));
  }
  if (!uploaded) return tl::unexpected(StopWith(site.in, uploaded.error()));
  MarkPlace(site, options, job.spec.config);
  wire::SubmitJobRequest request;
  request.spec = job.spec;
  request.dry_run = options.dry_run;
  request.nonce = nonce;
  // A Ctrl-C waits for the answer, which names the job to kill, but no longer than kSubmitPatience.
  if (!site.local) {
    site.events.SetDeparture(
        {kSubmitPatience,
         "interrupted during submission: the job may be running. See: mrsubmit ls --mine",
         kExitStillRunning});
  }
  const Result<wire::SubmitJobResponse> answer = site.cluster->Submit(std::move(request));
  if (!answer && answer.error().code == ErrorCode::kUnsupported) {
    return tl::unexpected(
        StopAs(site.in, kExitRefused, WithCode(answer.error().text, kCodePlugin)));
  }
  if (!answer) return tl::unexpected(StopWith(site.in, answer.error()));
  TellReuse(site.in.console, job.spec.config, *answer);
  if (!options.dry_run) return answer->job;
  PrintPlan(site.in.console, job, *answer);
  return tl::unexpected(kExitDone);
}

// ---- while it runs

// The address of the job's page; empty if the coordinator has none.
std::string PageOf(const ReadyJob& job, JobId id) {
  return job.page.empty() ? "" : StrCat(job.page, "/jobs/", ToString(id));
}

// Opens the job's page without waiting until the browser ends.
void OpenPage(const Console& console, const std::string& url) {
  if (url.empty()) {
    console.Note("--open: this coordinator has no web page (it was started with --http off)");
    return;
  }
  const std::string program = VariableOr("BROWSER", "xdg-open");
  const std::string script =
      "command -v \"$0\" >/dev/null || exit 127; exec setsid -f \"$0\" \"$1\" >/dev/null 2>&1 "
      "</dev/null";
  const Result<CapturedRun> opened =
      RunCaptured({"/bin/sh", "-c", script, program, url}, kBrowserTime);
  if (!opened || opened->exit_code != 0)
    console.Note(StrCat("--open: '", program, "' cannot be run; the page is ", url));
}

int Detach(const Console& console, JobId job, const std::string& page) {
  const std::string id = ToString(job);
  if (console.json()) {
    console.Out(SubmittedJson(job, page) + "\n");
    return kExitDone;
  }
  console.Out(id + "\n");
  console.Hint(StrCat("watch: mrsubmit attach ", id, "   result: mrsubmit wait ", id));
  return kExitDone;
}

Departure WhileWatching(bool local, JobId job) {
  Departure departure;
  const std::string id = ToString(job);
  departure.text = local ? "interrupted; the local job ended with this command"
                         : StrCat("stopped watching; ", id,
                                  " may still be running. Watch it again: mrsubmit attach ", id);
  if (!local) departure.exit_code = kExitStillRunning;
  return departure;
}

Result<WatchOptions> MakeWatchOptions(const RunSite& site, const RunOptions& options,
                                      const ReadyJob& job, JobId id) {
  const Settings& settings = site.in.settings;
  const Console& console = site.in.console;
  const wire::JobConfig& config = job.spec.config;
  WatchOptions watch;
  MR_ASSIGN_OR_RETURN(watch.display.mode, ChooseProgressMode(settings, console));
  MR_ASSIGN_OR_RETURN(const int64_t interval, settings.DurationMs("progress-interval", 10'000));
  watch.display.interval = std::chrono::milliseconds(std::max<int64_t>(interval, 100));
  watch.display.page = PageOf(job, id);
  watch.display.json_to_err = site.prints_output;
  watch.on_interrupt = options.on_interrupt;
  if (options.wait_timeout_ms)
    watch.wait_timeout = std::chrono::milliseconds(*options.wait_timeout_ms);
  watch.wait_timeout_text = settings.Get("wait-timeout");
  if (!site.local) watch.outage_timeout = *OutageTimeout(settings);
  watch.local = site.local.get();
  const bool echoes = site.local && console.verbose() > 0 && console.err_is_terminal();
  watch.echo = options.echo.value_or(echoes ? EchoWhat::kAll : EchoWhat::kNone);
  if (!options.echo) watch.echo_tasks_max = kFewTasks;
  watch.report.style = console.err_style();
  watch.report.local = site.local != nullptr;
  watch.report.kept = !site.local || site.keeper->keeps();
  watch.report.keeps_stages = config.stage > 1 && !site.prints_output;
  if (site.local) watch.report.endpoint = site.local->endpoint();
  watch.report.slots = site.local ? site.local->slots() : 0;
  watch.report.build = config.plugin_build;
  // If records are skipped, failures and attempts differ in number. The job's reason states both.
  watch.report.max_attempts = config.skip_bad_records > 0 ? 0 : config.max_attempts;
  watch.report.output = site.prints_output ? "-" : options.output;
  watch.report.hints = console.err_is_terminal();
  watch.report.verbose = console.verbose() > 0;
  return watch;
}

int PrintOutput(const RunSite& site, const std::string& output_dir) {
  const Result<std::vector<std::string>> parts = OutputParts(site.in.env, output_dir, std::nullopt);
  if (!parts) return StopWith(site.in, parts.error());
  const Status read = ReadOutput(site.in.env, *parts, {}, [&](std::string_view bytes) {
    return site.in.console.OutBytes(bytes);
  });
  if (!read) return StopWith(site.in, read.error());
  if (const std::vector<std::string> names = NamedOutputs(site.in.env, output_dir); !names.empty())
    site.in.console.Warn(StrCat("-o - drops named outputs (", NameSome(names), "); use -o DIR"));
  return kExitDone;
}

// Keeps an ended local job in the history, and says how to read what its tasks wrote.
void KeepLocalRun(const RunSite& site, const WatchEnd& end, const wire::JobConfig& config) {
  if (!end.job || !wire::IsEnded(end.job->state)) return;
  wire::JobView job = *end.job;
  if (job.state == wire::JobState::kSucceeded && config.stage >= config.stages) {
    // What follows needs only the coordinator.
    for (const int child : site.local->ChildDescriptors()) site.events.IgnoreChild(child);
    site.local->DismissWorker();
  }
  job.kept_maps = 0;  // for --resume: their worker ends with this command
  if (site.prints_output) job.output_dir.clear();  // removed with this command, too
  const std::string wrote = site.keeper->End(*site.cluster, site.events, *site.local, job);
  const Console& console = site.in.console;
  if (!wrote.empty() && !end.echoed && !console.json()) console.Note(wrote);
}

// Returns the exit code of a job that has succeeded on a cluster.
int LookForOutput(const RunSite& site, JobId job, const wire::JobConfig& config) {
  const Console& console = site.in.console;
  std::string elsewhere = TellIfElsewhere(site.in.env, job, config);
  // The workers have seen this machine's mark, so the output will be here. But network file systems
  // may need some time to show new files.
  const bool is_shared = !config.output_mark.empty();
  const Time deadline = SystemClock().Read().mono + kOutputDelay;
  while (!elsewhere.empty() && is_shared && SystemClock().Read().mono < deadline) {
    std::this_thread::sleep_for(kOutputPause);
    elsewhere = TellIfElsewhere(site.in.env, job, config);
  }
  if (elsewhere.empty()) return kExitDone;
  if (!is_shared) console.Note(elsewhere);
  if (!is_shared) return kExitDone;
  console.Error(elsewhere, kExitFailed);
  return kExitFailed;
}

int WatchToEnd(const RunSite& site, const RunOptions& options, const ReadyJob& job, JobId id) {
  Result<WatchOptions> watch = MakeWatchOptions(site, options, job, id);
  if (!watch) return UsageStop(site.in, watch.error().text);
  const Console& console = site.in.console;
  JobWatch job_watch(*site.cluster, site.in.console, site.events, std::move(*watch));
  site.events.SetDeparture(WhileWatching(site.local != nullptr, id));
  const WatchEnd end = job_watch.Run(id);
  site.events.SetDeparture({Duration::zero(), "", std::nullopt});
  if (end.job && wire::IsEnded(end.job->state)) RemovePlaceMark(site.in.env, job.spec.config);
  if (site.local) KeepLocalRun(site, end, job.spec.config);
  const bool internal =
      end.job && end.job->state == wire::JobState::kFailed &&
      (!end.job->failure || end.job->failure->failure.cause == wire::FailureCause::kInternal);
  if (site.local && internal && !site.local->keeps_logs()) {
    site.local->KeepLogs();
    console.Warn(StrCat("the coordinator and worker logs are kept in ", site.local->directory()));
  }
  if (end.exit_code != kExitDone) return end.exit_code;
  if (options.output == "-") return PrintOutput(site, job.spec.config.output_dir);
  return site.local ? kExitDone : LookForOutput(site, id, job.spec.config);
}

}  // namespace

tl::unexpected<int> StopBefore(Invocation& invocation, const Error& error,
                               std::string_view looks_like) {
  if (error.code == kUsage) return tl::unexpected(StopWith(invocation, error));
  // Whatever else is wrong at this point, nothing has started.
  int exit_code = ExitCodeOf(error);
  if (exit_code != kExitUnreachable && exit_code != kExitInterrupted) exit_code = kExitRefused;
  invocation.console.Error(error.text, exit_code, looks_like);
  return tl::unexpected(exit_code);
}

Step<CheckedPlugin> CheckPlugin(const RunSite& site, const RunOptions& options) {
  Result<PluginFile> file = FindPluginFile(site, options);
  if (!file) return StopBefore(site.in, file.error());
  Result<PluginInfo> info = DescribeOnce(site, file->copy);
  if (!info) return StopBefore(site.in, info.error());
  const Result<const PluginJob*> job = ChooseJob(*info, file->reference);
  if (!job) return StopBefore(site.in, job.error());
  const auto params = CheckParams(**job, options.params);
  if (!params) return StopBefore(site.in, params.error());
  const Status side_files = CheckSideFiles(**job, options.config);
  if (!side_files) return StopBefore(site.in, side_files.error());
  PluginJob chosen = **job;  // copied before `info` is moved
  return CheckedPlugin{std::move(file->copy), std::move(*info), std::move(chosen)};
}

RunEnd RunJob(RunSite& site, const RunOptions& options, uint64_t nonce,
              const std::string& stage_input) {
  Step<CheckedPlugin> plugin = CheckPlugin(site, options);
  if (!plugin) return {plugin.error(), {}};
  Step<std::vector<wire::InputFile>> inputs = CollectInputs(site, options, stage_input);
  if (!inputs) return {inputs.error(), {}};
  Step<ReadyJob> job = BuildJob(site, options, std::move(*plugin), std::move(*inputs), stage_input);
  if (!job) return {job.error(), {}};
  const Step<JobId> id = Submit(site, options, *job, nonce);
  // After any other error, the job may run.
  if (!id && id.error() == kExitRefused) RemovePlaceMark(site.in.env, job->spec.config);
  if (!id) return {id.error(), {}};
  if (site.local)
    site.keeper->Begin(*site.cluster, *id, job->spec, job->plugin_bytes);
  else if (const auto history = HistoryOf(site.in)) [[maybe_unused]]
    const Status told = history->SetLast(*id);
  const std::string page = PageOf(*job, *id);
  if (options.open_page) OpenPage(site.in.console, page);
  if (options.detach) return {Detach(site.in.console, *id, page), *id};
  return {WatchToEnd(site, options, *job, *id), *id};
}

}  // namespace mr::submit
