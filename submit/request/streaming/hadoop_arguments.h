// The command line of Hadoop Streaming, for `mrsubmit stream`.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"

namespace mr::submit {

// Rewrites arguments such as "-input X -mapper Y" as options of `mrsubmit stream`. Returns them
// unchanged if there are none of Hadoop's. Errors: kInvalidArgument for one of Hadoop's options
// that has no meaning here, and for unknown ones beside them.
Result<std::vector<std::string>> FromHadoop(const std::vector<std::string>& arguments);

}  // namespace mr::submit
