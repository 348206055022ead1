#include "common/options/layers.h"

#include <algorithm>

#include "common/base/strings.h"
#include "common/options/toml_reader.h"

namespace mr {

void OptionLayers::AddBelow(std::string_view name, Setting setting, bool by_name) {
  const auto [entry, added] = values_.try_emplace(std::string(name), setting);
  if (added || !by_name) return;
  Setting& above = entry->second;
  const auto name_of = [](std::string_view pair) { return pair.substr(0, pair.find('=')); };
  std::erase_if(setting.values, [&](const std::string& pair) {
    return std::any_of(above.values.begin(), above.values.end(),
                       [&](const std::string& other) { return name_of(other) == name_of(pair); });
  });
  if (setting.values.empty()) return;
  // The new values go first, because the last value of a name counts.
  above.values.insert(above.values.begin(), setting.values.begin(), setting.values.end());
  above.origin += StrCat(", ", setting.origin);
}

std::string OptionLayers::Get(std::string_view name, std::string_view fallback) const {
  const auto it = values_.find(std::string(name));
  if (it == values_.end() || it->second.values.empty()) return std::string(fallback);
  return it->second.values.back();
}

std::vector<std::string> OptionLayers::All(std::string_view name) const {
  const auto it = values_.find(std::string(name));
  return it == values_.end() ? std::vector<std::string>() : it->second.values;
}

Result<Layer> ReadLayer(const TomlTable& table, std::string_view name,
                        const std::vector<std::string>& known) {
  Layer layer;
  for (const auto& [key, node] : table) {
    if (!known.empty() && std::find(known.begin(), known.end(), key) == known.end())
      return UnknownKey(node.origin, key, name, known);
    MR_ASSIGN_OR_RETURN(std::vector<std::string> values, ValuesOf(node, key, name));
    layer.emplace(key, Setting{std::move(values), node.origin});
  }
  return layer;
}

std::vector<std::string> OptionNames(std::span<const Option> options) {
  std::vector<std::string> names;
  for (const Option& option : options) names.emplace_back(option.name);
  return names;
}

}  // namespace mr
