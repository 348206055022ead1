// __complete: prints the possible completions of a word on the command line. The scripts of
// `completion` call it, so it is fast, and silent if it fails.
#include <algorithm>
#include <span>

#include "common/base/strings.h"
#include "submit/commands/commands.h"
#include "submit/config/config_keys.h"
#include "submit/errors/error_pages.h"
#include "submit/request/plugin/plugin_info.h"

namespace mr::submit {
namespace {

using Candidates = std::vector<std::string>;

// for the coordinator: a user is waiting after pressing Tab
constexpr const char* kCompletionTimeout = "100ms";
constexpr std::string_view kPluginSuffix = ".so";

Result<std::unique_ptr<Cluster>> Reach(const Invocation& invocation) {
  Settings settings = invocation.settings;
  settings.Replace("connect-timeout", Setting{{kCompletionTimeout}, ""});
  return Cluster::Connect(settings);
}

Result<Candidates> Jobs(const Invocation& invocation) {
  Candidates words{"last"};
  if (const auto history = HistoryOf(invocation)) {
    for (const JobId run : history->List()) words.push_back(ToString(run));
  }
  const Result<std::unique_ptr<Cluster>> cluster = Reach(invocation);
  if (!cluster) return words;
  wire::ListJobsRequest request;
  request.limit = 100;
  const auto answer = (*cluster)->Ask<wire::ListJobsResponse>(std::move(request));
  if (!answer) return words;
  for (const wire::JobView& job : answer->jobs) words.push_back(ToString(job.id));
  return words;
}

Result<Candidates> Workers(const Invocation& invocation) {
  MR_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, Reach(invocation));
  MR_ASSIGN_OR_RETURN(const wire::ClusterResponse answer,
                      cluster->Ask<wire::ClusterResponse>(wire::GetClusterRequest{}));
  Candidates words;
  for (const wire::WorkerView& worker : answer.workers) words.push_back(worker.name);
  return words;
}

Result<Candidates> Plugins(const Invocation& invocation) {
  MR_ASSIGN_OR_RETURN(const std::string programs, ProgramDirectory());
  Candidates words;
  for (const std::string& folder : PluginFolders(programs)) {
    const auto names = invocation.env.ListDirectory(folder);
    if (!names) continue;
    for (const std::string& name : *names) {
      if (name.ends_with(kPluginSuffix))
        words.push_back(name.substr(0, name.size() - kPluginSuffix.size()));
    }
  }
  return words;
}

// The plugin whose parameters the last of `words` takes: that of the latest --then, or the first
// argument of the command. `words` is the command line without "mrsubmit". Shells may pass = and :
// as words of their own.
std::string PluginAmong(const Invocation& invocation, std::span<const std::string> words) {
  const CommandSpec* command = nullptr;
  std::string plugin;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const std::string_view next = i + 1 < words.size() ? words[i + 1] : std::string_view();
    if (word == "=" || word == ":") {
      ++i;
    } else if (command == nullptr) {
      command = FindCommand(invocation.commands, word);
    } else if (word == "--then") {
      plugin = next;
      ++i;
    } else if (word.starts_with('-')) {
      const auto option =
          std::find_if(command->options.begin(), command->options.end(), [&](const Option& each) {
            return word == StrCat("--", each.name) ||
                   (each.letter != 0 && word == StrCat("-", std::string(1, each.letter)));
          });
      if (option != command->options.end() && option->needs_value() && next != "=") ++i;
    } else if (plugin.empty()) {
      plugin = word;
    }
  }
  return plugin;
}

// "NAME=" for each parameter. Only for bundled plugins: pressing Tab must not run unknown code.
Result<Candidates> Params(const Invocation& invocation) {
  const std::string plugin = PluginAmong(invocation, std::span(invocation.arguments).subspan(2));
  if (plugin.empty() || plugin.find('/') != std::string::npos) return Candidates();
  MR_ASSIGN_OR_RETURN(const std::string programs, ProgramDirectory());
  Candidates words;
  for (const std::string& folder : PluginFolders(programs)) {
    const std::string path = JoinPath(folder, StrCat(plugin, kPluginSuffix));
    if (!invocation.env.Exists(path)) continue;
    MR_ASSIGN_OR_RETURN(const PluginCopy copy, PluginCopy::Read(invocation.env, path));
    MR_ASSIGN_OR_RETURN(const PluginInfo info, DescribePlugin(copy));
    for (const PluginJob& job : info.jobs) {
      for (const ParamInfo& param : job.params) words.push_back(StrCat(param.name, "="));
    }
    break;
  }
  return words;
}

Result<Candidates> Clusters(const Invocation& invocation) {
  MR_ASSIGN_OR_RETURN(const std::vector<ConfigLayer> layers,
                      ReadConfigFiles(invocation.env, invocation.places, invocation.settings,
                                      invocation.variables));
  Candidates words;
  for (const ConfigLayer& layer : layers) {
    for (const auto& [name, table] : layer.clusters) words.push_back(name);
  }
  return words;
}

Result<Candidates> ConfigWords(const Invocation&) {
  Candidates words = ConfigActions();
  for (std::string& key : ConfigKeyNames()) words.push_back(std::move(key));
  return words;
}

Result<Candidates> Topics(const Invocation& invocation) {
  Candidates words = HelpTopics();
  for (const CommandSpec& command : invocation.commands) {
    if (!command.hidden()) words.push_back(command.name);
  }
  for (const ErrorCodeRow& row : kErrorCodeRows) words.emplace_back(row.code);
  return words;
}

}  // namespace

int CompleteCommand(Invocation& invocation) {
  const std::string& kind = invocation.arguments.front();
  const std::string prefix = invocation.arguments.size() > 1 ? invocation.arguments[1] : "";
  const Result<Candidates> words = kind == "jobs"       ? Jobs(invocation)
                                   : kind == "workers"  ? Workers(invocation)
                                   : kind == "plugins"  ? Plugins(invocation)
                                   : kind == "params"   ? Params(invocation)
                                   : kind == "clusters" ? Clusters(invocation)
                                   : kind == "settings" ? ConfigWords(invocation)
                                                        : Topics(invocation);
  if (!words) return kExitDone;
  std::string text;
  for (const std::string& word : *words) {
    if (word.starts_with(prefix)) text += word + "\n";
  }
  invocation.console.Out(text);
  return kExitDone;
}

}  // namespace mr::submit
