// Option values and their origins. Layers are added from strongest to weakest (flag, MR_* variable,
// ./mr.toml, user's file, /etc/mr/mr.toml). A name that already has a value keeps it; lists of
// NAME=VALUE are merged by NAME.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/options/layers.h"
#include "common/options/option.h"

namespace mr::submit {

using mr::Setting;

class Settings : public OptionLayers {
 public:
  void AddWeaker(std::string_view name, Setting setting);
  // Adds all options of a file or of an earlier job.
  void AddLayer(std::map<std::string, Setting> layer);

  bool Flag(std::string_view name) const;
  bool IsOnCommandLine(const std::string& name) const;

  // The converted value, or `fallback` if the option is not set. Errors (kUsage) name the option,
  // its origin and the bound.
  Result<uint64_t> Number(std::string_view name, uint64_t fallback, uint64_t min,
                          uint64_t max) const;
  Result<int64_t> DurationMs(std::string_view name, int64_t fallback) const;
  // The index of the value in `choices`.
  Result<size_t> Choice(std::string_view name, const std::vector<std::string>& choices,
                        size_t fallback) const;
  // The same, with the choices and the default of the option's row.
  Result<size_t> Choice(const Option& option) const;
  // The number in the unit of the option's row, which also has the range and the default.
  Result<uint64_t> Number(const Option& option) const;
  // The error for an invalid value: kUsage, naming the option and its origin.
  tl::unexpected<Error> Wrong(std::string_view name, std::string_view why) const;
};

}  // namespace mr::submit
