// test: checks the laws of a job on the beginning of real input. `mrtask test` does the work
// (common/wire/law_check.h).
#include <algorithm>

#include "common/base/location.h"
#include "common/base/strings.h"
#include "common/io/given_file.h"
#include "common/io/paths.h"
#include "common/options/input_format.h"
#include "common/options/job_options.h"
#include "common/wire/codec.h"
#include "common/wire/diagnose.h"
#include "common/wire/tables.h"
#include "submit/commands/commands.h"
#include "submit/local/child_process.h"
#include "submit/local/run_directory.h"
#include "submit/request/failing_input.h"
#include "submit/request/lake_side_tables.h"
#include "submit/request/table_job.h"
#include "submit/stages/run_job.h"
#include "submit/views/counter_text.h"
#include "submit/views/law_report.h"
#include "submit/views/line_diff.h"

namespace mr::submit {
namespace {

constexpr uint64_t kExpectedBytesMax = 256u << 20;
constexpr size_t kDiffLinesMax = 40;
// The check ends hung user code itself (--timeout).
constexpr Duration kCheckTime = std::chrono::hours(24);
constexpr std::string_view kSampleDirectory = "sample";

// ---- the order

// The directory "sample" beside the plugin, or beside the directory that it was built in.
std::optional<std::string> FindSample(Env& env, const std::string& plugin) {
  const std::string folder = ParentPath(plugin);
  for (const std::string& parent : {folder, ParentPath(folder)}) {
    const std::string sample = JoinPath(parent, kSampleDirectory);
    if (const Result<FileStat> stat = env.Stat(sample); stat && stat->is_directory) return sample;
  }
  return std::nullopt;
}

// The options of `run --local -o -` with the same plugin, inputs and parameters, so that both
// accept and refuse the same.
Result<RunOptions> ReadAsRun(Invocation& in) {
  Settings settings = in.settings;
  settings.Replace("output", {{"-"}, ""});
  settings.Replace("local", {{"1"}, ""});
  std::vector<std::string> arguments = in.arguments;
  if (arguments.size() == 1 && !settings.Has("input")) {
    const std::optional<std::string> sample = FindSample(in.env, arguments.front());
    if (!sample) {
      return Fail(kUsage, StrCat("no INPUT was given, and there is no directory '",
                                 kSampleDirectory, "' beside the plugin"));
    }
    arguments.push_back(*sample);
  }
  Result<RunOptions> options = ReadRunOptions(in.env, settings, arguments);
  if (!options && options.error().code == ErrorCode::kInvalidArgument)
    options.error().code = kUsage;
  return options;
}

// The test host opens files, like the plugin's own tests.
Status CheckOnlyFiles(const wire::JobSpec& spec) {
  std::vector<std::string> paths;
  for (const wire::InputFile& input : spec.inputs) {
    if (!CapabilitiesOf(input.path).is_generated) paths.push_back(input.path);
  }
  for (const auto& [name, path] : spec.config.code.side_files) paths.push_back(path);
  const auto remote = std::find_if(paths.begin(), paths.end(),
                                   [](const std::string& path) { return !IsLocalPath(path); });
  if (remote == paths.end()) return {};
  return Fail(
      ErrorCode::kInvalidArgument,
      StrCat(*remote, " is in a store, but tests read only files: copy a part of it first"));
}

Result<wire::JobSpec> MakeSpec(const Invocation& in, const RunOptions& options,
                               const CheckedPlugin& plugin, const std::string& directory) {
  Env& env = in.env;
  std::vector<InputPattern> patterns = options.inputs;
  if (options.stdin_is_input) {
    MR_ASSIGN_OR_RETURN(std::string path, SpoolStdin(env, directory));
    patterns.push_back({std::move(path), ""});
  }
  const RowReading reading = RowReadingOf(plugin.job, options.config);
  MR_ASSIGN_OR_RETURN(SelectedInputs inputs, ListInputs(in, patterns, reading, options, ""));
  MR_ASSIGN_OR_RETURN(wire::JobSpec spec,
                      BuildSpec(options, plugin.job, plugin.copy.source(), plugin.copy.sha256(),
                                std::move(inputs.files), ClusterSize{1, true}));
  MR_RETURN_IF_ERROR(CheckOnlyFiles(spec));
  spec.config.plan.condition_types = inputs.condition_types;
  if (InfersColumns(plugin.job))
    DecidePartitionTypes(env, spec.inputs, inputs.skipped, spec.config.plan);
  MR_RETURN_IF_ERROR(JudgeInputs(env, options.input_compression, spec));
  spec.config.code.plugin_build = BuildOf(plugin.info, plugin.job);
  return spec;
}

// Refuses what `run` would refuse.
Status CheckTestedTables(const Invocation& in, wire::JobSpec& spec, const PluginJob& job) {
  MR_RETURN_IF_ERROR(PinLakeSideTables(in.env, job, spec.config));
  MR_ASSIGN_OR_RETURN(const auto side_warnings, CheckSideTables(in.env, job, spec));
  in.console.Warn(side_warnings);
  if (!wire::ReadsTables(spec.config.reading)) {
    if (!in.settings.Has("input-format") || HasCustomEnds(spec.config.reading.input_format))
      return {};
    return in.settings.Wrong("input-format", "must be stanzas, lines:N, start:… or delimited:…");
  }
  MR_ASSIGN_OR_RETURN(const TableCheck check, CheckInputColumns(job, spec));
  in.console.Warn(check.warnings);
  return {};
}

// --update must not replace a file that the job reads.
Status CheckExpected(const Invocation& in, const wire::JobSpec& spec, const std::string& plugin) {
  if (!in.settings.Flag("update")) return {};
  std::vector<std::string> read = {plugin};
  for (const wire::InputFile& input : spec.inputs) read.push_back(input.path);
  for (const auto& [name, path] : spec.config.code.side_files) {
    MR_ASSIGN_OR_RETURN(const auto parts, ListPinnedSideTable(in.env, spec.config.plan, path));
    for (const wire::InputFile& part : parts) read.push_back(part.path);
  }
  MR_ASSIGN_OR_RETURN(const std::string expected, AbsolutePath(in.settings.Get("expect")));
  const auto is_expected = [real = RealPath(expected)](const std::string& path) {
    return RealPath(path) == real;
  };
  if (std::none_of(read.begin(), read.end(), is_expected)) return {};
  return in.settings.Wrong("expect", StrCat(expected,
                                            " is read by the job, so --update would "
                                            "destroy it"));
}

// `directory`: for files that only this process needs.
Result<wire::LawOrder> MakeOrder(const Invocation& in, wire::JobSpec spec,
                                 const std::string& directory) {
  wire::LawOrder order;
  MR_ASSIGN_OR_RETURN(order.first_seed, NumberOption(in, "seed"));
  MR_ASSIGN_OR_RETURN(const uint64_t rounds, NumberOption(in, "rounds"));
  order.rounds = static_cast<uint32_t>(rounds);
  MR_ASSIGN_OR_RETURN(order.sample_bytes, NumberOption(in, "sample"));
  MR_ASSIGN_OR_RETURN(const uint64_t timeout_ms, NumberOption(in, "timeout"));
  order.timeout_ms = static_cast<int64_t>(timeout_ms);
  const std::string base = in.settings.Get("failing-input", "mr-failing-input.txt");
  std::vector<std::string> inputs;
  for (const wire::InputFile& input : spec.inputs) inputs.push_back(input.path);
  for (const wire::InputFile& input : spec.inputs) {
    std::string& path = order.failing_inputs[input.tag];
    if (path.empty()) path = FailingInputPath(in.env, base, input.tag, inputs);
  }
  if (in.settings.Has("expect")) order.output_path = JoinPath(directory, "output");
  order.config = std::move(spec.config);
  order.inputs = std::move(spec.inputs);
  return order;
}

// ---- the check

Result<wire::LawReport> Check(Env& env, const PluginCopy& plugin, const wire::LawOrder& order,
                              const std::string& directory) {
  const std::string order_path = JoinPath(directory, "order");
  const std::string report_path = JoinPath(directory, "report");
  MR_RETURN_IF_ERROR(ReplaceFile(env, order_path, wire::Encode(order)));
  MR_ASSIGN_OR_RETURN(const std::string program, SiblingProgram("mrtask"));
  MR_ASSIGN_OR_RETURN(const std::string copy, plugin.path());
  MR_ASSIGN_OR_RETURN(const CapturedRun run,
                      RunCaptured({program, "test", copy, "--name", BaseName(plugin.source()),
                                   "--order", order_path, "--report", report_path},
                                  kCheckTime));
  if (run.exit_code != 0) {
    constexpr std::string_view kPrefix = "mrtask: ";
    std::string_view text = Trim(run.err);
    if (text.starts_with(kPrefix)) text.remove_prefix(kPrefix.size());
    return Fail(ErrorCode::kInvalidArgument,
                text.empty() ? StrCat("mrtask test ended with exit code ", run.exit_code)
                             : std::string(text));
  }
  MR_ASSIGN_OR_RETURN(const std::string bytes,
                      ReadWholeFile(env, report_path, wire::kMaxMessageBytes));
  return wire::Decode<wire::LawReport>(bytes);
}

// ---- the result

// Writes the smallest failing input. Returns the inputs to name in messages: `given`, if all
// records or all files are needed.
Result<std::vector<InputPattern>> KeepFailingInputs(Env& env, const PluginJob& job,
                                                    const wire::LawOrder& order,
                                                    const wire::LawReport& report,
                                                    const std::vector<InputPattern>& given) {
  const bool all = report.failing_records == report.records ||
                   report.failing_files.size() == order.inputs.size();
  if (all && !given.empty()) return given;
  std::vector<InputPattern> kept;
  for (const wire::FailingInput& input : report.failing_inputs) {
    const std::string& path = order.failing_inputs.at(input.tag);
    MR_RETURN_IF_ERROR(WriteFailingInput(env, path, input.text));
    kept.push_back({path, input.tag});
  }
  for (const wire::InputFile& file : order.inputs) {
    const std::vector<std::string>& names = report.failing_files;
    if (std::find(names.begin(), names.end(), file.path) == names.end()) continue;
    const InputPattern input{wire::InputNaming({file}, 0), file.tag};
    if (file.table.empty() || std::ranges::count(kept, input) == 0) kept.push_back(input);
  }
  // The job is refused without an input for each of its tags.
  for (const InputTagInfo& tag : job.input_tags) {
    if (!tag.required || std::ranges::count(kept, tag.name, &InputPattern::tag) > 0) continue;
    const std::string& path = order.failing_inputs.at(tag.name);
    MR_RETURN_IF_ERROR(WriteFailingInput(env, path, ""));
    kept.push_back({path, tag.name});
  }
  return kept;
}

// The command that shows the finding in one round. `needs_expect`: only if it runs all of the
// input. `has_headers`: `inputs` have the rows that --skip-header leaves out. `is_csv`: they need
// --input-format csv. `are_original`: --where and --csv-escape have not been applied to them.
std::string CommandAgain(const Invocation& in, const std::vector<InputPattern>& inputs,
                         uint64_t seed, bool needs_expect, bool has_headers, bool is_csv,
                         bool are_original) {
  std::vector<std::string> words = {"mrsubmit", "test", ShellWord(in.arguments.front())};
  for (const InputPattern& input : inputs) {
    if (!input.tag.empty()) words.emplace_back("-I");
    words.push_back(ShellWord(input.tag.empty() ? input.text : StrCat(input.tag, "=", input.text)));
  }
  std::vector<std::string_view> options;
  for (const JobOption& row : JobOptions()) {
    const std::string_view name = row.option.name;
    if (!row.IsTakenBy("test") || IsChoice("input|skip-header|where|csv-escape|members", name))
      continue;
    if (row.option.needs_value())
      options.push_back(name);
    else if (in.settings.Flag(name))
      words.push_back(StrCat("--", name));
  }
  options.insert(options.end(), {"sample", "timeout"});
  if (is_csv) words.emplace_back("--input-format csv");
  if (!IsChoice("csv|files|rows|lines|blocks", in.settings.Get("input-format")))
    options.push_back("input-format");
  if (has_headers) options.push_back("skip-header");
  if (are_original) options.insert(options.end(), {"where", "csv-escape", "members"});
  if (needs_expect) options.push_back("expect");
  for (const std::string_view option : options) {
    for (const std::string& value : in.settings.All(option)) {
      words.push_back(StrCat("--", option));
      words.push_back(ShellWord(value));
    }
  }
  words.push_back(StrCat("--seed ", seed, " --rounds 1"));
  return Join(words, " ");
}

std::vector<std::string_view> SortedLines(std::string_view text) {
  if (text.ends_with('\n')) text.remove_suffix(1);
  std::vector<std::string_view> lines;
  if (!text.empty()) lines = Split(text, '\n');
  std::sort(lines.begin(), lines.end());
  return lines;
}

// Compares the output with the file that --expect names, or writes it there. Returns the
// difference.
Result<std::string> CompareExpected(const Invocation& in, const std::string& output_path) {
  const std::string name = in.settings.Get("expect");
  MR_ASSIGN_OR_RETURN(const std::string path, AbsolutePath(name));
  MR_ASSIGN_OR_RETURN(const std::string output,
                      ReadWholeFile(in.env, output_path, kExpectedBytesMax));
  const Result<std::string> expected = ReadWholeFile(in.env, path, kExpectedBytesMax);
  if (in.settings.Flag("update")) {
    if (!expected && expected.error().code != ErrorCode::kNotFound) return Fail(expected.error());
    if (expected && *expected == output) return "";
    MR_RETURN_IF_ERROR(RewriteGivenFile(in.env, path, output));
    in.console.Note(StrCat(name, " now has the output of this job"));
    return "";
  }
  if (!expected) {
    return Fail(expected.error().code,
                StrCat("--expect: ", expected.error().text, "; --update writes it"));
  }
  return SortedLinesDiff(SortedLines(*expected), SortedLines(output), name, "this job",
                         kDiffLinesMax);
}

// Says how to find memory errors, which change an output only sometimes.
void TellSanitizer(const Invocation& in, const PluginInfo& plugin, bool failed) {
  if (plugin.HasFlag("asan") || plugin.HasFlag("tsan") || in.console.json()) return;
  if (!failed && in.console.verbose() == 0) return;
  in.console.Note(
      "to find memory errors, test a plugin that was built with "
      "g++ -std=c++20 -shared -fPIC -O1 -g -fsanitize=address,undefined");
}

// ---- the command

// Everything that is known before the plugin's code runs.
struct PreparedTest {
  CheckedPlugin plugin;
  std::vector<InputPattern> inputs;  // as given; none if they include standard input
  wire::LawOrder order;
  std::string directory;  // of this process
};

Step<PreparedTest> PrepareTest(const RunSite& site) {
  Invocation& in = site.in;
  const Result<RunOptions> options = ReadAsRun(in);
  if (!options) return StopBefore(in, options.error());
  Step<CheckedPlugin> plugin = CheckPlugin(site, *options);
  if (!plugin) return tl::unexpected(plugin.error());
  const Result<std::string> directory = MakeRunDirectory();
  if (!directory) return StopBefore(in, directory.error());
  Result<wire::JobSpec> spec = MakeSpec(in, *options, *plugin, *directory);
  if (!spec) return StopBefore(in, spec.error());
  const Status tables = CheckTestedTables(in, *spec, plugin->job);
  if (!tables) return StopBefore(in, tables.error());
  const Status expected = CheckExpected(in, *spec, plugin->copy.source());
  if (!expected) return StopBefore(in, expected.error());
  Result<wire::LawOrder> order = MakeOrder(in, std::move(*spec), *directory);
  if (!order) return StopBefore(in, order.error());
  return PreparedTest{std::move(*plugin),
                      options->stdin_is_input ? std::vector<InputPattern>() : options->inputs,
                      std::move(*order), *directory};
}

// Adds what is outside of the check itself: the files for the user, and the comparison with the
// expected output.
Status Complete(const Invocation& in, const PluginJob& job, const std::vector<InputPattern>& given,
                LawResult& result) {
  const wire::LawReport& report = result.report;
  if (report.finding) {
    Result<std::vector<InputPattern>> inputs =
        KeepFailingInputs(in.env, job, result.order, report, given);
    if (!inputs) {
      in.console.Warn(wire::Diagnose<"failing-input-unwritten">(inputs.error().text));
      inputs = given;
    }
    for (const InputPattern& input : *inputs) result.failing_inputs.push_back(input.text);
    const bool needs_expect = in.settings.Has("expect") && report.failing_inputs.empty();
    const wire::JobConfig& config = result.order.config;
    const bool are_own = report.failing_inputs.empty() || report.failing_records == report.records;
    // Otherwise the smallest input of a table is JSON lines.
    const bool is_csv_table =
        config.reading.column.empty() &&
        std::ranges::all_of(result.order.inputs, [&](const wire::InputFile& file) {
          return wire::IsCsvTable(config.reading, file.path) &&
                 wire::HasOwnRows(config.reading, file);
        });
    const bool has_headers =
        config.reading.input_format == wire::InputFormat::kCsv || is_csv_table || are_own;
    result.again = CommandAgain(in, *inputs, report.finding->seed, needs_expect, has_headers,
                                are_own ? config.reading.all_csv : is_csv_table, are_own);
  } else if (!result.order.output_path.empty()) {
    MR_ASSIGN_OR_RETURN(result.difference, CompareExpected(in, result.order.output_path));
  }
  return {};
}

}  // namespace

int TestCommand(Invocation& invocation) {
  if (invocation.settings.Flag("update") && !invocation.settings.Has("expect"))
    return UsageStop(invocation, "--update needs --expect FILE");
  EventSource events(invocation.console);
  events.SetDeparture({Duration::zero(), "interrupted", std::nullopt});
  const Step<PreparedTest> prepared =
      PrepareTest(RunSite{.in = invocation, .events = events, .sanitized = Sanitized::kAccept});
  if (!prepared) return prepared.error();
  const auto& [plugin, inputs, order, directory] = *prepared;
  const Console& console = invocation.console;

  const Result<wire::LawReport> report = Check(invocation.env, plugin.copy, order, directory);
  if (!report) return StopBefore(invocation, report.error()).value();
  LawResult result{order, *report};
  if (const Status complete = Complete(invocation, plugin.job, inputs, result); !complete)
    return StopBefore(invocation, complete.error()).value();
  console.Out(console.json() ? DumpJson(LawJson(result)) + "\n"
                             : LawText(result, console.out_style()));
  console.Warn(wire::DiagnosticsInCounters(report->counters));
  const auto slow = TellUnoptimized(plugin.info, plugin.copy.source());
  console.Warn(slow);
  TellSanitizer(invocation, plugin.info, !result.ok());
  return result.ok() ? kExitDone : kExitFailed;
}

}  // namespace mr::submit
