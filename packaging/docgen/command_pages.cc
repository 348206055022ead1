// The pages of mrsubmit and its commands.
#include "common/base/strings.h"
#include "packaging/docgen/option_text.h"
#include "packaging/docgen/pages.h"
#include "submit/commands/commands.h"
#include "submit/config/help_groups.h"

namespace mr::docgen {
namespace {

std::string PageOf(const submit::CommandSpec& command) { return StrCat("mrsubmit-", command.name); }

std::string Variables() {
  std::vector<std::string> names;
  for (const Option& option : submit::GlobalOptions()) {
    if (const std::string name = submit::VariableOf(option); !name.empty()) names.push_back(name);
  }
  return StrCat(Section("ENVIRONMENT"),
                Running(StrCat("These variables set the global options of the same names: ",
                               Join(names, ", "), ".")));
}

std::string Files() {
  return StrCat(Section("FILES"), "The first file that has an option sets it; see mr.toml(5).\n",
                kListBegin, Item("./mr.toml", "or the nearest one in a parent directory"),
                Item("~/.config/mr/config.toml", "the settings of this user"),
                Item("/etc/mr/mr.toml", "the settings of this machine"), kListEnd);
}

std::string Options(const std::vector<Option>& options) {
  std::string text(kListBegin);
  for (const Option& option : options) text += OptionItem(option);
  return text + std::string(kListEnd);
}

// What follows the options and is the same for all commands.
std::string Rest(std::string_view page, std::span<const std::string> examples) {
  return StrCat(Variables(), Files(), ExitCodesSection(submit::ExitCodeRows()),
                ExamplesSection(examples), SeeAlsoSection(page));
}

MadeFile MainPage() {
  std::string text = StrCat(
      PageHead("mrsubmit", 1, "run MapReduce jobs, here or on a cluster"), Section("SYNOPSIS"),
      ".Nm\n.Op Ar global options\n.Ar command\n.Op Ar options\n.Op Ar arguments\n",
      Section("DESCRIPTION"),
      "Submits jobs and shows what they do.\nWith\n.Fl \\-local ,\na job runs on this machine "
      "without any daemon; otherwise, a coordinator gives its tasks to workers.\n.Pp\nEach command "
      "has a page of its own and prints its options with\n.Fl \\-help .\n",
      Section("COMMANDS"));
  for (const auto& group : submit::CommandGroups(submit::Commands())) {
    text += StrCat(".Ss ", Capitalised(group.title), "\n", kListBegin);
    for (const submit::CommandSpec& command : group.members)
      text += StrCat(".It Xr ", Escaped(PageOf(command)), " 1\n", Running(command.summary));
    text += kListEnd;
  }
  text += StrCat(".Ss Global options\nEvery command accepts them.\n",
                 Options(submit::GlobalOptions()), Rest("mrsubmit", submit::MainExamples()));
  return {"mrsubmit.1", std::move(text)};
}

MadeFile PageFor(const submit::CommandSpec& command) {
  const std::string page = PageOf(command);
  std::string text =
      StrCat(PageHead(page, 1, command.summary), Section("SYNOPSIS"), ".Nm mrsubmit ", command.name,
             "\n", command.options.empty() ? "" : ".Op Ar options\n",
             command.usage.empty() ? "" : Escaped(command.usage) + "\n", Section("DESCRIPTION"));
  text += Running(Capitalised(command.summary) + ".");
  if (!command.aliases.empty())
    text += Paragraph(StrCat("Also called: ", Join(command.aliases, ", "), "."));
  if (!command.options.empty()) text += Section("OPTIONS");
  const auto groups = submit::OptionGroups(command);
  for (const auto& group : groups) {
    if (groups.size() > 1) text += StrCat(".Ss ", Capitalised(group.title), "\n");
    text += Options(group.members);
  }
  text +=
      ".Pp\nThe global options of\n.Xr mrsubmit 1\nare accepted, too, for example\n"
      ".Fl \\-json\nand\n.Fl \\-help .\n";
  return {page + ".1", text + Rest(page, command.examples)};
}

}  // namespace

std::vector<MadeFile> CommandPages() {
  std::vector<MadeFile> pages{MainPage()};
  for (const submit::CommandSpec& command : submit::Commands()) {
    if (!command.hidden()) pages.push_back(PageFor(command));
  }
  return pages;
}

}  // namespace mr::docgen
