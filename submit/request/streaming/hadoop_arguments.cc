#include "submit/request/streaming/hadoop_arguments.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <set>
#include <string_view>

#include "common/base/strings.h"

namespace mr::submit {
namespace {

tl::unexpected<Error> WrongArgument(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

enum class Value : uint8_t {
  kText,
  kList,       // several, with commas between them
  kCommand,    // for a program without a shell
  kVariables,  // NAME=VALUE; several, with spaces between them
};
enum class Repetition : uint8_t {
  kFirstCounts,
  kAllCount,
  kManyValues,  // all count, and one option may have several values
};
// Hadoop's option, and what is written before "=VALUE" here.
struct Spelling {
  std::string_view theirs, ours;
  Value value = Value::kText;
  Repetition repetition = Repetition::kFirstCounts;
};
constexpr std::array kSpellings = {
    Spelling{"-input", "", Value::kList, Repetition::kManyValues},
    Spelling{"-output", "--output"},
    Spelling{"-mapper", "--map", Value::kCommand},
    Spelling{"-combiner", "--combine", Value::kCommand},
    Spelling{"-reducer", "--reduce", Value::kCommand},
    Spelling{"-numReduceTasks", "--reducers"},
    Spelling{"-file", "--ship", Value::kText, Repetition::kManyValues},
    Spelling{"-files", "--ship", Value::kList, Repetition::kAllCount},
    Spelling{"-archives", "--ship-archive", Value::kList, Repetition::kAllCount},
    Spelling{"-cacheFile", "--ship", Value::kList, Repetition::kManyValues},
    Spelling{"-cacheArchive", "--ship-archive", Value::kList, Repetition::kManyValues},
    Spelling{"-cmdenv", "--env", Value::kVariables, Repetition::kAllCount},
    Spelling{"-jobconf", "--define", Value::kText, Repetition::kAllCount},
    Spelling{"-inputformat", "--define=mapreduce.job.inputformat.class"},
    Spelling{"-outputformat", "--define=mapreduce.job.outputformat.class"},
    Spelling{"-partitioner", "--define=mapreduce.job.partitioner.class"},
    Spelling{"-io", "--define=stream.map.input"},
};
constexpr std::array<std::string_view, 13> kWithoutMeaning = {
    "-lazyOutput",  "-verbose",     "-info",       "-debug",
    "-mapdebug",    "-reducedebug", "-background", "-additionalconfspec",
    "-inputreader", "-libjars",     "-conf",       "-fs",
    "-jt"};

const Spelling* FindSpelling(std::string_view argument) {
  const auto found = std::ranges::find(kSpellings, argument, &Spelling::theirs);
  return found == kSpellings.end() ? nullptr : &*found;
}

bool IsHadoops(std::string_view argument) {
  return FindSpelling(argument) != nullptr || std::ranges::count(kWithoutMeaning, argument) > 0;
}

// Refuses what only looks like one of Hadoop's options. Ours have two dashes, or one letter.
Status CheckUnknown(std::string_view argument) {
  const bool is_word = argument.size() > 3 && argument[0] == '-' &&
                       std::all_of(argument.begin() + 1, argument.end(),
                                   [](unsigned char c) { return std::isalpha(c) != 0; });
  if (!is_word) return {};
  std::vector<std::string> known;
  for (const Spelling& each : kSpellings) known.emplace_back(each.theirs);
  return WrongArgument(StrCat("unknown option '", argument, "'", DidYouMean(argument, known)));
}

// Hadoop starts commands without a shell, after cutting them at spaces and quotes: a "$1" in double
// quotes stays as it is. So each of its words becomes one for the shell. But if a command contains
// '\'', it was quoted for a shell, and would be useless to Hadoop.
std::string ForShell(std::string_view command) {
  if (command.find("'\\''") != std::string_view::npos) return std::string(command);
  std::vector<std::string> words;
  char quote = '\0';
  size_t begin = 0;
  for (size_t i = 0; i <= command.size(); ++i) {
    const bool is_quote = i < command.size() && (command[i] == '\'' || command[i] == '"');
    const bool ends = quote == '\0' ? is_quote || i == command.size() || command[i] == ' '
                                    : i == command.size() || command[i] == quote;
    if (!ends) continue;
    if (i > begin) words.push_back(ShellWord(command.substr(begin, i - begin)));
    begin = i + 1;
    quote = quote == '\0' && is_quote ? command[i] : '\0';
  }
  return Join(words, " ");
}

// Cuts at the commas that are not part of a pattern such as {a,b}.
std::vector<std::string_view> SplitPathList(std::string_view list) {
  std::vector<std::string_view> paths;
  int depth = 0;
  size_t begin = 0;
  for (size_t i = 0; i < list.size(); ++i) {
    if (list[i] == '{') ++depth;
    if (list[i] == '}' && depth > 0) --depth;
    if (list[i] != ',' || depth > 0) continue;
    paths.push_back(list.substr(begin, i - begin));
    begin = i + 1;
  }
  paths.push_back(list.substr(begin));
  return paths;
}

void Append(const Spelling& spelling, const std::string& value, std::vector<std::string>& options) {
  const auto add = [&](std::string_view text) {
    options.push_back(spelling.ours.empty() ? std::string(text) : StrCat(spelling.ours, "=", text));
  };
  if (spelling.value == Value::kCommand) return add(ForShell(value));
  if (spelling.value == Value::kText) return add(value);
  const bool is_list = spelling.value == Value::kList;
  const std::vector<std::string_view> items = is_list ? SplitPathList(value) : Split(value, ' ');
  const auto is_pair = [](std::string_view item) { return item.find('=') != item.npos; };
  if (!is_list && !std::ranges::all_of(items, is_pair)) return add(value);
  for (const std::string_view each : items) add(each);
}

}  // namespace

Result<std::vector<std::string>> FromHadoop(const std::vector<std::string>& arguments) {
  if (std::none_of(arguments.begin(), arguments.end(), IsHadoops)) return arguments;
  // Without -input, inputs are words of their own, as for `mrsubmit run`.
  const bool names_inputs = std::ranges::count(arguments, "-input") > 0;
  const auto is_word = [&](size_t i) {
    return names_inputs && i < arguments.size() && !arguments[i].starts_with('-');
  };
  // `overrides` follow all -D, because they are stronger.
  std::vector<std::string> options{"--as-hadoop"}, overrides, inputs;
  std::set<std::string> seen;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (std::ranges::count(kWithoutMeaning, argument) > 0)
      return WrongArgument(StrCat(argument, " has no meaning here",
                                  argument == "-inputreader" ? "; see --input-format" : ""));
    const Spelling* const spelling = FindSpelling(argument);
    if (spelling == nullptr) {
      MR_RETURN_IF_ERROR(CheckUnknown(argument));
      options.push_back(argument);
      if (argument != "-D") continue;
    }
    if (++i == arguments.size())
      return WrongArgument(StrCat("option ", argument, " needs a value"));
    if (spelling == nullptr) {
      options.push_back(arguments[i]);
    } else if (seen.insert(argument).second || spelling->repetition != Repetition::kFirstCounts) {
      std::vector<std::string>& target = spelling->ours.empty()                   ? inputs
                                         : spelling->ours.starts_with("--define") ? overrides
                                                                                  : options;
      Append(*spelling, arguments[i], target);
      while (spelling->repetition == Repetition::kManyValues && is_word(i + 1))
        Append(*spelling, arguments[++i], target);
    }
    if (is_word(i + 1)) {
      return WrongArgument(StrCat("unexpected argument '", Printable(arguments[i + 1]), "': ",
                                  argument, " takes one value; put quotes around one with spaces"));
    }
  }
  options.insert(options.end(), overrides.begin(), overrides.end());
  if (inputs.empty()) return options;
  options.emplace_back("--");
  options.insert(options.end(), inputs.begin(), inputs.end());
  return options;
}

}  // namespace mr::submit
