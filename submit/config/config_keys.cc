#include "submit/config/config_keys.h"

#include <algorithm>
#include <optional>

#include "common/base/strings.h"
#include "common/options/job_options.h"
#include "submit/errors/exit_codes.h"

namespace mr::submit {
namespace {

constexpr std::string_view kDefaults = "defaults";
constexpr std::string_view kCluster = "cluster";

const Option* NamedKey(const std::vector<Option>& options, std::string_view name) {
  const auto row = std::ranges::find(options, name, &Option::name);
  return row == options.end() ? nullptr : &*row;
}

std::optional<ConfigKey> Find(const std::string& name) {
  const size_t dot = name.rfind('.');
  const std::string table = dot == name.npos ? "" : name.substr(0, dot);
  const std::string key = dot == name.npos ? name : name.substr(dot + 1);
  const Option* global = NamedKey(GlobalOptions(), key);
  if (table.empty() && global != nullptr) return ConfigKey{key, {key}, global};
  if (table.empty() || table == kDefaults) {
    const JobOption* row = FindJobOption(key);
    if (row != nullptr) return ConfigKey{key, {std::string(kDefaults), key}, &row->option};
  }
  for (const KeyTable& own : KeyTables()) {
    const bool below = own.for_each && table.starts_with(StrCat(own.name, ".")) &&
                       table.size() > own.name.size() + 1;
    const Option* option = below || table == own.name ? NamedKey(own.keys, key) : nullptr;
    if (option == nullptr) continue;
    if (!below) return ConfigKey{name, {table, key}, option};
    return ConfigKey{name, {std::string(own.name), table.substr(own.name.size() + 1), key}, option};
  }
  const std::string prefix = StrCat(kCluster, ".");
  const std::vector<std::string>& shared = ClusterKeys();
  if (table.size() > prefix.size() && table.starts_with(prefix) &&
      std::find(shared.begin(), shared.end(), key) != shared.end())
    return ConfigKey{name, {std::string(kCluster), table.substr(prefix.size()), key}, global};
  return std::nullopt;
}

template <class Map>
const Setting* ValueOrNull(const Map& map, const std::string& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

}  // namespace

Result<ConfigKey> FindConfigKey(const std::string& name) {
  if (std::optional<ConfigKey> key = Find(name)) return *std::move(key);
  const std::vector<std::string> names = ConfigKeyNames();
  return Fail(kUsage, StrCat("unknown key '", name, "'",
                             DidYouMean(name, names,
                                        ". A key is a long option, local.KEY, "
                                        "s3.KEY, s3.BUCKET.KEY, hdfs.KEY or cluster.NAME.KEY")));
}

std::vector<std::string> ConfigKeyNames() {
  std::vector<std::string> names = OptionNames(GlobalOptions());
  for (const JobOption& row : JobOptions()) names.emplace_back(row.option.name);
  for (const KeyTable& own : KeyTables()) {
    for (const Option& key : own.keys) names.push_back(StrCat(own.name, ".", key.name));
  }
  return names;
}

const Setting* FindSetting(const ConfigLayer& layer, const ConfigKey& key) {
  const std::string& table = key.path.front();
  if (table == kDefaults) return ValueOrNull(layer.defaults, key.name);
  if (table != kCluster || key.path.size() == 1) return ValueOrNull(layer.top, key.name);
  const auto cluster = layer.clusters.find(key.path[1]);
  return cluster == layer.clusters.end() ? nullptr : ValueOrNull(cluster->second, key.path[2]);
}

const Setting* FindSetting(const Settings& settings, const ConfigKey& key) {
  return ValueOrNull(settings.values(), key.name);
}

}  // namespace mr::submit
