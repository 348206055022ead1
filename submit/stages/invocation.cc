#include "submit/stages/invocation.h"

#include "common/base/strings.h"
#include "common/io/private_files.h"

namespace mr::submit {
namespace {

// The user's state directory. The XDG Base Directory Specification says to ignore relative paths.
Result<std::string> StateDirectory(const Variables& variables) {
  const std::string state = variables("XDG_STATE_HOME").value_or("");
  if (state.starts_with('/')) return state;
  const std::string home = variables("HOME").value_or("");
  if (home.starts_with('/')) return JoinPath(home, ".local/state");
  return Fail(ErrorCode::kNotFound, "HOME is not set");
}

Result<uint64_t> NumberOf(const Settings& settings, const Option& key) {
  const std::string name = StrCat("local.", key.name);
  const Result<uint64_t> number = ParseNumber(key.range, settings.Get(name, key.default_value));
  if (number) return number;
  return Fail(kUsage,
              StrCat(settings.values().at(name).origin, ": ", name, ": ", number.error().text));
}

}  // namespace

int StopWith(Invocation& invocation, const Error& error) {
  if (error.code == kUsage) return UsageStop(invocation, error);
  return StopAs(invocation, ExitCodeOf(error), error);
}

int StopAs(Invocation& invocation, int exit_code, const Error& error) {
  invocation.console.Error(error, exit_code);
  return exit_code;
}

int StopAs(Invocation& invocation, int exit_code, const std::string& text) {
  return StopAs(invocation, exit_code, Error{.text = text});
}

int UsageStop(Invocation& invocation, const Error& error) {
  invocation.console.Error(error, kExitUsage, {.hint = HelpHint(&invocation.command)});
  return kExitUsage;
}

int UsageStop(Invocation& invocation, const std::string& text) {
  return UsageStop(invocation, Error{kUsage, text});
}

Result<LocalHistory> HistoryOf(const Invocation& invocation) {
  MR_ASSIGN_OR_RETURN(const std::string state, StateDirectory(invocation.variables));
  HistoryLimits limits;
  MR_ASSIGN_OR_RETURN(limits.runs, NumberOf(invocation.settings, LocalKeys()[0]));
  MR_ASSIGN_OR_RETURN(limits.bytes, NumberOf(invocation.settings, LocalKeys()[1]));
  LocalHistory history(PrivateEnv(), JoinPath(state, "mr/local"), limits);
  MR_RETURN_IF_ERROR(history.CheckVersion());
  return history;
}

Result<KnownPlugins> KnownPluginsOf(const Invocation& invocation) {
  MR_ASSIGN_OR_RETURN(const std::string state, StateDirectory(invocation.variables));
  return KnownPlugins(PrivateEnv(), JoinPath(state, "mr/plugins"));
}

}  // namespace mr::submit
