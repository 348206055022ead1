// Option values from several sources (flags, variables, TOML files), for all programs. A program
// adds its sources in order of precedence, highest first. Values stay text and keep their origin,
// so that the code that converts a value can say where a wrong one came from.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/result.h"
#include "common/options/option.h"

namespace mr {

struct TomlNode;

struct Setting {
  std::vector<std::string> values;
  std::string origin;  // "--reducers", "MR_COORDINATOR", "/etc/mr/mr.toml:12"
};
using Layer = std::map<std::string, Setting>;  // by option name, without dashes

class OptionLayers {
 public:
  // Adds a value below all earlier ones: an option that is already set keeps its value. With
  // `by_name`, the values are NAME=VALUE, and only the NAMEs that are already set keep theirs.
  void AddBelow(std::string_view name, Setting setting, bool by_name);
  void Replace(std::string_view name, Setting setting) {
    values_[std::string(name)] = std::move(setting);
  }
  void Remove(std::string_view name) { values_.erase(std::string(name)); }

  bool Has(std::string_view name) const { return values_.contains(std::string(name)); }
  // The last value, or `fallback` if there is none.
  std::string Get(std::string_view name, std::string_view fallback = "") const;
  std::vector<std::string> All(std::string_view name) const;

  const Layer& values() const { return values_; }
  Layer& layer() { return values_; }  // only while there is a single layer

 private:
  Layer values_;
};

// Reads the TOML table called `name`. An empty `known` accepts every key. Errors: kInvalidArgument
// with file and line, for an unknown key or a value that is neither a scalar nor a list of scalars.
Result<Layer> ReadLayer(const std::map<std::string, TomlNode>& table, std::string_view name,
                        const std::vector<std::string>& known);

// The long names of `options`.
std::vector<std::string> OptionNames(std::span<const Option> options);

}  // namespace mr
