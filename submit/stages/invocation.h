// One invocation of mrsubmit: its arguments and settings, error exits, and persistent local state.
#pragma once

#include <string>
#include <vector>

#include "common/io/env.h"
#include "submit/config/command_line.h"
#include "submit/config/config_files.h"
#include "submit/errors/exit_codes.h"
#include "submit/history/known_plugins.h"
#include "submit/history/local_history.h"
#include "submit/views/console.h"

namespace mr::submit {

struct Invocation {
  const std::vector<CommandSpec>& commands;
  const CommandSpec& command;
  std::vector<std::string> arguments;
  Settings settings;  // flags, variables and the top level of the files
  Console& console;
  Env& env;
  ConfigPlaces places;
  Variables variables;
};

// Prints the error and returns its exit code.
int StopWith(Invocation& invocation, const Error& error);
// The same for a given exit code. UsageStop is for usage errors: it adds "try 'mrsubmit X --help'".
int StopAs(Invocation& invocation, int exit_code, const Error& error);
int StopAs(Invocation& invocation, int exit_code, const std::string& text);
int UsageStop(Invocation& invocation, const Error& error);
int UsageStop(Invocation& invocation, const std::string& text);

// The runs of `run --local` (submit/history). Errors: kInvalidArgument for wrong settings,
// kNotFound if there is no home directory.
Result<LocalHistory> HistoryOf(const Invocation& invocation);
// The plugins that earlier commands have described. Errors: kNotFound as above.
Result<KnownPlugins> KnownPluginsOf(const Invocation& invocation);

}  // namespace mr::submit
