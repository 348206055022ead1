// completion: prints scripts for bash, zsh and fish, generated from the same table as the help.
#include <algorithm>

#include "common/base/strings.h"
#include "submit/commands/commands.h"

namespace mr::submit {
namespace {

// Global options may precede the command; their values must not be mistaken for it.
std::vector<std::string> OptionsWithValue() {
  std::vector<std::string> names;
  for (const Option& option : GlobalOptions()) {
    if (option.kind != OptionKind::kValue) continue;
    names.push_back(StrCat("--", option.name));
    if (option.letter != 0) names.push_back(StrCat("-", std::string(1, option.letter)));
  }
  return names;
}

std::string CompletionNames(const std::vector<Option>& options) {
  std::string names;
  for (const Option& option : options) names += StrCat(names.empty() ? "" : " ", "--", option.name);
  return names;
}

// The kind of the command's arguments, for `mrsubmit __complete`, or empty.
std::string KindOfArguments(const CommandSpec& command) {
  if (command.name == "help") return "topics";
  if (command.name == "config") return "settings";
  if (command.usage.find("PLUGIN") != std::string::npos) return "plugins";
  if (command.usage.find("WORKER") != std::string::npos) return "workers";
  constexpr std::string_view kJobs[] = {"ID", "JOB", "TASK"};
  const bool takes_job = std::any_of(
      std::begin(kJobs), std::end(kJobs),
      [&](std::string_view word) { return command.usage.find(word) != std::string::npos; });
  return takes_job ? "jobs" : "";
}

// The words that a usage begins with, such as "bash|zsh|fish", with blanks between them.
std::string WordsOfArguments(const CommandSpec& command) {
  std::string words = command.usage.substr(0, command.usage.find(' '));
  const bool fixed = words.find_first_not_of("abcdefghijklmnopqrstuvwxyz-|") == std::string::npos;
  std::replace(words.begin(), words.end(), '|', ' ');
  return fixed ? words : "";
}

bool TakesPaths(const CommandSpec& command) {
  constexpr std::string_view kPaths[] = {"PLUGIN", "INPUT", "OUTPUT", "DIR", "FILE"};
  return std::any_of(std::begin(kPaths), std::end(kPaths), [&](std::string_view word) {
    return command.usage.find(word) != std::string::npos;
  });
}

std::string KindOfValue(const Option& option) {
  if (option.name == "cluster") return "clusters";
  if (option.name == "param") return "params";
  if (option.name == "then") return "plugins";
  return option.value == "JOB" ? "jobs" : "";
}

std::string Spaced(std::string_view choices) { return ReplaceAll(choices, "|", " "); }

// One branch of `case "$command:$previous"` for each option that takes a value.
std::string BashValues(const std::string& command, const std::vector<Option>& options) {
  std::string text;
  for (const Option& option : options) {
    if (!option.needs_value()) continue;
    std::string pattern = StrCat(command, ":--", option.name);
    if (option.letter != 0) pattern += StrCat("|", command, ":-", std::string(1, option.letter));
    const std::string kind = KindOfValue(option);
    text += StrCat("    ", pattern, ") value=1 ",
                   !option.choices.empty() ? StrCat("words=\"", Spaced(option.choices), "\"")
                   : kind == "plugins"     ? std::string("kind=plugins files=1")
                   : !kind.empty()         ? StrCat("kind=", kind)
                                           : std::string("files=1"),
                   " ;;\n");
  }
  return text;
}

std::string BashScript(const std::vector<CommandSpec>& commands) {
  std::string names, cases, values;
  for (const CommandSpec& command : commands) {
    if (command.hidden()) continue;
    std::string pattern = command.name;
    for (const std::string& alias : command.aliases) pattern += "|" + alias;
    names += StrCat(names.empty() ? "" : " ", command.name, command.aliases.empty() ? "" : " ",
                    Join(command.aliases, " "));
    // Aliases are replaced by their command first, so that each option has one branch.
    cases += StrCat("    ", pattern, ") command=", command.name, " options=\"",
                    CompletionNames(command.options), "\" arguments=\"", KindOfArguments(command),
                    "\" fixed=\"", WordsOfArguments(command),
                    "\" paths=", TakesPaths(command) ? "1" : "", " ;;\n");
    values += BashValues(command.name, command.options);
  }
  return StrCat(R"(# bash completion for mrsubmit; load it with: source <(mrsubmit completion bash)
_mrsubmit() {
  local word="${COMP_WORDS[COMP_CWORD]}" previous="${COMP_WORDS[COMP_CWORD-1]}" command="" options="" arguments="" fixed="" paths=""
  local value="" words="" kind="" files="" i
  # --color=al is three words here, and so is file:path.
  if [[ $word == = ]]; then word=""
  elif [[ $previous == = ]]; then previous="${COMP_WORDS[COMP_CWORD-2]}"; fi
  for ((i = 1; i < COMP_CWORD; i++)); do
    case "${COMP_WORDS[i]}" in
      )",
                Join(OptionsWithValue(), "|"),
                R"() [[ ${COMP_WORDS[i+1]} == = ]] && ((i++)); ((i++))
        while [[ ${COMP_WORDS[i+1]} == : ]]; do ((i += 2)); done ;;  # tcp : //head : 4610
      -*|=) ;;
      *) command="${COMP_WORDS[i]}"; break ;;
    esac
  done
  case "$command" in
)",
                cases, R"(    *) ;;
  esac
  case "$command:$previous" in
)",
                values, BashValues("*", GlobalOptions()), R"(    *) ;;
  esac
  if [[ -z $value && $word == -* ]]; then words="$options )",
                CompletionNames(GlobalOptions()), R"("
  elif [[ -z $value && -z $command ]]; then words=")",
                names, R"("
  elif [[ -z $value ]]; then words=$fixed kind=$arguments files=$paths; fi
  [[ -z $kind ]] || words=$(mrsubmit __complete "$kind" "$word" -- "${COMP_WORDS[@]:1:COMP_CWORD-1}" 2>/dev/null)
  [[ $kind != params ]] || compopt -o nospace 2>/dev/null  # a value follows NAME=
  COMPREPLY=($(compgen -W "$words" -- "$word") ${files:+$(compgen -f -- "$word")})
}
complete -o filenames -F _mrsubmit mrsubmit
)");
}

// Puts `text` in single quotes, for a POSIX shell or for fish. The two write an apostrophe in them
// differently.
std::string Quoted(std::string_view text, std::string_view apostrophe) {
  return StrCat("'", ReplaceAll(text, "'", apostrophe), "'");
}
std::string FishText(std::string_view text) { return Quoted(text, "\\'"); }

// One line of _arguments: '(-o --output)'{-o,--output}'[output directory]:DIR:_files'.
std::string ZshOption(const Option& option) {
  std::string help;
  for (const char c : DescribeOption(option)) {
    if (c == '[' || c == ']' || c == ':') help += '\\';
    help += c;
  }
  std::string rest = StrCat("[", help, "]");
  if (option.needs_value()) {
    const bool path = option.value.find("FILE") != std::string::npos ||
                      option.value.find("DIR") != std::string::npos ||
                      option.value.find("PATH") != std::string::npos;
    const std::string kind = KindOfValue(option);
    rest += !option.choices.empty() ? StrCat(":value:(", Spaced(option.choices), ")")
            : !kind.empty()         ? StrCat(":value:{_mrsubmit_words ", kind, "}")
            : path                  ? std::string(":value:_files")
                                    : std::string(":value:");
  }
  const std::string star = option.repeats() ? "*" : "";
  const std::string name = StrCat("--", option.name);
  std::string line = StrCat("    ", Quoted(StrCat(star, name, rest), "'\\''"));
  if (option.letter != 0)
    line += StrCat(" ", Quoted(StrCat(star, "-", std::string(1, option.letter), rest), "'\\''"));
  return line + " \\\n";
}

std::string ZshOptions(const std::vector<Option>& options) {
  std::string text;
  for (const Option& option : options) text += ZshOption(option);
  return text;
}

std::string ZshScript(const std::vector<CommandSpec>& commands) {
  std::string names, cases;
  for (const CommandSpec& command : commands) {
    if (command.hidden()) continue;
    std::string pattern = command.name;
    for (const std::string& alias : command.aliases) pattern += "|" + alias;
    const std::string kind = KindOfArguments(command);
    const std::string words = WordsOfArguments(command);
    const std::string argument = !kind.empty()    ? StrCat("{_mrsubmit_words ", kind, "; _files}")
                                 : !words.empty() ? StrCat("{compadd ", words, "; _files}")
                                                  : std::string("_files");
    names += StrCat("    ", Quoted(StrCat(command.name, ":", command.summary), "'\\''"), "\n");
    cases += StrCat("  ", pattern, ")\n  _arguments -s \\\n", ZshOptions(command.options),
                    "    $global ", Quoted(StrCat("*:argument:", argument), "'\\''"), " ;;\n");
  }
  return StrCat(
      "#compdef mrsubmit\n"
      "# zsh completion for mrsubmit; save it as _mrsubmit in a directory of $fpath\n"
      "_mrsubmit_words() {\n"
      "  local -a end\n"
      "  [[ $1 != params ]] || end=(-S '')\n"
      "  local answer=\"$(mrsubmit __complete $1 \"$PREFIX\" -- ${words[2,CURRENT-1]} "
      "2>/dev/null)\"\n"
      "  compadd \"${end[@]}\" -- ${(f)answer}\n"
      "}\n"
      "_mrsubmit() {\n"
      "  local -a commands global\n"
      "  local command word\n"
      "  global=( \\\n",
      ZshOptions(GlobalOptions()),
      "  )\n"
      "  commands=(\n",
      names,
      "  )\n"
      "  for word in ${words[2,CURRENT-1]}; do\n"
      "    [[ $word == -* ]] || { command=$word; break; }\n"
      "  done\n"
      "  case $command in\n"
      "  '') _arguments -s $global '*::command:{_describe command commands}' ;;\n",
      cases,
      "  *) _files ;;\n"
      "  esac\n"
      "}\n"
      "if [[ ${funcstack[1]} == _mrsubmit ]]; then _mrsubmit \"$@\"; else compdef _mrsubmit "
      "mrsubmit; fi\n");
}

// The candidates that `mrsubmit __complete` prints.
std::string FishWords(std::string_view kind) {
  return FishText(
      StrCat("(mrsubmit __complete ", kind, " '' -- (commandline -opc)[2..-1] 2>/dev/null)"));
}

std::string FishOption(const Option& option, const std::string& condition) {
  std::string line = StrCat("complete -c mrsubmit", condition, " -l ", option.name);
  if (option.letter != 0) line += StrCat(" -s ", std::string(1, option.letter));
  if (option.needs_value()) line += " -r";
  const std::string kind = KindOfValue(option);
  if (!option.choices.empty())
    line += StrCat(" -f -a ", FishText(Spaced(option.choices)));
  else if (!kind.empty())
    line += StrCat(kind == "plugins" ? " -a " : " -f -a ", FishWords(kind));
  return StrCat(line, " -d ", FishText(DescribeOption(option)), "\n");
}

std::string FishScript(const std::vector<CommandSpec>& commands) {
  std::string text =
      "# fish completion for mrsubmit; save it as ~/.config/fish/completions/mrsubmit.fish\n";
  for (const Option& option : GlobalOptions()) text += FishOption(option, "");
  for (const CommandSpec& command : commands) {
    if (command.hidden()) continue;
    std::vector<std::string> names{command.name};
    names.insert(names.end(), command.aliases.begin(), command.aliases.end());
    for (const std::string& name : names)
      text += StrCat("complete -c mrsubmit -n __fish_use_subcommand -f -a ", name, " -d ",
                     FishText(command.summary), "\n");
    const std::string condition =
        StrCat(" -n ", FishText(StrCat("__fish_seen_subcommand_from ", Join(names, " "))));
    for (const Option& option : command.options) text += FishOption(option, condition);
    if (const std::string kind = KindOfArguments(command); !kind.empty())
      text += StrCat("complete -c mrsubmit", condition, " -a ", FishWords(kind), "\n");
    else if (const std::string words = WordsOfArguments(command); !words.empty())
      text += StrCat("complete -c mrsubmit", condition, " -a ", FishText(words), "\n");
  }
  return text;
}

}  // namespace

int CompletionCommand(Invocation& invocation) {
  const std::string& shell = invocation.arguments.front();
  const bool known = shell == "bash" || shell == "zsh" || shell == "fish";
  if (!known)
    return UsageStop(invocation, StrCat("completion: '", shell,
                                        "' is not a known shell; use one of bash, zsh, fish"));
  invocation.console.Out(shell == "bash"  ? BashScript(invocation.commands)
                         : shell == "zsh" ? ZshScript(invocation.commands)
                                          : FishScript(invocation.commands));
  return kExitDone;
}

}  // namespace mr::submit
