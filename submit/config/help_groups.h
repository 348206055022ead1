// The headings under which help texts and manual pages list commands and options.
#pragma once

#include <string_view>
#include <vector>

#include "submit/config/command_line.h"

namespace mr::submit {

template <class T>
struct HelpGroup {
  std::string_view title;
  std::vector<T> members;  // not empty
};

// Both return each command or option once, beginning with those that a new user needs. Hidden
// commands are left out. A command with few options has a single group, "options".
std::vector<HelpGroup<CommandSpec>> CommandGroups(const std::vector<CommandSpec>& commands);
std::vector<HelpGroup<Option>> OptionGroups(const CommandSpec& command);

}  // namespace mr::submit
