#include "common/options/job_command.h"

#include <algorithm>

#include "common/base/shown_name.h"
#include "common/base/strings.h"
#include "common/options/job_options.h"
#include "common/wire/tables.h"

namespace mr {
namespace {

constexpr size_t kInputsMax = 100;  // a longer command is not worth copying

std::string InputWords(const std::vector<wire::InputFile>& inputs) {
  const bool tagged = std::any_of(inputs.begin(), inputs.end(),
                                  [](const wire::InputFile& file) { return !file.tag.empty(); });
  std::string words;
  for (size_t i = 0; i < inputs.size(); ++i) {
    const wire::InputFile& file = inputs[i];
    const std::string path = wire::InputNaming(inputs, i);
    if (path.empty()) continue;
    words += StrCat(tagged ? " -I " : " ",
                    ShellWord(file.tag.empty() ? path : StrCat(file.tag, "=", path)));
  }
  return words;
}

// The values to give. None if the option can be left out.
std::vector<std::string> ValuesToGive(const JobOption& row, const wire::JobConfig& config) {
  const std::string_view name = row.option.name;
  if (name == "output") return {};  // it has a place of its own
  if (name == "name" && WithoutStage(config) == config.code.job_name) return {};
  if (name == "name") return {WithoutStage(config)};
  if (name == "env") {
    std::vector<std::string> names;
    for (const auto& [variable, value] : config.code.environment) names.push_back(variable);
    return names;
  }
  std::vector<std::string> values = TextsOf(row, config);
  if (name == "labels") {
    std::erase_if(values, [](const std::string& label) {
      return IsReservedLabel(label.substr(0, label.find('=')));
    });
  }
  if (name == "compress-output" && !HasDefaultCompression(config.writing)) return values;
  if (name == "compress-output") return {};  // its default depends on the format
  // Left out, these two do not mean the default of the configuration.
  const bool chosen = name == "reducers" || name == "input-format";
  return !chosen && values == TextsOf(row, {}) ? std::vector<std::string>() : values;
}

}  // namespace

std::string StagedName(const std::string& name, uint32_t stage, uint32_t stages) {
  return StrCat(name, " (stage ", stage, " of ", stages, ")");
}

std::string WithoutStage(const wire::JobConfig& config) {
  const std::string suffix = StagedName("", config.stage, config.stages);
  if (config.stages == 0 || !config.name.ends_with(suffix)) return config.name;
  return config.name.substr(0, config.name.size() - suffix.size());
}

std::string OptionWords(const Option& option, const std::vector<std::string>& values) {
  if (values.empty()) return "";
  const std::string name = StrCat(" --", option.name);
  const std::string& last = values.back();
  if (option.kind == OptionKind::kFlag) return MeansYes(last) ? name : "";
  if (option.kind == OptionKind::kOptionalValue) {
    if (last == "auto" || last == "true") return name;
    return last == "false" ? "" : StrCat(name, "=", ShellWord(last));
  }
  if (option.kind == OptionKind::kValue) return StrCat(name, " ", ShellWord(last));
  std::string text;
  for (const std::string& value : values) text += StrCat(name, " ", ShellWord(value));
  return text;
}

std::string SubmitCommand(JobId job, const wire::JobSpec& spec) {
  const wire::JobConfig& config = spec.config;
  std::string text = StrCat("mrsubmit run", job.local() ? " --local " : " ",
                            ShellWord(StrCat(config.code.plugin_name, ":", config.code.job_name)));
  if (spec.inputs.size() <= kInputsMax) text += InputWords(spec.inputs);
  text += StrCat(" -o ", ShellWord(config.writing.output_dir));
  for (const JobOption& row : JobOptions())
    text += OptionWords(row.option, ValuesToGive(row, config));
  // Other bytes would not survive being shown and copied.
  if (spec.inputs.size() <= kInputsMax && IsValidUtf8(text)) return text;
  const std::string id = ToString(job);
  if (job.local())
    return StrCat("mrsubmit describe ", id, " --spec >", id, ".toml; mrsubmit run --local --spec ",
                  id, ".toml");
  return StrCat("mrsubmit run --like ", id, " -o ", ShellWord(config.writing.output_dir),
                config.writing.overwrite ? " --overwrite" : "");
}

}  // namespace mr
