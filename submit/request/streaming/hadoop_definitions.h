// The settings of Hadoop, -D KEY=VALUE, for `mrsubmit stream`.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace mr::submit {

// What the definitions of Hadoop (-D KEY=VALUE) mean here.
struct HadoopDefinitions {
  std::map<std::string, std::string> options;  // of `mrsubmit stream`
  std::map<std::string, std::string> params;   // of its plugin, which have no option
  std::vector<std::string> unused;             // keys that have no effect here
};
// Errors: kInvalidArgument for a class or an order that does not exist here.
Result<HadoopDefinitions> ReadDefinitions(const std::vector<std::string>& definitions);

}  // namespace mr::submit
