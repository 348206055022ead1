#include "submit/request/streaming/hadoop_arguments.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string_view>

#include "common/base/strings.h"

namespace mr::submit {
namespace {

tl::unexpected<Error> WrongArgument(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

enum class Value : uint8_t {
  kText,
  kList,     // several, with commas between them
  kCommand,  // for a program without a shell
};
// Hadoop's option, and what is written before "=VALUE" here.
struct Spelling {
  std::string_view theirs, ours;
  Value value = Value::kText;
};
constexpr std::array kSpellings = {
    Spelling{"-output", "--output"},
    Spelling{"-mapper", "--map", Value::kCommand},
    Spelling{"-combiner", "--combine", Value::kCommand},
    Spelling{"-reducer", "--reduce", Value::kCommand},
    Spelling{"-numReduceTasks", "--reducers"},
    Spelling{"-file", "--ship"},
    Spelling{"-files", "--ship", Value::kList},
    Spelling{"-archives", "--ship-archive", Value::kList},
    Spelling{"-cacheFile", "--ship"},
    Spelling{"-cacheArchive", "--ship-archive"},
    Spelling{"-cmdenv", "--env"},
    Spelling{"-jobconf", "--define"},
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
  return argument == "-input" || FindSpelling(argument) != nullptr ||
         std::ranges::count(kWithoutMeaning, argument) > 0;
}

// Refuses what only looks like one of Hadoop's options. Ours have two dashes, or one letter.
Status CheckUnknown(std::string_view argument) {
  const bool is_word = argument.size() > 3 && argument[0] == '-' &&
                       std::all_of(argument.begin() + 1, argument.end(),
                                   [](unsigned char c) { return std::isalpha(c) != 0; });
  if (!is_word) return {};
  std::vector<std::string> known{"-input"};
  for (const Spelling& each : kSpellings) known.emplace_back(each.theirs);
  const std::string_view near = Nearest(argument, known);
  return WrongArgument(StrCat("unknown option '", argument, "'",
                              near.empty() ? "" : StrCat(". Did you mean ", near, "?")));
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

void Append(const Spelling& spelling, const std::string& value, std::vector<std::string>& options) {
  const auto add = [&](std::string_view text) {
    options.push_back(StrCat(spelling.ours, "=", text));
  };
  if (spelling.value == Value::kCommand) return add(ForShell(value));
  if (spelling.value == Value::kText) return add(value);
  for (const std::string_view each : Split(value, ',')) add(each);
}

}  // namespace

Result<std::vector<std::string>> FromHadoop(const std::vector<std::string>& arguments) {
  if (std::none_of(arguments.begin(), arguments.end(), IsHadoops)) return arguments;
  // What is the rule there.
  std::vector<std::string> options{"--trailing-tab", "--split-per-file"}, inputs;
  bool has_reducer = false;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    has_reducer = has_reducer || argument == "-reducer" || argument == "--reduce" ||
                  argument.starts_with("--reduce=");
    if (std::ranges::count(kWithoutMeaning, argument) > 0)
      return WrongArgument(StrCat(argument, " has no meaning here",
                                  argument == "-inputreader" ? "; see --input-format" : ""));
    if (!IsHadoops(argument)) {
      MR_RETURN_IF_ERROR(CheckUnknown(argument));
      options.push_back(argument);
      continue;
    }
    if (++i == arguments.size())
      return WrongArgument(StrCat("option ", argument, " needs a value"));
    if (const Spelling* const spelling = FindSpelling(argument)) {
      Append(*spelling, arguments[i], options);
    } else {
      for (const std::string_view each : Split(arguments[i], ',')) inputs.emplace_back(each);
    }
  }
  if (!has_reducer) options.emplace_back("--reduce=cat");
  if (inputs.empty()) return options;
  options.emplace_back("--");
  options.insert(options.end(), inputs.begin(), inputs.end());
  return options;
}

}  // namespace mr::submit
