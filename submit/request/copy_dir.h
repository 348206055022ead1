// The option --copy-dir: the place for copies of map outputs.
#pragma once

#include <string>

#include "common/base/result.h"
#include "common/io/env.h"

namespace mr::submit {

// Returns the value for ShuffleConfig::copy_dir; empty if `text` is. A job may first use the place
// after hours, and a failed copy does not fail the job, so mistakes must be found now. Errors:
// kInvalidArgument; those of the store.
Result<std::string> CheckCopyDir(Env& env, const std::string& text, const std::string& output_dir);

}  // namespace mr::submit
