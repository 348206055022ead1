// mrtask: hosts a plugin. As a child of mrworker, it runs attempts (--link-fd). As a tool, it
// describes or samples a plugin without risk to the program that calls it, and reads tables.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "common/base/clock.h"
#include "common/base/exit_codes.h"
#include "common/base/logging.h"
#include "common/base/open_files.h"
#include "common/base/output.h"
#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "common/daemon/daemon_options.h"
#include "common/io/env.h"
#include "common/io/private_files.h"
#include "common/json/diagnostics.h"
#include "common/options/version.h"
#include "common/output/part_reader.h"
#include "common/output/receipt_tables.h"
#include "common/output/signing_key.h"
#include "common/store/credentials.h"
#include "common/store/store_env.h"
#include "common/store/store_secrets.h"
#include "common/wire/codec.h"
#include "common/wire/diagnose.h"
#include "common/wire/key_sample.h"
#include "common/wire/result_diagnostics.h"
#include "worker/diagnosis/autopsy.h"
#include "worker/diagnosis/compare_maps.h"
#include "worker/input/decode_ahead.h"
#include "worker/plugin/app_library.h"
#include "worker/plugin/describe.h"
#include "worker/plugin/elf_file.h"
#include "worker/plugin/global_variables.h"
#include "worker/plugin/sanitizer.h"
#include "worker/process/limits.h"
#include "worker/table/input_warnings.h"
#include "worker/table/text/result_table.h"
#include "worker/task/attempt/attempt_runner.h"
#include "worker/task/attempt/job_files.h"
#include "worker/task/attempt/serve.h"
#include "worker/task/attempt/task_secrets.h"
#include "worker/task/tools/brief_reads.h"
#include "worker/task/tools/capsule.h"
#include "worker/task/tools/collect.h"
#include "worker/task/tools/law_check.h"
#include "worker/task/tools/replay.h"
#include "worker/task/tools/sample.h"
#include "worker/task/tools/table_conditions.h"
#include "worker/task/tools/table_inspect.h"
#include "worker/task/tools/table_members.h"
#include "worker/task/tools/table_optional.h"
#include "worker/task/tools/table_pieces.h"
#include "worker/task/tools/table_print.h"
#include "worker/userjob/crash_handler.h"
#include "worker/userjob/fork_guard.h"

namespace mr::worker {
namespace {

struct Options {
  int link_fd = -1;
  int black_box_fd = -1;
  int parent_pid = 0;
  UserRules users;
  std::string plugin;
  std::string shown_name;
  std::string source;
  std::string spec;
  std::string order;
  std::string report;
  std::string capsule;
  std::string earlier;
  std::string action;
  std::string columns;
  uint64_t limit = UINT64_MAX;
  bool here = false;
  bool json = false;
  bool sanitized = false;
  bool silent = false;
  bool version = false;
};

// Redirects stdout to stderr while a plugin is loaded, so that the output of its static
// constructors does not mix with this program's.
class StdoutAside {
 public:
  StdoutAside() : saved_(::dup(STDOUT_FILENO)) { ::dup2(STDERR_FILENO, STDOUT_FILENO); }
  ~StdoutAside() {
    std::fflush(stdout);
    if (saved_ < 0) return;
    ::dup2(saved_, STDOUT_FILENO);
    ::close(saved_);
  }
  StdoutAside(const StdoutAside&) = delete;
  StdoutAside& operator=(const StdoutAside&) = delete;

  // Writes a short text to the real stdout.
  void Print(std::string_view text) const {
    [[maybe_unused]] const ssize_t written = ::write(saved_, text.data(), text.size());
  }

 private:
  int saved_;
};

int Refuse(std::string_view text) {
  PrintError(StrCat("mrtask: ", text, "\n"));
  return kExitCannotStart;
}

// Runs this program again if the plugin of its worker's job was built with a sanitizer. If that is
// not possible, the plugin gate refuses the plugin.
void PreloadForJob(FrameSocket& link, char* const* arguments) {
  if (!link.Peek()) return;
  const SealedFile plugin(link.TakeDescriptor());
  if (plugin.empty()) return;
  [[maybe_unused]] const Status ready = PreloadSanitizers(PosixEnv(), plugin.path(), arguments);
}

int Serve(const Options& options, char* const* arguments) {
  if (!IsolateProcess(options.parent_pid)) return 0;
  std::setvbuf(stdout, nullptr, _IOLBF, 0);  // a pipe to the worker: lines should survive a crash
  auto black_box = MapBlackBox(options.black_box_fd);
  if (!black_box) return Refuse(black_box.error().text);
  (*black_box)->sanitized = PreloadedSanitizers() != 0 ? 1 : 0;
  if ((*black_box)->sanitized == 0) InstallCrashHandler(**black_box);
  WatchForks();
  WatchIdleSlot(&(*black_box)->idle_slot);
  FrameSocket link(options.link_fd);
  PreloadForJob(link, arguments);
  // Programs that user code starts do not inherit the descriptors.
  ::close(options.black_box_fd);
  ::fcntl(options.link_fd, F_SETFD, FD_CLOEXEC);
  const SystemClock clock;
  const Status served = ServeAttempts(PrivateEnv(), clock, link, **black_box, options.users);
  if (served) return 0;
  if (served.error().code == ErrorCode::kUnavailable) return 0;  // the worker is gone
  if (served.error().code == ErrorCode::kNotFound) return kExitLinkClosed;
  PrintError(StrCat("mrtask: ", served.error().text, "\n"));
  return kExitBug;
}

// Serves one request. The link to the worker is standard input.
int Help(const Options& options, Status (*serve)(Env&, FrameSocket&)) {
  if (!IsolateProcess(options.parent_pid)) return 0;
  FrameSocket link(STDIN_FILENO);
  const Status served = serve(PosixEnv(), link);
  return served ? 0 : Refuse(served.error().text);
}

std::string ShownName(const Options& options) {
  return options.shown_name.empty() ? BaseName(options.plugin) : options.shown_name;
}

int Describe(const Options& options) {
  Result<std::unique_ptr<AppLibrary>> app = [&] {
    const StdoutAside aside;
    return AppLibrary::Load(PosixEnv(), options.plugin, ShownName(options));
  }();
  if (!app) return Refuse(app.error().text);
  const std::string& path = options.source.empty() ? options.plugin : options.source;
  const Result<ElfFile> elf = ElfFile::Open(PosixEnv(), options.plugin);
  Print(StrCat(DescribeJson(**app, path, elf ? elf->BuildId() : "", !options.json,
                            !elf || MayHaveGlobalVariables(*elf)),
               "\n"));
  return 0;
}

// A directory that is removed with this object.
class Scratch {
 public:
  // Makes it beside `file`, which is in a temporary directory of mrsubmit. That is removed even if
  // user code ends this process.
  static Result<Scratch> MakeBeside(const std::string& file) {
    return CreateTemporaryDirectory(JoinPath(ParentPath(file), "mrtask-"))
        .map([](std::string path) { return Scratch(std::move(path)); });
  }
  Scratch(Scratch&& other) noexcept : path_(std::exchange(other.path_, "")) {}
  Scratch& operator=(Scratch&&) = delete;
  ~Scratch() {
    if (!path_.empty()) PosixEnv().RemoveTree(path_);
  }
  const std::string& path() const { return path_; }

 private:
  explicit Scratch(std::string path) : path_(std::move(path)) {}
  std::string path_;
};

Result<wire::LawReport> Test(const Options& options) {
  Env& env = PosixEnv();
  MR_ASSIGN_OR_RETURN(const std::string bytes,
                      ReadWholeFile(env, options.order, wire::kMaxMessageBytes));
  MR_ASSIGN_OR_RETURN(const wire::LawOrder order, wire::Decode<wire::LawOrder>(bytes));
  MR_ASSIGN_OR_RETURN(const auto app, AppLibrary::Load(env, options.plugin, ShownName(options)));
  MR_ASSIGN_OR_RETURN(const mr_job_def* job, app->FindJob(order.config.code.job_name));
  MR_ASSIGN_OR_RETURN(const Scratch scratch, Scratch::MakeBeside(options.order));
  MR_ASSIGN_OR_RETURN(const std::string programs, ProgramDirectory());
  const auto with_ranges = MakeStoreEnv(env, StoreAccess());
  return CheckLaws(*with_ranges, *job, order, {scratch.path(), JoinPath(programs, "mrtask")});
}

int RunTest(const Options& options) {
  const Result<wire::LawReport> report = [&]() -> Result<wire::LawReport> {
    const StdoutAside aside;
    try {
      return Test(options);
    } catch (const std::exception& error) {  // the test host cannot read the input
      return Fail(ErrorCode::kInvalidArgument, error.what());
    }
  }();
  if (!report) return Refuse(report.error().text);
  const Status written = ReplaceFile(PosixEnv(), options.report, wire::Encode(*report));
  return written ? 0 : Refuse(written.error().text);
}

// Code that travels behind the plugin, as a Python class does, needs what a task would have.
Status PlaceSampledFiles(const std::string& plugin, const wire::JobCode& code,
                         const std::string& scratch) {
  const std::string files = JoinPath(scratch, ".files");
  MR_ASSIGN_OR_RETURN(const bool has_files, UnpackJobFiles(PosixEnv(), plugin, files));
  if (!has_files) return {};
  ExportJobVariables(code);
  ::setenv("MR_FILES", files.c_str(), 1);
  if (::chdir(scratch.c_str()) != 0) return FailErrno(errno, StrCat("cannot enter ", scratch));
  return LinkJobFiles(PosixEnv(), files);
}

Attempted<SampledKeys> Sample(const Options& options, const wire::SampleOrder& order) {
  const StdoutAside aside;
  auto app = AppLibrary::Load(PosixEnv(), options.plugin, ShownName(options));
  if (!app) return tl::unexpected(FailureOf(app.error()));
  const wire::JobConfig& config = order.config;
  auto job = (*app)->FindJob(config.code.job_name);
  if (!job) return tl::unexpected(FailureOf(job.error()));
  const auto scratch = Scratch::MakeBeside(options.order);
  if (!scratch) return tl::unexpected(FailureOf(scratch.error()));
  const auto env =
      MakeStoreEnv(PosixEnv(), WithUserSecrets({config.stores, config.user, kFindS3Keys}));
  if (const Status placed = PlaceSampledFiles(options.plugin, config.code, scratch->path());
      !placed)
    return tl::unexpected(FailureOf(placed.error()));
  return SampleKeys(*env, **job, order, scratch->path(), [&](double done) {
    aside.Print(StrCat(static_cast<uint32_t>(done * wire::kSampleDone), "\n"));
  });
}

// Exit codes of sample, replay and collect; they use kExitCannotStart, too.
constexpr int kExitUserCodeFails = 1;
constexpr int kExitOutputsGone = 5;  // some map outputs cannot be fetched

std::string TextOf(const wire::Failure& failure) {
  return failure.type.empty() ? failure.message : StrCat(failure.type, ": ", failure.message);
}

Result<wire::Assignment> ReadSpec(const std::string& path) {
  MR_ASSIGN_OR_RETURN(const std::string bytes, ReadWholeFile(PosixEnv(), path));
  auto message = wire::Decode<wire::ToTaskMessage>(bytes);
  auto* run = message ? std::get_if<wire::RunAttempt>(&message->body) : nullptr;
  if (run != nullptr) return std::move(run->assignment);
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(path, " does not hold an encoded RunAttempt message"));
}

int RunSample(const Options& options) {
  const Result<std::string> bytes = ReadWholeFile(PosixEnv(), options.order);
  if (!bytes) return Refuse(bytes.error().text);
  const auto order = wire::Decode<wire::SampleOrder>(*bytes, bytes->size());
  if (!order) return Refuse(order.error().text);
  const auto secrets = ReadTaskSecrets(order->config.code);
  if (!secrets) return Refuse(secrets.error().text);
  ExportSecrets(order->config.code, *secrets);
  const Attempted<SampledKeys> sampled = Sample(options, *order);
  if (!sampled) return Refuse(TextOf(sampled.error()));
  if (sampled->report.groups.empty() && sampled->failure) {
    PrintError(TextOf(*sampled->failure) + "\n");
    return kExitUserCodeFails;
  }
  const Status written = ReplaceFile(PosixEnv(), options.report, wire::Encode(sampled->report));
  return written ? 0 : Refuse(written.error().text);
}

Result<Json> PrintTextResult(const TableFiles& tables, const Json& recorded) {
  std::vector<std::string> paths(tables.files.size());
  std::ranges::transform(tables.files, paths.begin(), &wire::InputFile::path);
  const auto source = [&](const ByteSink& sink) -> Status {
    PartsAheadEnv ahead(tables.env);
    bool more = true;
    uint64_t lines_left = tables.config.reading.limit;  // 0 = all
    const ByteSink take = [&](std::string_view bytes) {
      for (size_t end = 0; lines_left > 0 && (end = bytes.find('\n', end)) != bytes.npos; ++end) {
        if (--lines_left > 0) continue;
        sink(bytes.substr(0, end + 1));
        return more = false;
      }
      return more = sink(bytes);
    };
    for (auto path = paths.begin(); more && path != paths.end(); ++path) {
      ahead.Prepare({path, paths.end()});
      MR_RETURN_IF_ERROR(ReadOutputFile(ahead, *path, take));
    }
    return {};
  };
  MR_RETURN_IF_ERROR(table::PrintTextPieces(source, recorded, PrintBytes));
  return Json::object();
}

Result<Json> ReadTables(const Options& options) {
  constexpr int64_t kStorePatienceMs = 20'000;  // a user waits
  MR_ASSIGN_OR_RETURN(const wire::Assignment assignment, ReadSpec(options.spec));
  MR_ASSIGN_OR_RETURN(const std::string columns, ReadWholeFile(PosixEnv(), options.columns));
  const wire::JobConfig& config = assignment.config;
  const auto env = MakeStoreEnv(
      PosixEnv(), WithUserSecrets({config.stores, config.user.empty() ? UserName() : config.user,
                                   kFindS3Keys, kStorePatienceMs}));
  BriefReadEnv brief(*env);
  const bool is_sample =
      options.action == "check" || options.action == "where" || options.action == "optional";
  constexpr uint64_t kFewRows = 100'000;
  const bool reads_little = options.action == "describe" || options.limit <= kFewRows;
  const bool is_brief = is_sample || (reads_little && config.reading.where.empty());
  TableFiles tables{is_brief ? brief : *env, config, {}};
  if (config.reading.column.empty()) tables.config.reading.input_format = wire::InputFormat::kRows;
  if (const auto* work = std::get_if<wire::MapWork>(&assignment.work)) {
    for (const wire::Split& split : work->splits) tables.files.push_back(split.file);
  }
  if (options.action == "members") return CheckHasMember({brief, config, tables.files});
  if (options.action == "rows") return MeasureRows(tables);
  if (options.action == "first") return LocateFirstRows(tables);
  if (options.action == "text") return PrintTextResult(tables, ParseJson(columns));
  if (!config.reading.all_csv && !config.reading.files_as_rows)
    MR_RETURN_IF_ERROR(CheckTablesHaveHeaders(tables.env, tables.files));
  if (is_sample) {
    const bool inspects = options.action == "where" &&
                          (!config.reading.files_as_rows || !config.reading.members.empty());
    MR_ASSIGN_OR_RETURN(const TableFiles sample, tables.Sample(inspects));
    if (options.action == "optional") return CheckOptionalColumns(sample, columns);
    return options.action == "check" ? CheckTableFiles(sample, columns) : CheckConditions(sample);
  }
  if (options.action == "describe") return DescribeWithMembers(tables);
  if (options.action == "compare") return CompareTableFiles(tables);
  if (options.action != "cat") {
    return Fail(
        ErrorCode::kInvalidArgument,
        StrCat("'", options.action,
               "' is not one of check, optional, where, rows, first, members, text, describe, cat, "
               "compare"));
  }
  if (config.writing.output_format ==
      wire::OutputFormat::kParquet) {  // `columns` is from a receipt
    MR_RETURN_IF_ERROR(PrintParquetPieces(tables, ParseJson(columns), PrintBytes));
    return Json::object();
  }
  std::vector<std::string> names;
  for (const std::string_view name : Split(columns, ',')) {
    if (!name.empty()) names.emplace_back(name);
  }
  Json warnings = Json::object();  // the first one for each cause
  const auto warn = [&](std::string_view path, std::string_view cause) {
    warnings.emplace(std::string(cause),
                     ToJson(wire::Diagnose<"printed-member">(Printable(path, 4096), cause)));
  };
  uint64_t null_rows = 0;
  MR_RETURN_IF_ERROR(PrintTableFiles(tables, names, options.limit, PrintBytes, warn, null_rows));
  if (null_rows > 0) {
    wire::Finding found;
    found.code = wire::kDiagnostic<"empty-rows">.code;
    found.text = StrCat("left out ", FormatCounted(null_rows, "row"),
                        " of CSV whose fields are all empty; --keep-null-rows prints such rows");
    warnings["null rows"] = ToJson(wire::DiagnosticOf(found));
  }
  return Json{{"warnings", std::move(warnings)}};
}

// The report has errors too, because their codes decide the exit code of mrsubmit.
int RunTable(const Options& options) {
  const Result<Json> result = ReadTables(options);
  Json report = result ? *result
                       : Json{{"error", result.error().text},
                              {"code", static_cast<int>(result.error().code)},
                              {"cause", static_cast<int>(result.error().cause)}};
  if (table::backslash_escapes.is_found) report["has_escapes"] = true;
  if (table::legacy_value.is_found) report["has_legacy_values"] = true;
  const Status written = ReplaceFile(PosixEnv(), options.report, DumpJson(report));
  if (!written) return Refuse(written.error().text);
  return result ? 0 : Refuse(result.error().text);
}

int RunReplay(const Options& options, char* const* arguments) {
  Env& env = PosixEnv();
  const auto capsule = Capsule::Open(env, options.capsule);
  if (!capsule) return Refuse(capsule.error().text);
  const Status ready = PreloadSanitizers(env, capsule->Path(wire::kCapsulePluginFile), arguments);
  if (!ready) return Refuse(ready.error().text);
  const ReplayIn place = options.here     ? ReplayIn::kHere
                         : options.silent ? ReplayIn::kSilentChild
                                          : ReplayIn::kChild;
  const auto outcome = Replay(env, *capsule, place);
  if (!outcome) return Refuse(outcome.error().text);
  wire::CapsuleOutcome end{*outcome};
  if (!options.earlier.empty() && !outcome->failure) {
    auto difference = CompareReplays(env, options.earlier, *capsule);
    if (!difference) return Refuse(difference.error().text);
    end.difference = std::move(*difference);
  }
  if (const Status written = capsule->Write(env, end); !written)
    return Refuse(written.error().text);
  return outcome->failure ? kExitUserCodeFails : 0;
}

int RunCollect(const Options& options) {
  Env& env = PosixEnv();
  const auto capsule = Capsule::Open(env, options.capsule);
  if (!capsule) return Refuse(capsule.error().text);
  const auto collected = CollectMapOutputs(env, *capsule);
  if (!collected) return Refuse(collected.error().text);
  if (const Status written = capsule->Write(env, *collected); !written)
    return Refuse(written.error().text);
  return collected->missing.empty() ? 0 : kExitOutputsGone;
}

constexpr Range kDescriptorOrPid{Unit::kCount, 0, INT_MAX};

DaemonOption ParentRow(Options& o) {
  return {{"parent", 0, OptionKind::kValue, "PID", "exit when this process exits (set by mrworker)",
           "", "", kDescriptorOrPid},
          &o.parent_pid};
}

Tool Program(Options& o) {
  using enum OptionKind;
  return {"mrtask",
          "hosts a plugin for mrworker, or describes one",
          {{{"link-fd", 0, kValue, "FD", "socket to the worker (set by mrworker)", "", "",
             kDescriptorOrPid},
            &o.link_fd},
           {{"black-box-fd", 0, kValue, "FD", "memory shared with the worker (set by mrworker)", "",
             "", kDescriptorOrPid},
            &o.black_box_fd},
           ParentRow(o),
           {{"uid-min", 0, kValue, "N",
             "run attempts as the user of their job, with at least this id (set by mrworker)", "",
             "", Range{Unit::kCount, 0, UINT32_MAX}},
            &o.users.uid_min},
           {{"ban-users", 0, kValue, "USER,…", "run no attempts as these users (set by mrworker)"},
            &o.users.banned},
           {{"version", 0, kFlag, "", "print the version"}, &o.version}}};
}

std::vector<Tool> Tools(Options& o) {
  using enum OptionKind;
  const DaemonOption name{{"name", 0, kValue, "NAME", "name of the plugin in messages"},
                          &o.shown_name},
      source{{"source", 0, kValue, "PATH", "the path to show if the plugin is a copy"}, &o.source},
      json{{"json", 0, kFlag, "", "print the JSON on one line"}, &o.json},
      sanitized{{"sanitized", 0, kFlag, "", "accept a plugin that was built with a sanitizer"},
                &o.sanitized},
      spec{{"spec", 0, kValue, "FILE", "file with an encoded RunAttempt message"}, &o.spec},
      order{{"order", 0, kValue, "FILE", "file with the encoded order"}, &o.order},
      report{{"report", 0, kValue, "FILE", "file for the encoded report"}, &o.report},
      capsule{{"capsule", 0, kValue, "DIR", "directory with the attempt"}, &o.capsule},
      here{{"here", 0, kFlag, "", "run it in this process, for debuggers"}, &o.here},
      silent{{"silent", 0, kFlag, "", "do not pass on what the plugin prints"}, &o.silent},
      compare{{"compare", 0, kValue, "DIR",
               "directory of an earlier run of the same map: find the first difference"},
              &o.earlier};
  const auto of_plugin = [&](Tool tool) {
    tool.argument = &o.plugin;
    tool.argument_name = "PLUGIN";
    return tool;
  };
  return {of_plugin({"describe",
                     "print what a plugin offers, as JSON; exit 6 if it is unusable",
                     {name, source, json, sanitized}}),
          of_plugin({"sample",
                     "sample the keys of a job's map (used by mrsubmit)",
                     {order, report, name},
                     {"order", "report"}}),
          of_plugin({"test",
                     "check the laws of a job, for 'mrsubmit test'",
                     {order, report, name},
                     {"order", "report"}}),
          {"replay",
           "run an attempt again; exit 1 if it fails (used by 'mrsubmit replay')",
           {capsule, here, silent, compare},
           {"capsule"}},
          {"collect",
           "fetch the map outputs that a reduce reads; exit 5 if some are gone",
           {capsule},
           {"capsule"}},
          {.name = "table",
           .summary = "check, describe, cat or compare the tables of a map (used by mrsubmit)",
           .options = {spec,
                       {{"columns", 0, kValue, "FILE",
                         "file with the declared columns (check), or the names to print (cat)"},
                        &o.columns},
                       {{"limit", 0, kValue, "N", "with cat: print at most N rows", "", "",
                         Range{Unit::kCount}},
                        &o.limit},
                       {{"report", 0, kValue, "FILE", "file for the result, as JSON"}, &o.report}},
           .required = {"spec", "columns", "report"},
           .argument = &o.action,
           .argument_name = "ACTION"},
          {.name = "autopsy",
           .summary = "examine a dead task (started by mrworker)",
           .options = {ParentRow(o)},
           .hidden = true},
          {.name = "compare",
           .summary = "compare two map outputs (started by mrworker)",
           .options = {ParentRow(o)},
           .hidden = true}};
}

int Main(int argc, char** argv) {
  Options options;
  std::string command;
  if (const auto code = ParseTool(Program(options), Tools(options), argc, argv, command))
    return *code;
  if (options.version) {
    Print(VersionText("mrtask", false));
    return 0;
  }
  LogOptions log;
  log.level = "warning";
  if (const Status started = InitLogging("mrtask", log); !started)
    return Refuse(started.error().text);
  if (command == "autopsy") return Help(options, &ServeAutopsy);
  if (command == "compare") return Help(options, &ServeComparison);
  if (command == "test" || command == "sample" || options.sanitized) {
    if (const Status ready = PreloadSanitizers(PosixEnv(), options.plugin, argv); !ready)
      return Refuse(ready.error().text);
  }
  if (command == "test") return RunTest(options);
  if (command == "replay") return RunReplay(options, argv);
  if (command == "collect") return RunCollect(options);
  if (command == "describe") return Describe(options);
  if (command == "table") return RunTable(options);
  if (command == "sample") return RunSample(options);
  if (options.link_fd >= 0 && options.black_box_fd >= 0) return Serve(options, argv);
  PrintError(
      "mrtask: mrworker starts this program; to inspect a plugin, use 'mrtask describe PLUGIN'\n");
  return kExitUsage;
}

}  // namespace
}  // namespace mr::worker

int main(int argc, char** argv) {
  mr::OpenStandardDescriptors();
  mr::RaiseOpenFileLimit();
  return mr::FinishOutput("mrtask", mr::worker::Main(argc, argv));
}
