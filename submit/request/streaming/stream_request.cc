#include "submit/request/streaming/stream_request.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "submit/request/plugin/ship.h"
#include "submit/request/streaming/hadoop_definitions.h"
#include "submit/request/streaming/sort_fields.h"

namespace mr::submit {
namespace {

using enum OptionKind;

// An option, and the parameter of the plugin that it sets.
struct Row {
  std::string_view option, param;
};
constexpr std::array kRows = {
    Row{"map", "map"},
    Row{"combine", "combine"},
    Row{"reduce", "reduce"},
    Row{"key-fields", "key_fields"},
    Row{"separator", "separator"},
    Row{"output-separator", "output_separator"},
    Row{"reporter-prefix", "reporter_prefix"},
    Row{"accept-exit", "accept_exit"},
    Row{"sort-fields", "sort_fields"},
    Row{"partition-fields", "partition_fields"},
};
constexpr std::array<std::string_view, 3> kCommands = {"map", "combine", "reduce"};
constexpr std::string_view kOrigin = "mrsubmit stream";

tl::unexpected<Error> Wrong(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

// "mapreduce.job.x" as the name of a variable
std::string VariableName(std::string_view key) {
  std::string name(key);
  std::ranges::replace_if(
      name, [](unsigned char c) { return std::isalnum(c) == 0 || c >= 0x80; }, '_');
  return name;
}

// Applies -D, except for parameters of the plugin, which are added to `params`. Options that were
// given under their own names are stronger.
Result<std::vector<std::string>> ApplyDefinitions(Settings& settings,
                                                  std::vector<std::string>& params) {
  const std::vector<std::string> definitions = settings.All("define");
  MR_ASSIGN_OR_RETURN(const HadoopDefinitions read, ReadDefinitions(definitions));
  for (const auto& [option, value] : read.options)
    settings.AddWeaker(option, Setting{{value}, "-D"});
  for (const auto& [name, value] : read.params) params.push_back(StrCat(name, "=", value));
  std::vector<std::string> variables = settings.All("env");
  variables.push_back(StrCat("mapreduce_job_user_name=", UserName()));
  for (const std::string& each : definitions) {
    const size_t equals = std::min(each.find('='), each.size());
    variables.push_back(StrCat(VariableName(std::string_view(each).substr(0, equals)), "=",
                               std::string_view(each).substr(std::min(equals + 1, each.size()))));
  }
  settings.Replace("env", Setting{std::move(variables), "--env"});
  if (read.unused.empty()) return std::vector<std::string>();
  return std::vector{
      StrCat("-D ", Join(read.unused, ", "),
             ": only a variable for the commands; see mrsubmit stream --help for options")};
}

std::string FirstWord(const std::string& command) { return command.substr(0, command.find(' ')); }

// A file that travels with the job can be called by its name alone, or by its path on this machine.
std::string WithShippedProgram(const std::string& command, const std::vector<ShippedPath>& files) {
  const std::string word = FirstWord(command);
  const bool is_path = word.find('/') != std::string::npos;
  const Result<std::string> path = AbsolutePath(word);
  for (const ShippedPath& file : files) {
    if (file.is_archive || (is_path ? !path || *path != file.path : word != file.name)) continue;
    return StrCat("./", ShellWord(file.name), command.substr(word.size()));
  }
  return command;
}

// Completes the commands, and returns the programs that they expect on PATH, as far as that is
// clear.
Result<std::vector<std::string>> PrepareCommands(Settings& settings) {
  MR_ASSIGN_OR_RETURN(const std::vector<ShippedPath> files, ReadShippedPaths(settings));
  std::vector<std::string> programs;
  for (const std::string_view option : kCommands) {
    if (settings.Get(option).empty()) continue;
    const std::string command = WithShippedProgram(settings.Get(option), files);
    settings.Replace(option, Setting{{command}, StrCat("--", option)});
    const std::string word = FirstWord(command);
    const bool is_name = std::ranges::all_of(word, [](unsigned char c) {
      return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.' || c == '+';
    });
    if (is_name) programs.push_back(word);
  }
  return programs;
}

Status CheckSeparators(const Settings& settings) {
  for (const char* const option : {"separator", "output-separator"}) {
    const std::string text = settings.Get(option, "\\t");
    if (text != "\\t" && text != "\\0" && (text.size() != 1 || text == "\n"))
      return Wrong(StrCat("--", option, ": '", Printable(text),
                          "' is no separator: one character, \\t or \\0"));
  }
  return {};
}

Status CheckCommands(const Settings& settings, bool reduces) {
  if (settings.Get("map").empty())
    return Wrong("--map COMMAND is missing; --map cat passes lines on");
  if (reduces && settings.Get("reduce").empty())
    return Wrong("--reduce COMMAND is missing; for a job without reduce tasks, --reduce none");
  if (!reduces && settings.Has("combine"))
    return Wrong("--combine needs reduce tasks, and this job has none");
  if (settings.Get("skip-bad-records", "0") != "0")
    return Wrong("--skip-bad-records: a command does not say which record it failed on");
  return {};
}

// The lines that wait for the combiner are not in the engine's memory. With little of that, they
// get little, too.
void LimitGathering(const Settings& settings, std::vector<std::string>& params) {
  constexpr uint64_t kMost = 64u << 20;  // the plugin's default
  const Result<uint64_t> memory = ParseSize(settings.Get("task-memory"));
  if (settings.Has("combine") && memory && *memory / 4 < kMost)
    params.push_back(StrCat("gather=", *memory / 4));
}

}  // namespace

const std::vector<Option>& StreamOptions() {
  static const std::vector<Option> options = {
      {"map", 'm', kValue, "COMMAND",
       "the mapper: reads input lines and writes lines of KEY, a tab and VALUE"},
      {"reduce", 0, kValue, "COMMAND",
       "the reducer: reads the mapper's lines sorted by key, and writes the output; none: no "
       "reduce tasks"},
      {"combine", 0, kValue, "COMMAND",
       "the combiner: reduces the lines of one map task before the shuffle"},
      {"key-fields", 0, kValue, "N", "how many fields of a line are its key", "1", "",
       Range{Unit::kCount, 1, 1000}},
      {"sort-fields", 0, kValue, "SPEC",
       "order of the records in a reduce task, as for sort(1): -k2,2nr"},
      {"partition-fields", 0, kValue, "N",
       "lines that are equal in their first N fields go to the same reduce task (default: the key)",
       "", "", Range{Unit::kCount, 1, 1000}},
      {"separator", 0, kValue, "CHARACTER", "the character that separates fields", "\\t"},
      {"output-separator", 0, kValue, "CHARACTER",
       "the character that follows the key in the output (default: as the command writes it)"},
      {"trailing-tab", 0, kFlag, "",
       "write a tab after a key without a value, and nothing from a reducer without records; the "
       "default with Hadoop's options"},
      {"no-trailing-tab", 0, kFlag, "", "with Hadoop's options: write lines as the command does"},
      {"split-per-file", 0, kFlag, "",
       "start a new mapper for each file, whose name is in $mapreduce_map_input_file; the default "
       "with Hadoop's options"},
      {"accept-exit", 0, kValue, "CODES",
       "treat these exit codes of the commands as success: 1 for grep, or any"},
      {"reporter-prefix", 0, kValue, "TEXT",
       "lines on standard error with this prefix update counters and status: "
       "reporter:counter:GROUP,NAME,1",
       "reporter:"},
      {"define", 'D', kPairs, "KEY=VALUE",
       "set a Hadoop property; known ones act like the corresponding options"},
  };
  return options;
}

Result<StreamPlan> ToRunSettings(Settings& settings) {
  if (settings.Has("param"))
    return Wrong("-P has no meaning here: pass values in the commands, or with --env");
  StreamPlan plan;
  std::vector<std::string> params;
  MR_ASSIGN_OR_RETURN(plan.notes, ApplyDefinitions(settings, params));
  if (settings.Get("reduce") == "none" || settings.Get("reduce") == "NONE")
    settings.Replace("reducers", Setting{{"0"}, "--reduce none"});
  const bool reduces = settings.Get("reducers") != "0";
  if (!reduces) settings.Remove("reduce");
  MR_RETURN_IF_ERROR(CheckCommands(settings, reduces));
  MR_RETURN_IF_ERROR(CheckSeparators(settings));
  MR_ASSIGN_OR_RETURN(plan.programs, PrepareCommands(settings));
  if (settings.Has("sort-fields")) {
    MR_ASSIGN_OR_RETURN(std::string order, ReadSortFields(settings.Get("sort-fields")));
    settings.Replace("sort-fields", Setting{{std::move(order)}, "--sort-fields"});
  }

  for (const Row& row : kRows) {
    if (settings.Has(row.option))
      params.push_back(StrCat(row.param, "=", settings.Get(row.option)));
  }
  if (settings.Flag("trailing-tab") && !settings.Flag("no-trailing-tab"))
    params.emplace_back("hadoop_output=true");
  if (settings.Flag("split-per-file")) params.emplace_back("split_per_file=true");
  LimitGathering(settings, params);
  if (settings.Has("task-timeout")) {  // say what a command waits for before it is killed
    MR_ASSIGN_OR_RETURN(const int64_t timeout_ms, settings.DurationMs("task-timeout", 0));
    params.push_back(StrCat("patience=", timeout_ms / 2, "ms"));
  }
  const bool by_fields = settings.Has("sort-fields") || settings.Has("partition-fields");
  for (const Option& option : StreamOptions()) settings.Remove(option.name);
  settings.Replace("param", Setting{std::move(params), std::string(kOrigin)});
  settings.AddWeaker("workdir", Setting{{"private"}, std::string(kOrigin)});
  settings.AddWeaker("name", Setting{{"stream"}, std::string(kOrigin)});
  plan.plugin = by_fields ? "stream:stream_by_fields" : "stream:stream";
  return plan;
}

}  // namespace mr::submit
