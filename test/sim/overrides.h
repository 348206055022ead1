// The options of mr_sim that replace what a seed would choose.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "test/sim/options.h"

namespace CLI {  // NOLINT(readability-identifier-naming)
class App;
}

namespace mr::sim {

class Overrides {
 public:
  // Parsing the command line then changes this object, which must not move before.
  void AddTo(CLI::App& app);

  Options OptionsOf(uint64_t seed) const;
  // These options as they were given, each after a space. `only` replaces that of --only.
  std::string Text(const std::string& only = "") const;

 private:
  using Change = std::function<void(Options&)>;
  template <class T, class Apply>
  auto* Add(CLI::App& app, const std::string& name, const std::string& help, Apply apply);
  void AddFaultsOfMembers(CLI::App& app);
  void AddCosts(CLI::App& app);

  uint32_t members_ = 1;
  std::vector<Change> changes_;  // in the order in which the options are added
  std::string text_;
  std::vector<std::string> only_;
};

}  // namespace mr::sim
