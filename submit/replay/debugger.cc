#include "submit/replay/debugger.h"

#include <algorithm>
#include <cctype>

#include "common/base/strings.h"
#include "submit/local/child_process.h"

namespace mr::submit {
namespace {

constexpr char kScriptFile[] = "replay.gdb";
constexpr Duration kLookupTime = std::chrono::seconds(10);

// gdb's own commands cannot tell the user's function from others of its name. The name of its class
// is no help: the function may be inherited, and gdb would also stop in its stub in the PLT.
// MR_SIMPLE jobs usually capitalize their functions.
constexpr std::string_view kGdbEnterFunction = R"py(python
import re

def is_own(name):
    plain = re.split("[<(]", name.replace("(anonymous namespace)", "_"))[0].split(" ")[-1]
    return not plain.startswith(("std::", "__gnu_cxx::", "mr::", "operator"))

def is_users(pc):
    if not (gdb.solib_name(pc) or "").endswith("/plugin.so"):
        return False
    block = gdb.block_for_pc(pc)
    if block is None:
        name = gdb.execute("info symbol %d" % pc, to_string=True).split(" in section")[0]
        return is_own(name) and "@plt" not in name
    while block is not None:  # through the functions that are inlined here
        if block.function and is_own(block.function.name):
            return True
        block = block.superblock
    return False

class UserFunction(gdb.Breakpoint):
    def stop(self):
        return is_users(gdb.newest_frame().pc())

def plugin_has(name):
    try:
        return any(is_users(place.pc) for place in gdb.decode_line(name)[1] or () if place.pc)
    except gdb.error:
        return False

# Optimized code may skip the breakpoint, and stop at the exception or crash instead.
def select_users_frame():
    frame = gdb.newest_frame()
    while frame and not (is_users(frame.pc()) and is_own(frame.name() or "")):
        frame = frame.older()
    if frame and frame != gdb.newest_frame():
        frame.select()
        gdb.execute("frame")

def enter(function, command):
    if command == "continue" and not gdb.selected_inferior().pid:
        return
    names = [function]
    if command == "continue":
        names = [name for name in (function, function.capitalize()) if plugin_has(name)][:1]
    for name in names:
        point = UserFunction(name)
        gdb.execute(command)
        point.delete()
        if gdb.selected_inferior().pid:
            select_users_frame()
    if not names:
        print("The plugin has no function '%s': set a breakpoint, and continue." % function)
end
)py";

// The member function of the user's job at which to stop. gdb executes the script line by line, so
// this must be a plain name, even if the capsule comes from someone else.
std::string FunctionOf(const wire::CapsuleOrder& order) {
  // A replay that ends at a record or group stops there, whatever has failed later.
  const std::string function = order.failure && !order.end ? order.failure->function : "";
  const auto is_letter = [](unsigned char c) { return std::isalpha(c) != 0 || c == '_'; };
  const bool is_name =
      !function.empty() && std::all_of(function.begin(), function.end(), is_letter);
  return is_name ? function : std::string(PhaseName(order.assignment.attempt.task.phase));
}

// The other functions get no record or group, and the task may fail before its first one.
bool StopsAtRecord(const wire::CapsuleOrder& order) {
  const std::string function = FunctionOf(order);
  return function == "map" || function == "reduce";
}

// "Totals::map"
std::string UserFunction(const wire::CapsuleOrder& order) {
  return StrCat(order.assignment.config.code.job_name, "::", FunctionOf(order));
}

// gdb would ask the servers in this variable for debug information of system libraries.
std::vector<std::string> GdbCommand(const std::string& program) {
  return {"/usr/bin/env", "-u", "DEBUGINFOD_URLS", program, "-q"};
}

// What follows `label` in its line.
std::string_view After(std::string_view text, std::string_view label) {
  const size_t at = text.find(label);
  if (at == std::string_view::npos) return "";
  text.remove_prefix(at + label.size());
  return text.substr(0, text.find('\n'));
}

}  // namespace

SourcePlace ParseSourcePlace(std::string_view info) {
  std::string file(After(info, "File "));
  const std::string compiled_in(After(info, "Compilation directory is "));
  if (!file.ends_with(':')) return {};
  file.pop_back();
  if (file.starts_with('/')) return {file, ParentPath(file)};
  if (compiled_in.empty()) return {};
  return {JoinPath(compiled_in, file), compiled_in};
}

std::string MovedSources(Env& env, const Capsule& capsule) {
  const Result<std::string> program = InstalledProgram("gdb");
  if (!program) return "";
  // Only `list` selects a file for `info source`, but optimised code may begin in another one.
  const std::string type =
      StrCat("info types -q \\b", capsule.order.assignment.config.code.job_name, "$");
  const std::string list = StrCat("list ", UserFunction(capsule.order));
  std::vector<std::string> command = GdbCommand(*program);
  command.insert(command.end(), {"-nx", "-batch", "-ex", type, "-ex", list, "-ex", "info source",
                                 JoinPath(capsule.directory, wire::kCapsulePluginFile)});
  const Result<CapturedRun> run = RunCaptured(command, kLookupTime);
  const SourcePlace place = run ? ParseSourcePlace(run->out) : SourcePlace();
  if (place.file.empty() || env.Exists(place.file)) return "";
  return StrCat("set substitute-path ", place.directory, " DIR");
}

std::string GdbScript(const wire::CapsuleOrder& order, const std::string& sources) {
  const bool throws = order.failure && !order.failure->thrown_at.empty();
  const std::string function = FunctionOf(order);
  std::string script =
      sources.empty() ? "" : StrCat("# DIR: where the sources are now\n# ", sources, "\n");
  script +=
      "set confirm off\n"
      "set pagination off\n"
      "set breakpoint pending on\n";
  const bool gets_records = StopsAtRecord(order);
  if (gets_records) script += "tbreak mr_replay_stop\nrun\n";
  return StrCat(script, throws ? "catch throw\n" : "", kGdbEnterFunction, "python enter(\"",
                function, gets_records ? "\", \"continue\")\n" : "\", \"run\")\n");
}

Result<int> RunTool(Env& env, Capsule& capsule, Tool tool, const std::string& sources,
                    const std::vector<std::string>& arguments) {
  capsule.order.stops = tool == Tool::kGdb && StopsAtRecord(capsule.order);
  MR_RETURN_IF_ERROR(WriteOrder(env, capsule));
  std::vector<std::string> command;
  if (tool == Tool::kGdb) {
    MR_ASSIGN_OR_RETURN(const std::string program, InstalledProgram("gdb"));
    const std::string script = JoinPath(capsule.directory, kScriptFile);
    MR_RETURN_IF_ERROR(ReplaceFile(env, script, GdbScript(capsule.order, sources)));
    command = GdbCommand(program);
    command.insert(command.end(), {"-x", script});
  } else if (tool == Tool::kPdb) {
    // The Python child of python.so sees the variable, and starts the debugger itself.
    command = {"/usr/bin/env", "MR_PYTHON_PDB=1"};
  } else {
    MR_ASSIGN_OR_RETURN(const std::string program, InstalledProgram("valgrind"));
    command = {program, "--error-exitcode=1", "-q"};
  }
  command.insert(command.end(), arguments.begin(), arguments.end());
  if (tool == Tool::kGdb) command.emplace_back("--args");
  MR_ASSIGN_OR_RETURN(const auto program, CapsuleCommand(capsule, "replay", {"--here"}));
  command.insert(command.end(), program.begin(), program.end());
  return RunAttached(command, Attached::kTerminal);
}

}  // namespace mr::submit
