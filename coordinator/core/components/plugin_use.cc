#include "coordinator/core/components/plugin_use.h"

namespace mr::coordinator {
namespace {

// Time between a plugin's upload and the submission that names it, including an outage of the
// coordinator (mrsubmit's --outage-timeout).
constexpr Duration kPluginIsFresh = std::chrono::minutes(10);

}  // namespace

void PluginUse::Uploaded(const std::string& sha256, Time now) {
  std::erase_if(uploaded_, [&](const auto& plugin) { return plugin.second <= now; });
  uploaded_[sha256] = now + kPluginIsFresh;
}

std::vector<std::string> PluginUse::FindUnused(const State& state, Time now) const {
  std::set<std::string> used;
  for (const auto& [sha256, until] : uploaded_)
    if (now < until) used.insert(sha256);
  for (const auto& [id, job] : state.jobs) used.insert(job.spec.config.code.plugin_sha256);
  for (const auto& [id, plugins] : replaced_) used.insert(plugins.begin(), plugins.end());
  std::vector<std::string> unused;
  for (const auto& [sha256, bytes] : state.plugins) {
    if (!used.contains(sha256)) unused.push_back(sha256);
  }
  return unused;
}

}  // namespace mr::coordinator
