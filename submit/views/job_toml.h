// A job's options and parameters as TOML files that `run` reads.
#pragma once

#include <map>
#include <string>

#include "common/io/env.h"
#include "common/wire/job.h"
#include "submit/request/plugin/plugin_info.h"

namespace mr::submit {

// For run --spec.
std::string SpecToml(Env& env, const wire::JobSpec& spec);

// For run --param-file.
std::string ParamsToml(const std::map<std::string, std::string>& params);
// The same for a plugin's job: its defaults, and its required parameters as comments.
std::string ParamsToml(const PluginJob& job);

}  // namespace mr::submit
