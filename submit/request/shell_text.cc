#include "submit/request/shell_text.h"

#include <algorithm>

#include "common/base/strings.h"
#include "common/options/job_command.h"
#include "common/options/job_options.h"
#include "submit/config/command_line.h"
#include "submit/request/chain.h"

namespace mr::submit {
namespace {

// The global options that tell where the cluster is.
constexpr std::string_view kGlobal[] = {"coordinator", "cluster", "config", "no-config",
                                        "key-file"};

std::string StageText(const StageOptions& stage) {
  std::string text;
  for (const std::string& param : stage.params) text += StrCat(" -P ", ShellWord(param));
  return stage.reducers ? StrCat(text, " -r ", *stage.reducers) : text;
}

}  // namespace

std::string RestOfChain(const Settings& settings, const RunOptions& whole, uint32_t stage,
                        const std::string& input, const std::string& output) {
  std::string text = "mrsubmit run";
  for (const Option& option : GlobalOptions()) {
    const bool says_where =
        std::find(std::begin(kGlobal), std::end(kGlobal), option.name) != std::end(kGlobal);
    if (says_where) text += OptionWords(option, settings.All(option.name));
  }
  for (const JobOption& row : JobOptions()) {
    if (row.first_stage_only() || row.traits.chain == InChain::kNotRepeated) continue;
    text += OptionWords(row.option, settings.All(row.option.name));
  }
  text += StrCat(" ", ShellWord(StageRunOptions(whole, stage).plugin), " ", ShellWord(input),
                 " -o ", ShellWord(output), StageText(whole.then[stage - 2]));
  for (size_t later = stage - 1; later < whole.then.size(); ++later)
    text += StrCat(" --then ", ShellWord(whole.then[later].plugin), StageText(whole.then[later]));
  return text;
}

}  // namespace mr::submit
