#include "submit/request/job_request.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>

#include "common/base/content.h"
#include "common/base/limits.h"
#include "common/base/location.h"
#include "common/base/output.h"
#include "common/base/secret_urls.h"
#include "common/base/shown_name.h"
#include "common/base/strings.h"
#include "common/codec/byte_source.h"
#include "common/io/marked_directory.h"
#include "common/io/paths.h"
#include "common/options/conditions.h"
#include "common/options/input_format.h"
#include "common/options/job_command.h"
#include "common/options/job_options.h"
#include "common/output/contents.h"
#include "common/output/side_stamp.h"
#include "common/output/side_table.h"
#include "common/wire/broadcast.h"
#include "common/wire/job_secrets.h"
#include "common/wire/join_params.h"
#include "common/wire/tables.h"
#include "submit/config/config_files.h"
#include "submit/config/store_settings.h"
#include "submit/errors/error_codes.h"
#include "submit/request/chain.h"
#include "submit/request/copy_dir.h"
#include "submit/request/csv_options.h"
#include "submit/request/inputs/input_lists.h"
#include "submit/request/inputs/lake_tables.h"
#include "submit/request/inputs/member_inputs.h"
#include "submit/request/output_factor.h"
#include "submit/request/partitioned_output.h"
#include "submit/request/plugin/python_module.h"
#include "submit/request/slow_records.h"
#include "submit/request/strict_mode.h"
#include "submit/request/table_job.h"

namespace mr::submit {
namespace {

Result<std::map<std::string, std::string>> Pairs(const Settings& settings,
                                                 const std::string& name) {
  std::map<std::string, std::string> pairs;
  for (const std::string& text : settings.All(name)) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos || equals == 0) {
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat("--", name, ": '", text, "' is not NAME=VALUE"));
    }
    pairs[text.substr(0, equals)] = text.substr(equals + 1);
  }
  return pairs;
}

Result<std::map<std::string, std::string>> ReadEnvironment(const Settings& settings) {
  std::map<std::string, std::string> environment;
  for (const std::string& text : settings.All("env")) {
    const size_t equals = text.find('=');
    const std::string name = text.substr(0, equals);
    if (name.empty()) return Fail(ErrorCode::kInvalidArgument, "--env: write NAME or NAME=VALUE");
    if (equals != std::string::npos) {
      environment[name] = text.substr(equals + 1);
      continue;
    }
    const char* value = std::getenv(name.c_str());
    if (value == nullptr) {
      return Fail(
          ErrorCode::kInvalidArgument,
          StrCat("--env ", name, ": this variable is not set here; write --env ", name, "=VALUE"));
    }
    environment[name] = value;
  }
  return environment;
}

Result<std::string> OfOption(const std::string& option, Result<std::string> path) {
  if (path) return path;
  return Fail(InContext(StrCat("--", option), path.error()));
}

// The absolute form of a path given with an option. Errors name the option.
Result<std::string> OptionPath(const std::string& option, const std::string& text) {
  return OfOption(option, AbsolutePath(text));
}

Status ReadSideFiles(Env& env, const Settings& settings, wire::JobConfig& config) {
  MR_ASSIGN_OR_RETURN(config.code.side_files, Pairs(settings, "file"));
  for (auto& [name, path] : config.code.side_files) {
    MR_ASSIGN_OR_RETURN(path, OfOption("file", DataPath(HideUrl(path))));
    MR_RETURN_IF_ERROR(CheckMembersOfUrl(env, path));
    if (FindMemberMark(env, path) != path.npos && !env.Exists(path)) {
      return Refuse(kCodeSideFile, ErrorCode::kNotFound,
                    StrCat("side file ", path, " cannot be a member. Unpack the archive first"));
    }
    const StoreCapabilities& store = CapabilitiesOf(path);
    if (store.has_revisions) {
      MR_ASSIGN_OR_RETURN(path, env.PinRevision(path));
    }
    const Result<FileStat> stat = env.Stat(path);
    if (store.is_web && !store.has_revisions) {
      if (!stat) return Refuse(kCodeSideFile, stat.error().code, "side file " + stat.error().text);
      config.labels[kSideVersionLabel + name] = ToHex64(Hash64(stat->etag));
    }
    // Only the job knows whether a directory or a pattern will do: see CheckSideTables().
    const bool may_be_table =
        stat ? stat->is_directory : MayBeSidePattern(path) || FindLakeSnapshotName(env, path);
    if (!stat && stat.error().code == ErrorCode::kPermission && !may_be_table)
      return Refuse(kCodeSideFile, stat.error().code, "side file " + stat.error().text);
    if (!((stat && stat->is_regular) || may_be_table) || DependsOnProcess(path)) {
      return Refuse(
          kCodeSideFile, ErrorCode::kNotFound,
          StrCat("side file ", path, " (-f ", name, "=…) does not exist or is not a file."));
    }
  }
  return {};
}

Status AddInputLists(Env& env, const Settings& settings, const std::string& option, char end,
                     std::vector<InputPattern>& inputs) {
  const std::string base = end == '\n' ? HideUrl(settings.Get("input-base")) : "";
  if (!base.empty() && !settings.Has(option))
    return Fail(ErrorCode::kInvalidArgument, StrCat("--input-base ", base, " needs --input-list"));
  for (const std::string& given : settings.All(option)) {
    const std::string file = HideUrl(given);
    MR_ASSIGN_OR_RETURN(const std::string path, OfOption(option, DataPath(file)));
    Result<std::vector<InputPattern>> listed = ReadInputList(env, {path, base}, end);
    if (!listed) return Fail(InContext(StrCat("--", option, " ", file), listed.error()));
    std::move(listed->begin(), listed->end(), std::back_inserter(inputs));
  }
  return {};
}

Status AddInput(RunOptions& options, const Result<InputPattern>& input) {
  if (!input) return Fail(WithPrefix("input ", input.error()));
  options.inputs.push_back(*input);
  return {};
}

Status ReadInputs(Env& env, const Settings& settings, const std::vector<std::string>& arguments,
                  RunOptions& options) {
  std::vector<std::string> plain(arguments.begin() + (arguments.empty() ? 0 : 1), arguments.end());
  if (plain.empty() && !NamesInputs(settings)) plain = settings.All("inputs");
  for (const std::string& text : plain) {
    if (text == "-")
      options.stdin_is_input = true;
    else
      MR_RETURN_IF_ERROR(AddInput(options, ParseDataPath(text).map([&](const auto&) {
        return InputPattern{HideUrl(text), ""};
      })));
  }
  for (const std::string& text : settings.All("input")) {
    if (text == "-")
      options.stdin_is_input = true;
    else
      MR_RETURN_IF_ERROR(AddInput(options, ParseTaggedInput(env, text, '=')));
  }
  MR_RETURN_IF_ERROR(AddInputLists(env, settings, "input-list", '\n', options.inputs));
  MR_RETURN_IF_ERROR(AddInputLists(env, settings, "input-list0", '\0', options.inputs));
  if (options.inputs.empty() && !options.stdin_is_input) {
    return Fail(ErrorCode::kInvalidArgument,
                "no INPUT was given: name a file, a directory or a pattern");
  }
  return {};
}

// Each URL costs a request at submission, and N files hold N records unless some are empty.
void DropUrlsBeyondLimit(Env& env, RunOptions& options) {
  const wire::ReadingConfig& reading = options.config.reading;
  if (reading.limit == 0 || !reading.where.empty()) return;
  const uint64_t most = std::max<uint64_t>(reading.limit, 100);
  for (const InputPattern& input : std::exchange(options.inputs, {})) {
    Result<InputAlternatives> all;
    if (CapabilitiesOf(input.text).is_web) all = ExpandInputBraces(env, input.text);
    if (!all || !all->has_range) all = InputAlternatives{{input.text}};
    for (const auto& text : all->texts)
      options.inputs.push_back({text, input.tag, input.is_listed});
  }
  std::map<std::string, uint64_t> by_tag;
  const size_t dropped = std::erase_if(options.inputs, [&](const InputPattern& input) {
    return CapabilitiesOf(input.text).is_web && ++by_tag[input.tag] > most;
  });
  if (dropped > 0)
    PrintError(StrCat("mrsubmit: --limit takes its records from only the first ", most, " URLs\n"));
}

// The value of an option that may stand alone, such as --local and --local=4. None if the option
// was not given or a file says "false"; an empty string if it stands alone. 0 is a value and never
// means "no".
std::optional<std::string> OptionalValue(const Settings& settings, std::string_view name) {
  const std::string text = settings.Get(name, "false");
  if (text == "auto" || text == "true") return "";
  return text == "false" || text == "off" || text == "no" ? std::nullopt : std::optional(text);
}

// In `--local 2`, the option stands alone, and 2 is taken for the plugin or for an input.
Status CheckNoDetachedValue(Env& env, const Settings& settings,
                            const std::vector<std::string>& arguments) {
  for (const JobOption& row : JobOptions()) {
    const Option& option = row.option;
    if (option.kind != OptionKind::kOptionalValue || settings.Get(option.name) != "auto") continue;
    for (size_t i = 0; i < arguments.size(); ++i) {
      const std::string& word = arguments[i];
      // A plugin may well be named like a choice, and need not be in this directory.
      const bool is_value = option.choices.empty() ? ParseNumber(option.range, word).has_value()
                                                   : i > 0 && IsChoice(option.choices, word);
      if (!is_value || env.Exists(word)) continue;
      return Fail(ErrorCode::kNotFound,
                  StrCat("there is no file '", word, "'. If that is the value of --", option.name,
                         ", write --", option.name, "=", word));
    }
  }
  return {};
}

// Call it after the numbers and the labels have been read.
Status ReadSizingOptions(const Settings& settings, RunOptions& options) {
  options.split_given = settings.Get("split-size", "auto") != "auto";
  // Files and --like give a split size to any job, and a chain has other stages that need one.
  if (options.config.splits.per_file && options.split_given && options.then.empty() &&
      settings.values().at("split-size").origin == "--split-size") {
    return Fail(ErrorCode::kInvalidArgument,
                "--per-file and --split-size cannot be combined: each task reads one whole file");
  }
  if (settings.Get("reducers", "auto") != "auto")
    options.reducers = options.config.shuffle.reducers;
  options.reducers_typed = settings.IsOnCommandLine("reducers");
  // --like gives every job the default.
  options.task_memory_given =
      settings.IsOnCommandLine("task-memory") ||
      options.config.limits.task_memory_bytes != wire::JobLimits().task_memory_bytes;
  // The printed command of a broadcast join has its plan and -r 0, but each job is planned anew.
  const std::string plan = StrCat(wire::kHotKeysParam, "=", wire::kBroadcastPrefix);
  const auto is_plan = [&](const std::string& param) { return param.starts_with(plan); };
  if (std::erase_if(options.params, is_plan) > 0 && options.reducers == 0u)
    options.reducers.reset();
  if (settings.Has("part-size")) {
    MR_ASSIGN_OR_RETURN(const uint64_t bytes, settings.Number(JobOptionNamed("part-size").option));
    options.config.labels[kPartSizeLabel] = StrCat(bytes);
  }
  if (settings.Has("expect-slots")) {
    MR_ASSIGN_OR_RETURN(const uint64_t slots,
                        settings.Number(JobOptionNamed("expect-slots").option));
    options.expected_slots = static_cast<uint32_t>(slots);
  }
  return {};
}

Status ReadWatching(const Settings& settings, RunOptions& options) {
  MR_ASSIGN_OR_RETURN(const size_t interrupt,
                      settings.Choice(JobOptionNamed("on-interrupt").option));
  options.on_interrupt = static_cast<OnInterrupt>(interrupt);
  options.detach = settings.Flag("detach");
  options.open_page = settings.Flag("open");
  options.dry_run = settings.Flag("dry-run");
  options.keep_stages = settings.Flag("keep-stages");
  options.resume = settings.Flag("resume");
  MR_ASSIGN_OR_RETURN(const size_t calls, settings.Choice(JobOptionNamed("saved-calls").option));
  options.saved_calls = static_cast<SavedCalls>(calls);
  if (settings.Has("wait-timeout")) {
    MR_ASSIGN_OR_RETURN(const int64_t timeout, settings.DurationMs("wait-timeout", 0));
    options.wait_timeout_ms = timeout;
  }
  if (const std::optional<std::string> local = OptionalValue(settings, "local")) {
    options.local_slots = 0;
    if (*local == "0")
      return Fail(ErrorCode::kInvalidArgument,
                  "--local=0: the minimum is 1 slot; omit =0 for one per CPU");
    if (!local->empty()) {
      const Result<uint64_t> slots = ParseNumber(JobOptionNamed("local").option.range, *local);
      if (!slots) return settings.Wrong("local", slots.error().text);
      options.local_slots = static_cast<uint32_t>(*slots);
    }
  }
  if (const std::optional<std::string> echo = OptionalValue(settings, "echo")) {
    Settings given;
    given.AddWeaker("echo", {{echo->empty() ? "all" : *echo}, "--echo"});
    MR_ASSIGN_OR_RETURN(const size_t what, given.Choice(JobOptionNamed("echo").option));
    options.echo = static_cast<EchoWhat>(what);
  }
  return {};
}

// Refuses combinations of options that cannot work.
Status CheckCombinations(const RunOptions& options) {
  const bool local = options.local_slots.has_value();
  if (options.stdin_is_input && !local) {
    return Fail(ErrorCode::kInvalidArgument,
                "INPUT '-' (standard input) needs --local: remote workers cannot read it");
  }
  if (options.output == "-" && !local) {
    return Fail(ErrorCode::kInvalidArgument,
                "-o - needs --local; on a cluster, use -o DIR, then: mrsubmit cat DIR");
  }
  if (options.detach && options.config.limits.tie_ms > 0) {
    return Fail(ErrorCode::kInvalidArgument,
                "--tie and --detach cannot be combined: a tied job ends with this command");
  }
  if (options.echo.value_or(EchoWhat::kNone) != EchoWhat::kNone && !local) {
    return Fail(ErrorCode::kInvalidArgument,
                "--echo needs --local; on a cluster, use: mrsubmit logs TASK -f");
  }
  if (options.open_page && local) {
    return Fail(ErrorCode::kInvalidArgument,
                "--open needs a coordinator with a web page; a local job has none");
  }
  if (options.detach && local) {
    return Fail(ErrorCode::kInvalidArgument,
                "--detach and --local cannot be combined: the job runs inside this command");
  }
  if (!options.then.empty() && options.then.front().plugin.front() == ':' &&
      (options.plugin.empty() || options.plugin.front() == ':')) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--then ", options.then.front().plugin,
                       " means a job of the same plugin: name that plugin "
                       "instead of taking it from --like"));
  }
  if (options.detach && !options.then.empty()) {
    return Fail(
        ErrorCode::kInvalidArgument,
        "--detach and --then cannot be combined: mrsubmit starts each stage when the previous one "
        "has succeeded. Run the chain in the background instead (nohup, tmux, a batch system)");
  }
  if (options.keep_stages && (options.then.empty() || options.output == "-")) {
    return Fail(
        ErrorCode::kInvalidArgument,
        "--keep-stages needs a chain with an output directory: add --then PLUGIN and -o DIR");
  }
  if (options.output.empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                "no output was given: -o DIR, or -o - for standard output");
  }
  return {};
}

}  // namespace

Result<std::optional<uint32_t>> ParseReducers(const std::string& option, const std::string& text) {
  if (text == "auto") return std::nullopt;
  const Range& range = JobOptionNamed("reducers").option.range;
  const Result<uint64_t> number = ParseNumber(range, text);
  if (number) return static_cast<uint32_t>(*number);
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("--", option, ": '", text, "' is neither auto nor a number from ", range.min,
                     " to ", range.max));
}

bool NamesInputs(const Settings& settings) {
  return std::any_of(std::begin(kInputOptions), std::end(kInputOptions),
                     [&](std::string_view name) { return settings.Has(name); });
}

Status ReadJobFields(const Settings& settings, std::string_view command, wire::JobConfig& config) {
  for (const JobOption& row : JobOptions()) {
    const Option& option = row.option;
    if (!settings.Has(option.name) || !row.IsTakenBy(command) || row.traits.is_path) continue;
    // A file may give an empty list, which has no value.
    std::string text = settings.Get(option.name, option.kind == OptionKind::kFlag ? "false" : "");
    const JobField field = row.FieldIn(config);
    if (const auto* single = std::get_if<std::string*>(&field)) **single = text;
    if (const auto* list = std::get_if<std::vector<std::string>*>(&field))
      **list = settings.All(option.name);
    if (!NumberOf(row, config)) continue;
    if (option.kind == OptionKind::kOptionalValue) {
      const std::optional<std::string> given = OptionalValue(settings, option.name);
      if (!given) continue;
      text = given->empty() ? std::string(option.default_value) : *given;
    }
    const Status set = SetNumber(row, text, config);
    if (!set) return settings.Wrong(option.name, set.error().text);
  }
  return {};
}

Result<RunOptions> ReadRunOptions(Env& env, const Settings& settings,
                                  const std::vector<std::string>& arguments, bool is_pipeline) {
  RunOptions options;
  options.plugin = arguments.empty() ? settings.Get("plugin") : arguments.front();
  if (options.plugin.empty() && !settings.Has("like")) {
    return Fail(ErrorCode::kInvalidArgument,
                "no PLUGIN was given: mrsubmit run PLUGIN[:JOB] INPUT… -o OUTPUT");
  }
  MR_RETURN_IF_ERROR(CheckNoDetachedValue(env, settings, arguments));
  MR_RETURN_IF_ERROR(ReadInputs(env, settings, arguments, options));
  options.output = settings.Get("output");
  options.params = settings.All("param");
  MR_RETURN_IF_ERROR(ReadJobFields(settings, "run", options.config));
  DropUrlsBeyondLimit(env, options);
  MR_RETURN_IF_ERROR(settings.Choice(JobOptionNamed("isolation").option));
  options.combiner = settings.Get("combiner", "auto");
  options.output_format = settings.Get("output-format");
  if (settings.Has("result-format")) {
    MR_RETURN_IF_ERROR(settings.Choice(JobOptionNamed("result-format").option));
    options.earlier_format = options.output_format;
    options.output_format = settings.Get("result-format");
  }
  options.compression_given = settings.Has("compress-output");
  MR_RETURN_IF_ERROR(ReadWatching(settings, options));
  MR_ASSIGN_OR_RETURN(options.then, ReadStages(settings));
  MR_RETURN_IF_ERROR(CheckCombinations(options));
  wire::JobConfig& config = options.config;
  if (settings.Has("input-format")) {
    MR_RETURN_IF_ERROR(ParseInputFormat(settings.Get("input-format"), config.reading));
    options.input_format_given = true;
  }
  if (!config.writing.partition_by.empty()) config.writing.dataset_layout = true;
  MR_RETURN_IF_ERROR(ReadCsvOptions(settings, config));
  // A stage does this itself, because it may change the tags.
  if (!is_pipeline) MR_RETURN_IF_ERROR(MoveMemberPatterns(env, options.inputs, config.reading));
  MR_ASSIGN_OR_RETURN(options.input_compression,
                      ParseInputCompression(settings.Get("input-compression")));
  MR_RETURN_IF_ERROR(where::ParseConditions(config.reading.where));
  if (options.output != "-") {
    MR_ASSIGN_OR_RETURN(config.writing.output_dir, OfOption("output", OutputPath(options.output)));
    if (CapabilitiesOf(config.writing.output_dir).is_read_only) {
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat("--output: ", config.writing.output_dir,
                         " can only be read; write to a directory, to s3:// or to hdfs://"));
    }
  }
  if (settings.Has("job-dir")) {
    MR_ASSIGN_OR_RETURN(config.code.job_dir, OptionPath("job-dir", settings.Get("job-dir")));
    const Result<FileStat> stat = env.Stat(config.code.job_dir);
    if (!stat || !stat->is_directory) {
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat("--job-dir: ", config.code.job_dir, " is not a directory"));
    }
  }
  MR_ASSIGN_OR_RETURN(config.shuffle.copy_dir,
                      CheckCopyDir(env, settings.Get("copy-dir"), config.writing.output_dir));
  MR_ASSIGN_OR_RETURN(config.stores, StoresOf(settings));
  MR_ASSIGN_OR_RETURN(config.labels, Pairs(settings, "labels"));
  for (const auto& [name, value] : config.labels) {
    if (!IsReservedLabel(name)) continue;
    return Fail(
        ErrorCode::kInvalidArgument,
        StrCat("--labels: '", Printable(name),
               "' is reserved for pipelines; choose a name that does not begin with 'mr.'"));
  }
  MR_RETURN_IF_ERROR(ReadSizingOptions(settings, options));
  MR_ASSIGN_OR_RETURN(config.code.environment, ReadEnvironment(settings));
  AdaptInlineInput(config);
  MR_RETURN_IF_ERROR(ReadWarningOptions(env, settings, options));
  MR_RETURN_IF_ERROR(wire::ReadSecrets(settings.All("secret")));  // fail before any stage runs
  for (const std::string& name : settings.All("secret")) config.code.environment.erase(name);
  MR_RETURN_IF_ERROR(ReadSideFiles(env, settings, config));
  MR_ASSIGN_OR_RETURN(options.files, ReadShippedPaths(settings));
  return options;
}

std::map<std::string, Setting> SettingsOf(const wire::JobSpec& spec, const std::string& origin) {
  std::map<std::string, Setting> settings;
  const auto set = [&](std::string_view name, std::vector<std::string> values) {
    if (!values.empty()) settings[std::string(name)] = Setting{std::move(values), origin};
  };
  wire::JobConfig config = spec.config;
  std::erase_if(config.labels, [](const auto& label) { return IsReservedLabel(label.first); });
  const bool is_broadcast = wire::BroadcastOf(config).has_value();
  if (is_broadcast) config.code.params[wire::kHotKeysParam].clear();
  // The patterns of ARCHIVE!/PATTERN return to their inputs, so that new inputs replace them.
  wire::ReadingConfig of_inputs;
  for (const std::string& text : std::exchange(config.reading.members, {}))
    (IsTaggedPattern(text) ? of_inputs : config.reading).members.push_back(text);
  std::vector<std::string> inputs;
  for (size_t i = 0; i < spec.inputs.size(); ++i) {
    const std::string path = wire::InputNaming(spec.inputs, i);
    const std::string& tag = spec.inputs[i].tag;
    if (path.empty()) continue;
    const std::string input = tag.empty() ? path : StrCat(tag, "=", path);
    const std::vector<std::string> patterns = MemberPatterns(of_inputs, tag);
    if (patterns.empty()) inputs.push_back(input);
    for (const std::string& pattern : patterns) inputs.push_back(StrCat(input, "!", pattern));
  }
  set("input", inputs);
  for (const JobOption& row : JobOptions()) {
    if (row.traits.like) set(row.option.name, TextsOf(row, config));
  }
  if (is_broadcast) set("reducers", {"auto"});
  set("name", {WithoutStage(config)});
  if (config.labels.contains(kPartSizeLabel)) set("part-size", {StrCat(PartBytesOf(config))});
  return settings;
}

Result<std::string> OutputPath(std::string_view text) {
  MR_ASSIGN_OR_RETURN(std::string path, DataPath(text));
  if (IsLocalPath(path) || !CapabilitiesOf(path).can_list) return path;
  while (path.ends_with('/') && !ParseLocation(path)->path.empty()) path.pop_back();
  return path;
}

Status CheckOutput(Env& env, const std::string& output_dir, bool overwrite, uint32_t stages) {
  const Result<FileStat> stat = env.Stat(output_dir);
  if (!stat) {
    if (stat.error().code == ErrorCode::kNotFound) return {};
    return Fail(stat.error());
  }
  if (!stat->is_directory) {
    return Refuse(kCodeOutputExists, ErrorCode::kAlreadyExists,
                  StrCat(output_dir, " exists and is not a directory. Choose another -o."));
  }
  MR_ASSIGN_OR_RETURN(const OutputContents contents, InspectOutput(env, output_dir, stages));
  if (overwrite) {
    const Status replaceable = CheckReplaceable(output_dir, contents);
    if (replaceable) return {};
    return Refuse(kCodeOutputExists, replaceable.error().code, replaceable.error().text);
  }
  if (!contents.foreign.empty()) {
    return Refuse(
        kCodeOutputExists, ErrorCode::kAlreadyExists,
        StrCat(output_dir, " exists and holds ", NameSome(contents.foreign),
               ". Choose another -o (--overwrite replaces only the output of an earlier job)."));
  }
  const std::vector<std::string>& names = contents.own;
  if (names.empty()) return {};
  if (std::all_of(names.begin(), names.end(),
                  [](const auto& name) { return name.starts_with("_stage"); })) {
    return Refuse(kCodeOutputExists, ErrorCode::kAlreadyExists,
                  StrCat(output_dir, " holds ", Join(names, ", "),
                         " of an unfinished chain. Choose another -o, or --overwrite to "
                         "replace everything."));
  }
  return Refuse(kCodeOutputExists, ErrorCode::kAlreadyExists,
                StrCat(output_dir, " exists and holds ", Counted(names.size(), "file"),
                       ". Choose another -o, or --overwrite to replace it when the job succeeds."));
}

}  // namespace mr::submit
