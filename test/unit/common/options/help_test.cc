// The help texts of all programs: their order, and that they explain something.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "coordinator/server/server_options.h"
#include "submit/commands/commands.h"
#include "submit/config/help_groups.h"
#include "worker/agent/worker_options.h"

namespace mr::submit {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;
using ::testing::UnorderedElementsAreArray;

template <class T>
std::vector<std::string> NamesIn(const std::vector<T>& items) {
  std::vector<std::string> names;
  names.reserve(items.size());
  for (const T& item : items) names.emplace_back(item.name);
  return names;
}

// Checks that `help` has each group's heading, directly followed by its members, and returns the
// names of all members.
template <class T, class Line>
std::vector<std::string> CheckGroups(const std::string& help,
                                     const std::vector<HelpGroup<T>>& groups, Line line_of) {
  std::vector<std::string> names;
  size_t at = 0;
  for (const HelpGroup<T>& group : groups) {
    EXPECT_TRUE(group.title != "other options" && group.title != "other commands")
        << group.members.front().name << " needs a heading in submit/config/help_groups.cc";
    EXPECT_LE(group.members.size(), 12u) << group.title;
    at = help.find(StrCat("\n\n", group.title, ":\n", line_of(group.members.front())), at);
    EXPECT_NE(at, std::string::npos) << group.title;
    for (const T& member : group.members) {
      at = help.find(line_of(member), at);
      EXPECT_NE(at, std::string::npos) << member.name;
      names.emplace_back(member.name);
    }
  }
  return names;
}

TEST(HelpOrder, EveryCommand_IsUnderOneHeading) {
  std::vector<CommandSpec> shown = Commands();
  std::erase_if(shown, [](const CommandSpec& command) { return command.hidden(); });
  const auto line_of = [](const CommandSpec& command) { return StrCat("  ", command.name, "  "); };
  EXPECT_THAT(CheckGroups(MainHelp(Commands()), CommandGroups(Commands()), line_of),
              UnorderedElementsAreArray(NamesIn(shown)));
}

TEST(HelpOrder, EveryOption_IsUnderOneHeading) {
  const auto line_of = [](const Option& option) { return HelpLine(option); };
  for (const CommandSpec& command : Commands()) {
    SCOPED_TRACE(command.name);
    EXPECT_THAT(CheckGroups(CommandHelp(command), OptionGroups(command), line_of),
                UnorderedElementsAreArray(NamesIn(command.options)));
  }
}

TEST(HelpOrder, WhatNewUsersNeed_ComesFirst) {
  const auto first_options = [](const std::string& command) {
    return NamesIn(OptionGroups(*FindCommand(Commands(), command)).front().members);
  };
  EXPECT_THAT(NamesIn(CommandGroups(Commands()).front().members),
              ElementsAre("run", "cat", "new", "test", "replay", "help"));
  EXPECT_THAT(first_options("run"),
              ElementsAre("local", "output", "param", "reducers", "overwrite", "dry-run"));
  EXPECT_THAT(Join(first_options("stream"), " "), StartsWith("map reduce local output "));
}

TEST(HelpOrder, Examples_LeadToNewTestAndReplay) {
  const std::string help = MainHelp(Commands());
  const std::string examples = help.substr(0, help.find("usage:"));
  for (const char* command : {"run --local", "new", "test", "replay"})
    EXPECT_THAT(examples, HasSubstr(StrCat("\n  mrsubmit ", command, " ")));
}

// Whether the help begins with a value or a format instead of saying what the option does, or has
// fewer than two words besides the values.
bool OnlyListsValues(const Option& option) {
  std::vector<std::string> words;
  for (const std::string_view word : Split(option.help, ' '))
    words.emplace_back(word.substr(0, word.find_last_not_of(",;:") + 1));
  const auto is_value = [&](const std::string& word) {
    return IsChoice(option.choices, word) || word == option.default_value || word == "or" ||
           word.find(':') != std::string::npos;
  };
  const auto values = std::count_if(words.begin(), words.end(), is_value);
  return std::ssize(words) - values < 2 || is_value(words.front());
}

TEST(HelpText, OnlyListsValues_RecognisesBareLists) {
  const auto bare = [](std::string_view help) {
    return OnlyListsValues({"x", 0, OptionKind::kValue, "X", help, "", "auto|on|off"});
  };
  EXPECT_TRUE(bare(""));
  EXPECT_TRUE(bare("auto, on or off"));
  EXPECT_TRUE(bare("auto (by content), on or off (default: the plugin's)"));
  EXPECT_TRUE(bare("tcp://HOST:PORT, or file:PATH (a rendezvous file)"));
  EXPECT_FALSE(bare("whether to combine map output: auto, on or off"));
}

TEST(HelpText, NoOption_HasABareListOfValues) {
  std::vector<Option> options = GlobalOptions();
  for (const CommandSpec& command : Commands())
    options.insert(options.end(), command.options.begin(), command.options.end());
  for (const KeyTable& table : KeyTables())
    options.insert(options.end(), table.keys.begin(), table.keys.end());
  coordinator::ServerOptions server;
  worker::WorkerOptions agent;
  for (const auto& rows : {OptionsOf(server), OptionsOf(agent), CommonOptionRows()}) {
    for (const DaemonOption& row : rows) options.push_back(row.option);
  }
  for (const Option& option : options)
    EXPECT_FALSE(OnlyListsValues(option)) << "--" << option.name << ": " << option.help;
}

}  // namespace
}  // namespace mr::submit
