#include "submit/views/job_toml.h"

#include <vector>

#include "common/base/strings.h"
#include "common/options/toml_text.h"
#include "submit/request/inputs/input_content.h"
#include "submit/request/job_request.h"
#include "submit/request/plugin/param_text.h"

namespace mr::submit {

std::string ParamsToml(const std::map<std::string, std::string>& params) {
  std::string text;
  for (const auto& [name, value] : params)
    text += StrCat(TomlText(name), " = ", TomlText(value), "\n");
  return text;
}

std::string ParamsToml(const PluginJob& job) {
  std::string text;
  for (const ParamInfo& param : job.params) {
    if (!param.help.empty()) text += StrCat("# ", Printable(param.help), "\n");
    text +=
        param.default_value
            ? StrCat(TomlText(param.name), " = ", TomlText(*param.default_value), "\n")
            : StrCat("# ", TomlText(param.name), " =    required: ", ShownType(param.type), "\n");
  }
  return text;
}

std::string SpecToml(Env& env, const wire::JobSpec& spec) {
  const wire::JobConfig& config = spec.config;
  std::string text =
      StrCat("plugin = ", TomlText(StrCat(config.code.plugin_name, ":", config.code.job_name)),
             "   # sha256 ", config.code.plugin_sha256,
             "\noutput = ", TomlText(config.writing.output_dir), "\n");
  for (const auto& [name, setting] : SettingsOf(spec, "")) {
    if (name == "param") continue;
    std::vector<std::string> values;  // one per line
    for (const std::string& value : setting.values) values.push_back(TomlText(value));
    const std::string shown =
        values.size() == 1 ? values.front() : StrCat("[\n  ", Join(values, ",\n  "), "\n]");
    text += StrCat(name, " = ", shown, "\n");
  }
  text += StrCat("input-compression = ", TomlText(GivenCompression(env, spec)), "\n");
  return text +
         (config.code.params.empty() ? "" : StrCat("[params]\n", ParamsToml(config.code.params)));
}

}  // namespace mr::submit
