#include "submit/request/plugin/plugin_change.h"

#include "common/base/strings.h"

namespace mr::submit {

Result<wire::PluginBuild> CheckNewPlugin(const wire::JobConfig& config, const PluginCopy& plugin) {
  MR_ASSIGN_OR_RETURN(const PluginInfo info, DescribePlugin(plugin));
  MR_ASSIGN_OR_RETURN(const PluginJob* job,
                      ChooseJob(info, {plugin.source(), config.code.job_name}));
  std::vector<std::string> params;
  for (const auto& [name, value] : config.code.params) params.push_back(StrCat(name, "=", value));
  MR_RETURN_IF_ERROR(CheckParams(*job, params).map([](const auto&) {}));
  MR_RETURN_IF_ERROR(CheckSideFiles(*job, config));
  return BuildOf(info, *job);
}

}  // namespace mr::submit
