// The options of a daemon, from command line, environment and configuration files. A flag overrides
// a variable, which overrides a file, which overrides the default in the table.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/logging.h"
#include "common/base/result.h"
#include "common/options/option.h"

namespace mr {

// A row of a daemon's option table, and the variable that receives its value.
struct DaemonOption {
  Option option;
  std::variant<bool*, int*, uint32_t*, uint64_t*, int64_t*, std::string*, std::vector<std::string>*,
               std::map<std::string, std::string>*>
      target;
  std::string_view variable = {};  // environment variable that sets the option if there is no flag
  bool live = false;               // SIGHUP can change it while the daemon runs
};

// Adds the option to an error about a path or an address:
// "--scratch: cannot create /data/tmp: Permission denied".
template <class T>
Result<T> OfOption(std::string_view option, Result<T> result) {
  if (!result) return Fail(InContext(option, std::move(result).error()));
  return result;
}

// --log-level, --log-format and --log-file, which all daemons have.
std::vector<DaemonOption> LogOptionRows(LogOptions& log);

// The rows that every daemon has besides its own: --config, --version, … For documents only:
// nothing reads their targets.
std::vector<DaemonOption> CommonOptionRows();

struct DaemonInfo {
  std::string name;     // "mrworker"
  std::string table;    // its table in configuration files: "worker"
  std::string summary;  // for help
  std::vector<std::string> examples;
  std::string footer;
  std::string libzmq;  // the version, for --version
};

class DaemonCommandLine {
 public:
  // Checks that the options fit together; runs after all of them have been read.
  using Check = std::function<Status()>;

  // `argv` must outlive this object.
  DaemonCommandLine(DaemonInfo daemon, int argc, const char* const* argv)
      : daemon_(std::move(daemon)), argc_(argc), argv_(argv) {}

  // Sets all targets. Returns an exit code if the daemon should end now: 0 after --help, --version,
  // --check-config or --print-config, 2 if the command line or a file is wrong.
  std::optional<int> Parse(const std::vector<DaemonOption>& options, const Check& check);
  // Whether the user has set this option, by flag, variable or file.
  bool IsGiven(std::string_view name) const { return given_.contains(name); }

  // For SIGHUP, after Parse. Reads everything again, into new targets, and logs each setting that
  // differs from the one in force. True: the new log level is in force, and the caller applies the
  // live options. False: there was an error; it has been logged, and nothing changes.
  bool ReadAgain(const std::vector<DaemonOption>& options, const Check& check);

 private:
  const DaemonInfo daemon_;
  const int argc_;
  const char* const* const argv_;
  std::set<std::string, std::less<>> given_;
  std::map<std::string, std::string> in_force_;  // values by option
};

// A program with options but no configuration file (mrtask), or a command of such a program
// (mrcoordinator export).
struct Tool {
  std::string_view name;
  std::string_view summary;
  std::vector<DaemonOption> options;
  std::vector<std::string_view> required = {};  // names of options
  // The first option is refused without the second.
  std::pair<std::string_view, std::string_view> needs = {};
  // If set, receives the one positional argument, which is then required.
  std::string* argument = nullptr;
  std::string_view argument_name = {};
  bool hidden = false;  // not listed in the help
};

// Parses `PROGRAM [options] [COMMAND [options]]`, and sets the targets and `command` (empty if none
// was given). Returns an exit code if the program should end now: 0 after --help, 2 after a usage
// error.
std::optional<int> ParseTool(const Tool& program, const std::vector<Tool>& commands, int argc,
                             const char* const* argv, std::string& command);

}  // namespace mr
